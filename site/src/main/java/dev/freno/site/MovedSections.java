package dev.freno.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Paragraph;
import org.commonmark.node.Text;

/**
 * Keeps old links working after a section has moved to another page. The old page gets a hidden element with the old
 * anchor, which contains a link to the new place. {@code moved.js} follows that link; without JavaScript, the style
 * sheet shows it.
 */
final class MovedSections {
    /** Each line has the old and the new place, such as {@code change.md#each-night nightly-purge.md}. */
    static final String LIST = "site/moved-sections.txt";

    private MovedSections() {}

    /** Appends the links to the old pages. Call this before {@link LinkRewriter}, which then checks them. */
    static void addForwardingLinks(Path checkout, Map<String, MarkdownDocument> documents) throws IOException {
        Path list = checkout.resolve(LIST);
        if (!Files.exists(list)) {
            return;
        }
        for (String line : Files.readAllLines(list)) {
            String[] parts = line.split("[# ]", 3);
            MarkdownDocument oldPage = documents.get("docs/" + parts[0]);
            if (parts.length < 3 || oldPage == null) {
                throw new IllegalArgumentException(LIST + " has a line that names no section of a page: " + line);
            }
            if (oldPage.sections().stream().anyMatch(section -> section.anchor().equals(parts[1]))) {
                throw new IllegalArgumentException(LIST + " names a section that has not moved: " + line);
            }
            appendForwardingLink(oldPage.tree(), parts[1], parts[2]);
        }
    }

    private static void appendForwardingLink(Node page, String oldAnchor, String newPlace) {
        Link link = new Link(newPlace, null);
        link.appendChild(new Text("This section has moved to another page."));
        Paragraph paragraph = new Paragraph();
        paragraph.appendChild(link);
        page.appendChild(htmlBlock("<div class=\"moved\" id=\"" + oldAnchor + "\">"));
        page.appendChild(paragraph);
        page.appendChild(htmlBlock("</div>"));
    }

    private static HtmlBlock htmlBlock(String html) {
        HtmlBlock block = new HtmlBlock();
        block.setLiteral(html);
        return block;
    }
}
