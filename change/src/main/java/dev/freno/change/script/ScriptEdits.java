package dev.freno.change.script;

import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The differences between a script and the statements that freno suggests in its place. */
final class ScriptEdits {
    private static final int MAX_LISTED = 20;

    /** Replaces the script's statements from {@code start} to {@code end} (exclusive). Either side can be empty. */
    private record Edit(int start, int end, List<String> replacement) {}

    private final ScriptText script;
    private final List<Edit> edits = new ArrayList<>();

    ScriptEdits(ScriptText script, List<String> suggested) {
        this.script = script;
        List<String> given = script.texts();
        Set<String> known = new HashSet<>(given);
        int next = 0;
        List<String> added = new ArrayList<>();
        for (String statement : suggested) {
            int skipped = known.contains(statement)
                    ? given.subList(next, given.size()).indexOf(statement)
                    : -1;
            if (skipped < 0) {
                added.add(statement);
            } else {
                addEdits(next, next + skipped, added);
                added.clear();
                next += skipped + 1;
            }
        }
        addEdits(next, given.size(), added);
    }

    /** Pairs each new statement with the next old statement of the same kind. */
    private void addEdits(int start, int end, List<String> added) {
        int used = 0;
        for (int i = start; i < end; i++) {
            SqlTemplate old = script.statements().get(i);
            boolean isReplaced = used < added.size()
                    && (added.size() - used >= end - i
                            || StatementKind.of(old.of(added.get(used))) == StatementKind.of(old));
            int count = i == end - 1 ? added.size() - used : isReplaced ? 1 : 0;
            edits.add(new Edit(i, i + 1, List.copyOf(added.subList(used, used + count))));
            used += count;
        }
        if (used < added.size()) {
            edits.add(new Edit(end, end, List.copyOf(added)));
        }
    }

    /** Returns the suggested script, in which each statement has the line of the statement that it replaces. */
    ScriptText suggestedScript() {
        List<SqlTemplate> statements = new ArrayList<>();
        int next = 0;
        for (Edit edit : edits) {
            statements.addAll(script.written().subList(next, edit.start()));
            int line = script.line(Math.min(edit.start(), script.size() - 1));
            SqlTokenizer tokenizer = script.written().get(0).syntax;
            edit.replacement().forEach(text -> statements.add(new SqlTemplate(tokenizer, text, line)));
            next = edit.end();
        }
        statements.addAll(script.written().subList(next, script.size()));
        return ScriptText.of(statements, script.hasLines());
    }

    /** Describes each difference in a line of its own. */
    String describe() {
        String listed = edits.stream().limit(MAX_LISTED).map(this::describe).collect(Collectors.joining("\n"));
        return edits.size() > MAX_LISTED
                ? listed + "\n  and " + (edits.size() - MAX_LISTED)
                        + " more, of which freno lists the next ones afterwards"
                : listed;
    }

    private String describe(Edit edit) {
        String statements = String.join("; ", edit.replacement()) + ";";
        if (edit.start() == edit.end()) {
            return "  " + (edit.start() == script.size() ? "at the end" : "before line " + script.line(edit.start()))
                    + ", add: " + statements;
        }
        int first = script.line(edit.start());
        int last = script.lastLine(edit.start());
        String place = first == last ? "  line " + first : "  lines " + first + " to " + last;
        return edit.replacement().isEmpty()
                ? place + ", remove: "
                        + ScriptText.abbreviate(
                                script.statements().get(edit.start()).toString())
                : place + ", write: " + statements;
    }
}
