package dev.freno.site;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.commonmark.ext.gfm.tables.TableBlock;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.CustomBlock;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.renderer.html.AttributeProvider;
import org.commonmark.renderer.html.HtmlRenderer;

/**
 * Renders the manual's documents as HTML pages. Each heading gets an anchor link, and each table cell is labeled with
 * its column, so that narrow screens can show a table as a list.
 *
 * @param template the HTML page template, with placeholders such as {@code {title}}
 * @param files the paths of the documents that exist
 */
record HtmlPageRenderer(String template, Set<String> files) {
    /** If a page has more sections than this, its sidebar lists only the level-2 headings. */
    private static final int MAX_SIDEBAR_SECTIONS = 24;

    /** Renders a document as an HTML page. Call only once per document, because anchor links are added to its tree. */
    String renderPage(ManualPage page, MarkdownDocument document) {
        return template.replace("{title}", escape(document.title()))
                .replace("{contents}", renderPageList(page))
                .replace("{parts}", renderSectionList(document))
                .replace("{article}", renderArticle(document));
    }

    private String renderPageList(ManualPage currentPage) {
        StringBuilder list = new StringBuilder();
        String chapter = "";
        for (ManualPage page : ManualPage.ALL) {
            if (!page.chapter().equals(chapter)) {
                list.append(chapter.isEmpty() ? "" : "</ul>\n");
                chapter = page.chapter();
                list.append("<li>").append(escape(chapter)).append("<ul>");
            }
            if (files.contains(page.file())) {
                String current = page.equals(currentPage) ? " aria-current=\"page\"" : "";
                list.append("<li><a href=\"%s\"%s>%s</a>".formatted(page.url(), current, escape(page.label())));
            }
        }
        return list.append("</ul>").toString();
    }

    private static String renderSectionList(MarkdownDocument document) {
        int deepest = document.sections().size() <= MAX_SIDEBAR_SECTIONS ? 3 : 2;
        List<String> parts = new ArrayList<>();
        for (MarkdownDocument.Section part : document.sections()) {
            int level = part.heading().getLevel();
            if (level > 1 && level <= deepest) {
                parts.add("<li class=\"level-%d\"><a href=\"#%s\">%s</a>"
                        .formatted(level, part.anchor(), escape(part.title())));
            }
        }
        return String.join("\n", parts);
    }

    private static String escape(String text) {
        return HtmlRenderer.builder().build().render(new Text(text));
    }

    private static String renderArticle(MarkdownDocument document) {
        Map<Node, Map<String, String>> attributes = new HashMap<>();
        for (MarkdownDocument.Section section : document.sections()) {
            attributes.put(section.heading(), Map.of("id", section.anchor()));
            if (section.heading().getLevel() > 1) {
                Link link = new Link("#" + section.anchor(), null);
                link.appendChild(new Text("#"));
                section.heading().appendChild(link);
                attributes.put(link, Map.of("class", "anchor", "aria-label", "Link to " + section.title()));
            }
        }
        document.tree().accept(new AbstractVisitor() {
            @Override
            public void visit(CustomBlock block) {
                if (block instanceof TableBlock) {
                    labelTableCells(block, attributes);
                }
            }
        });
        AttributeProvider provider = (node, tag, nodeAttributes) -> {
            // Sort the attributes: Map.of has another order in each JVM, and a changed page makes Maven rebuild.
            nodeAttributes.putAll(new TreeMap<>(attributes.getOrDefault(node, Map.of())));
            if (tag.equals("pre")) {
                // Make code blocks focusable, so that keyboard users can scroll long lines.
                nodeAttributes.put("tabindex", "0");
            }
        };
        return HtmlRenderer.builder()
                .extensions(List.of(TablesExtension.create()))
                .attributeProviderFactory(context -> provider)
                .build()
                .render(document.tree());
    }

    private static void labelTableCells(Node table, Map<Node, Map<String, String>> attributes) {
        List<String> columns = new ArrayList<>();
        for (Node cell = table.getFirstChild().getFirstChild().getFirstChild(); cell != null; cell = cell.getNext()) {
            columns.add(MarkdownDocument.plainText(cell));
        }
        Node body = table.getFirstChild().getNext();
        for (Node row = body == null ? null : body.getFirstChild(); row != null; row = row.getNext()) {
            int column = 0;
            for (Node cell = row.getFirstChild(); cell != null; cell = cell.getNext()) {
                attributes.put(cell, Map.of("data-column", columns.get(column++)));
            }
        }
    }
}
