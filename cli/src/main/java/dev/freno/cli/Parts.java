package dev.freno.cli;

import dev.freno.server.net.Fields;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/**
 * Generates the list of third-party components during packaging, as a CycloneDX SBOM and as a text with the licences.
 * Maven supplies the libraries; this class adds the Java runtime and the web page's files.
 */
final class Parts {
    /** The licences that allow redistributing an unchanged component together with Apache-licensed code. */
    private static final Set<String> FINE = Set.of(
            "Apache-2.0",
            "BSD-2-Clause",
            "BSD-3-Clause",
            "CC0-1.0",
            "EPL-2.0",
            "GPL-2.0-only WITH Classpath-exception-2.0",
            "LGPL-2.1-only",
            "LGPL-2.1-or-later",
            "MIT",
            "OFL-1.1");

    private static final String OURS = "dev.freno";
    private static final String OF_PAGE = "/dev/freno/server/features/live/page/vendor/";
    private static final Pattern LICENCE = Pattern.compile("(META-INF/)?LICEN[CS]E(\\.txt|\\.md)?");

    private final Fields bom;
    private final Path libraries;

    /**
     * Adds the web page's files and the Java runtime to Maven's list of components.
     *
     * @param bom the CycloneDX document from Maven, including licence texts
     * @param libraries the directory of the jars
     */
    Parts(Fields bom, Path libraries) throws IOException {
        this.bom = bom;
        this.libraries = libraries;
        List<@Nullable Object> parts = new ArrayList<>(bom.list("components"));
        try (InputStream ofPage = resource("parts.json")) {
            parts.addAll((List<?>) Objects.requireNonNull(Fields.value(ofPage.readAllBytes())));
        }
        parts.add(Fields.of("""
                {"type": "platform", "name": "OpenJDK", "publisher": "%s", "version": "%s",
                 "licenses": [{"expression": "GPL-2.0-only WITH Classpath-exception-2.0"}]}
                """.formatted(System.getProperty("java.vendor"), Runtime.version())));
        bom.put("components", parts);
    }

    private static InputStream resource(String name) throws IOException {
        InputStream found = Parts.class.getResourceAsStream(OF_PAGE + name);
        if (found == null) {
            throw new IOException("the page has no file " + name);
        }
        return found;
    }

    /**
     * Writes {@code THIRD-PARTY.txt} and {@code share/sbom.cdx.json}. The arguments are Maven's SBOM and the package
     * directory.
     */
    public static void main(String[] args) throws IOException {
        Path program = Path.of(args[1]);
        Parts parts = new Parts(Fields.parse(Files.readAllBytes(Path.of(args[0]))), program.resolve("lib"));
        List<String> problems = parts.problems();
        if (!problems.isEmpty()) {
            problems.forEach(System.err::println);
            System.exit(1);
        }
        Files.writeString(program.resolve("THIRD-PARTY.txt"), parts.text());
        Files.writeString(program.resolve("share/sbom.cdx.json"), parts.json());
    }

    private List<Fields> ofOthers() {
        return bom.all("components").stream()
                .filter(part -> !part.text("group").equals(OURS))
                .toList();
    }

    private static String name(Fields part) {
        String group = part.text("group");
        return (group.isEmpty() ? "" : group + ":") + part.text("name") + " " + part.text("version");
    }

    /** Returns the alternative licences under which a component is offered. */
    private static List<String> licences(Fields part) {
        return part.all("licenses").stream()
                .map(one -> one.text("expression")
                        + one.fields("license").text("id")
                        + one.fields("license").text("name"))
                .toList();
    }

    /** Returns an error message for each component that has no licence from the approved list. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        for (Fields part : ofOthers()) {
            List<String> licences = licences(part);
            if (licences.stream().noneMatch(FINE::contains)) {
                problems.add(name(part)
                        + (licences.isEmpty()
                                ? " names no licence"
                                : ": " + String.join(" or ", licences) + " is not known to let us pass it on"));
            }
        }
        return problems;
    }

    String text() throws IOException {
        Map<String, Set<String>> byLicence = new TreeMap<>();
        Map<String, List<String>> texts = new LinkedHashMap<>();
        for (Fields part : ofOthers()) {
            byLicence
                    .computeIfAbsent(String.join(" or ", licences(part)), first -> new TreeSet<>())
                    .add(name(part));
            String text = licenceText(part);
            if (text != null) {
                texts.computeIfAbsent(text.strip(), first -> new ArrayList<>()).add(name(part));
            }
        }
        StringBuilder all = new StringBuilder("""
                freno is under the Apache License 2.0: see LICENSE. It comes with these parts of others, unchanged. The sources of the libraries
                are at https://repo.maven.apache.org/maven2, under the same names.
                """);
        byLicence.forEach((licence, parts) -> all.append("\n")
                .append(licence)
                .append("\n  ")
                .append(String.join("\n  ", parts))
                .append("\n"));
        texts.forEach((text, parts) -> all.append("\n\n")
                .append("-".repeat(80))
                .append("\n")
                .append(String.join("\n", parts))
                .append("\n\n")
                .append(text)
                .append("\n"));
        return all.toString();
    }

    /**
     * Returns a component's licence text; null for Apache-2.0 and the Java runtime, whose texts the package already
     * has.
     */
    private @Nullable String licenceText(Fields part) throws IOException {
        if (licences(part).contains("Apache-2.0") || part.text("type").equals("platform")) {
            return null;
        }
        if (!part.has("group")) {
            try (InputStream text = resource(part.text("name") + ".LICENSE")) {
                return new String(text.readAllBytes(), StandardCharsets.UTF_8);
            }
        }
        Path jar = libraries.resolve(part.text("name") + "-" + part.text("version") + ".jar");
        try (ZipFile files = new ZipFile(jar.toFile())) {
            ZipEntry entry = files.stream()
                    .filter(file -> LICENCE.matcher(file.getName()).matches())
                    .findFirst()
                    .orElse(null);
            if (entry != null) {
                return new String(files.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8);
            }
        }
        String usual =
                part.all("licenses").getFirst().fields("license").fields("text").text("content");
        if (usual.isEmpty()) {
            throw new IOException(name(part) + " comes without the text of its licence");
        }
        return new String(Base64.getMimeDecoder().decode(usual), StandardCharsets.UTF_8);
    }

    /** Returns the SBOM as JSON, without the licence texts, which would multiply its size. */
    String json() {
        List<Fields> parts = new ArrayList<>(bom.all("components"));
        parts.add(bom.fields("metadata").fields("component"));
        for (Fields part : parts) {
            part.all("licenses").forEach(one -> one.fields("license").remove("text"));
        }
        return new JsonObject(bom).encodePrettily() + "\n";
    }
}
