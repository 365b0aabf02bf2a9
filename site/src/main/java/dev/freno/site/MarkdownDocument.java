package dev.freno.site;

import java.util.ArrayList;
import java.util.List;
import org.commonmark.ext.gfm.tables.TableCell;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.IdGenerator;
import org.commonmark.node.Block;
import org.commonmark.node.Code;
import org.commonmark.node.FencedCodeBlock;
import org.commonmark.node.HardLineBreak;
import org.commonmark.node.Heading;
import org.commonmark.node.Node;
import org.commonmark.node.SoftLineBreak;
import org.commonmark.node.Text;
import org.commonmark.parser.Parser;

/**
 * A parsed Markdown document of the manual, with its syntax tree and its sections.
 *
 * @param file the path of the document, relative to the checkout
 * @param sections the sections in order, of which the first carries the document's title
 */
record MarkdownDocument(String file, Node tree, List<Section> sections) {
    private static final Parser PARSER =
            Parser.builder().extensions(List.of(TablesExtension.create())).build();

    /**
     * One section of a Markdown document: a heading and the text up to the next heading.
     *
     * @param anchor the heading's URL fragment, generated as on GitHub
     * @param plainText the section's text without markup
     */
    record Section(Heading heading, String title, String anchor, String plainText) {}

    static MarkdownDocument parse(String file, String markdown) {
        Node tree = PARSER.parse(markdown);
        IdGenerator anchors = IdGenerator.builder().build();
        List<Section> sections = new ArrayList<>();
        for (Node node = tree.getFirstChild(); node != null; node = node.getNext()) {
            if (node instanceof Heading heading) {
                String title = plainText(heading);
                StringBuilder text = new StringBuilder();
                for (Node part = node.getNext(); part != null && !(part instanceof Heading); part = part.getNext()) {
                    appendPlainText(part, text);
                }
                sections.add(new Section(heading, title, anchors.generateId(title), collapseWhitespace(text)));
            }
        }
        if (sections.isEmpty()) {
            throw new IllegalArgumentException(file + " has no heading");
        }
        return new MarkdownDocument(file, tree, List.copyOf(sections));
    }

    String title() {
        return sections.getFirst().title();
    }

    /** Returns the plain text of a Markdown node, without markup and on one line. */
    static String plainText(Node node) {
        StringBuilder text = new StringBuilder();
        appendPlainText(node, text);
        return collapseWhitespace(text);
    }

    private static String collapseWhitespace(StringBuilder text) {
        return text.toString().replaceAll("\\s+", " ").strip();
    }

    private static void appendPlainText(Node node, StringBuilder text) {
        switch (node) {
            case Text words -> text.append(words.getLiteral());
            case Code code -> text.append(code.getLiteral());
            case FencedCodeBlock block -> text.append(block.getLiteral());
            default -> {}
        }
        for (Node child = node.getFirstChild(); child != null; child = child.getNext()) {
            appendPlainText(child, text);
        }
        if (node instanceof Block
                || node instanceof TableCell
                || node instanceof SoftLineBreak
                || node instanceof HardLineBreak) {
            text.append(' ');
        }
    }
}
