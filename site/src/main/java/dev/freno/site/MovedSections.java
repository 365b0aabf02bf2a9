package dev.freno.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Paragraph;
import org.commonmark.node.Text;

/**
 * Keeps old links working after a section or a whole page has moved. The old page gets a hidden element with the old
 * anchor, which contains a link to the new place. {@code moved.js} follows that link; without JavaScript, the style
 * sheet shows it. A page that no longer exists is replaced by one that has only such links.
 */
final class MovedSections {
    /**
     * Each line has the old and the new place, such as {@code change.md#each-night nightly-purge.md}. The line of a
     * removed page, such as {@code archive.md move.md#archive-to-a-file}, comes before the lines of its sections.
     */
    static final String LIST = "site/moved-sections.txt";

    /** A removed page leaves a file with this title and a link, for the links that lead into the repository. */
    private static final String MOVED_TITLE = "This page has moved";

    private MovedSections() {}

    /**
     * Appends the links to the old pages, and adds a document for each removed page. Call this before
     * {@link LinkRewriter}, which then checks the links.
     *
     * @return the pages that stand in for the removed ones, which belong neither in the navigation nor in the search
     */
    static List<ManualPage> addForwardingLinks(Path checkout, Map<String, MarkdownDocument> documents)
            throws IOException {
        Path list = checkout.resolve(LIST);
        List<ManualPage> removedPages = new ArrayList<>();
        for (String line : Files.exists(list) ? Files.readAllLines(list) : List.<String>of()) {
            String[] places = line.split(" ", -1);
            if (places.length != 2) {
                throw new IllegalArgumentException(LIST + " has a line without an old and a new place: " + line);
            }
            String[] pageAndAnchor = places[0].split("#", 2);
            String file = "docs/" + pageAndAnchor[0];
            MarkdownDocument oldPage = documents.get(file);
            if (pageAndAnchor.length == 1) {
                if (oldPage == null || !oldPage.title().equals(MOVED_TITLE)) {
                    throw new IllegalArgumentException(file + " needs the title \"" + MOVED_TITLE + "\", because "
                            + LIST + " has the line " + line);
                }
                MarkdownDocument standIn = MarkdownDocument.parse(file, "# " + MOVED_TITLE);
                appendForwardingLink(standIn.tree(), "class=\"moved-page\"", places[1]);
                documents.put(file, standIn);
                removedPages.add(new ManualPage("", file, ""));
                continue;
            }
            String anchor = pageAndAnchor[1];
            if (oldPage == null) {
                throw new IllegalArgumentException(LIST + " has a line that names no section of a page: " + line);
            }
            if (oldPage.sections().stream().anyMatch(section -> section.anchor().equals(anchor))) {
                throw new IllegalArgumentException(LIST + " names a section that has not moved: " + line);
            }
            appendForwardingLink(oldPage.tree(), "class=\"moved\" id=\"" + anchor + "\"", places[1]);
        }
        return removedPages;
    }

    private static void appendForwardingLink(Node page, String attributes, String newPlace) {
        Link link = new Link(newPlace, null);
        // The site has no page for a file such as ../RATIONALE.md, so only the text of such a link remains.
        link.appendChild(new Text(
                newPlace.startsWith("../")
                        ? "This text is now in " + newPlace.substring(3)
                                + ", in freno's source and in /usr/share/doc/freno."
                        : "This text has moved."));
        Paragraph paragraph = new Paragraph();
        paragraph.appendChild(link);
        page.appendChild(htmlBlock("<div " + attributes + ">"));
        page.appendChild(paragraph);
        page.appendChild(htmlBlock("</div>"));
    }

    private static HtmlBlock htmlBlock(String html) {
        HtmlBlock block = new HtmlBlock();
        block.setLiteral(html);
        return block;
    }
}
