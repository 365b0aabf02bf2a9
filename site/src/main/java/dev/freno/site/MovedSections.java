package dev.freno.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Paragraph;
import org.commonmark.node.Text;

/**
 * Keeps old links working after a section or a whole page has moved.
 *
 * <p>A browser does not send the anchor of a link, so only the browser can forward a section. The old page gets a
 * hidden element with the old anchor, which contains a link to the new place. {@code moved.js} follows that link;
 * without JavaScript, the style sheet shows it.
 *
 * <p>A removed page becomes an HTTP redirect: {@code archive#read} leads to {@code move?from=archive#read}. The hidden
 * elements are then on the new page, with ids such as {@code archive/read}, and {@code archive/} for the page's top.
 */
final class MovedSections {
    /**
     * Each line has the old and the new place, such as {@code change.md#each-night nightly-purge.md}. The line of a
     * removed page, such as {@code archive.md move.md#archive-to-a-file}, comes before the lines of its sections. A
     * section that has the same anchor on that new page needs no line.
     */
    static final String LIST = "site/moved-sections.txt";

    private final Map<String, MarkdownDocument> documents;
    private final Map<ManualPage, ManualPage> redirects = new LinkedHashMap<>();
    private final List<ManualPage> standIns = new ArrayList<>();

    private MovedSections(Map<String, MarkdownDocument> documents) {
        this.documents = documents;
    }

    /** Appends the hidden links to the documents. Call this before {@link LinkRewriter}, which checks the links. */
    static MovedSections addForwardingLinks(Path checkout, Map<String, MarkdownDocument> documents) throws IOException {
        Path list = checkout.resolve(LIST);
        MovedSections moved = new MovedSections(documents);
        for (String line : Files.exists(list) ? Files.readAllLines(list) : List.<String>of()) {
            String[] places = line.split(" ", -1);
            if (places.length != 2) {
                throw new IllegalArgumentException(LIST + " has a line without an old and a new place: " + line);
            }
            String[] pageAndAnchor = places[0].split("#", 2);
            if (pageAndAnchor.length == 1) {
                moved.forwardPage(pageOf(places[0]), places[1]);
            } else {
                moved.forwardSection(pageOf(places[0]), pageAndAnchor[1], places[1]);
            }
        }
        return moved;
    }

    /**
     * Returns the pages whose text has left the site, for example for {@code ARCHITECTURE.md}. They only name the new
     * file, and belong neither in the navigation nor in the search.
     */
    List<ManualPage> standIns() {
        return List.copyOf(standIns);
    }

    /** Returns a line for each redirect, with the former file and the new relative URL. */
    List<String> redirectLines() {
        List<String> lines = new ArrayList<>();
        redirects.forEach(
                (from, to) -> lines.add(from.urlSlug() + ".html " + to.urlSlug() + "?from=" + from.urlSlug()));
        return lines;
    }

    private void forwardPage(ManualPage oldPage, String newPlace) {
        if (documents.containsKey(oldPage.file())) {
            throw new IllegalArgumentException("delete " + oldPage.file() + ", because " + LIST + " redirects it");
        }
        if (newPlace.startsWith("../")) {
            MarkdownDocument standIn = MarkdownDocument.parse(oldPage.file(), "# This page has moved");
            appendForwardingLink(standIn.tree(), "class=\"moved-page\"", newPlace);
            documents.put(oldPage.file(), standIn);
            standIns.add(oldPage);
        } else {
            redirects.put(oldPage, pageOf(newPlace));
            forwardSection(oldPage, "", newPlace);
        }
    }

    private void forwardSection(ManualPage oldPage, String anchor, String newPlace) {
        String file = redirects.getOrDefault(oldPage, oldPage).file();
        String id = redirects.containsKey(oldPage) ? oldPage.urlSlug() + "/" + anchor : anchor;
        MarkdownDocument document = documents.get(file);
        if (document == null) {
            throw new IllegalArgumentException(LIST + " names " + file + ", which is not there");
        }
        if (document.sections().stream().anyMatch(section -> section.anchor().equals(id))) {
            throw new IllegalArgumentException(LIST + " names a section that has not moved: " + file + "#" + id);
        }
        appendForwardingLink(document.tree(), "class=\"moved\" id=\"" + id + "\"", newPlace);
    }

    private static ManualPage pageOf(String place) {
        return new ManualPage("", "docs/" + place.split("#", 2)[0], "");
    }

    private static void appendForwardingLink(Node page, String attributes, String newPlace) {
        Link link = new Link(newPlace, null);
        // The site has no page for a file such as ../RATIONALE.md, so only the text of such a link remains.
        link.appendChild(new Text(
                newPlace.startsWith("../") && !isOnSite(newPlace)
                        ? "This text is now in " + newPlace.substring(3)
                                + ", in freno's source and in /usr/share/doc/freno."
                        : "This text has moved."));
        Paragraph paragraph = new Paragraph();
        paragraph.appendChild(link);
        page.appendChild(htmlBlock("<div " + attributes + ">"));
        page.appendChild(paragraph);
        page.appendChild(htmlBlock("</div>"));
    }

    /** Returns whether a file next to the README, such as {@code ../BENCHMARKS.md#checks}, is a page of the appendix. */
    private static boolean isOnSite(String place) {
        return ManualPage.ALL.stream().anyMatch(page -> place.startsWith("../" + page.file()));
    }

    private static HtmlBlock htmlBlock(String html) {
        HtmlBlock block = new HtmlBlock();
        block.setLiteral(html);
        return block;
    }
}
