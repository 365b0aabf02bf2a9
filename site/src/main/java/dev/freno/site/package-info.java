/**
 * Generates the manual's website from {@code README.md} and {@code docs} at build time. Each freno node serves the
 * generated files, but runs no code of this package.
 *
 * <p>The generator parses the Markdown documents, rewrites their links, and renders the pages. For example,
 * {@code docs/lag.md} becomes {@code lag.html}, which a node serves at {@code /docs/lag}. A broken link, or a document
 * in {@code docs} that is missing from the page list, fails the build.
 */
@org.jspecify.annotations.NullMarked
package dev.freno.site;
