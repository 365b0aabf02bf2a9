package dev.freno.change.family;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Determines whether a {@code BEFORE DELETE} trigger in PL/pgSQL can cancel a delete, by returning {@code NULL} or
 * {@code NEW}. One function often serves several events, so a {@code RETURN} that a delete cannot reach does not count:
 *
 * <pre>
 * IF TG_OP = 'DELETE' THEN … RETURN OLD; END IF;
 * RETURN NEW;
 * </pre>
 */
final class DeleteTriggerBody {
    private static final Set<String> WORDS_BEFORE_STATEMENT = Set.of("BEGIN", "THEN", "ELSE");

    /** Conditions on the event alone, without blanks and parentheses. */
    private static final Pattern IS_ONE_OF = Pattern.compile("(?i)TG_OP(=|IN)'\\w+'((,|ORTG_OP=)'\\w+')*");

    private static final Pattern IS_NOT = Pattern.compile("(?i)TG_OP(<>|!=)'\\w+'");

    /** An {@code IF} statement whose {@code END IF} has not been read yet. */
    private static final class OpenIf {
        /** Whether a delete can get past all conditions so far, to a further branch or to the end. */
        boolean canSkipBranches;

        /** Whether a delete can reach the end of one of the finished branches. */
        boolean canFinishBranch;

        OpenIf(boolean isReachable) {
            canSkipBranches = isReachable;
        }

        /** Returns whether a delete can enter the next branch, which has this condition. */
        boolean enterBranch(String condition) {
            String compact = condition.replaceAll("[\\s()]", "");
            boolean isOneOf = IS_ONE_OF.matcher(compact).matches();
            if (!canSkipBranches || !(isOneOf || IS_NOT.matcher(compact).matches())) {
                return canSkipBranches;
            }
            boolean isTrue = compact.contains("'DELETE'") == isOneOf;
            canSkipBranches = !isTrue;
            return isTrue;
        }
    }

    private DeleteTriggerBody() {}

    /** Returns true, too, for a body with loops, {@code CASE} statements or handlers of exceptions. */
    static boolean canCancelDelete(SqlTokenizer syntax, String source) {
        SqlTemplate body;
        try {
            body = new SqlTemplate(syntax, source);
        } catch (RefusedException unreadable) {
            return true;
        }
        return IntStream.range(0, body.tokens.size()).anyMatch(i -> isOtherControlFlow(body, i))
                || reachesCancellingReturn(body);
    }

    private static boolean isOtherControlFlow(SqlTemplate body, int i) {
        return body.isKeyword(i, Set.of("LOOP", "EXIT"))
                || (body.tokenEquals(i, "END") && body.tokenEquals(i + 1, "CASE"))
                || (body.tokenEquals(i, "EXCEPTION") && body.tokenEquals(i + 1, "WHEN"));
    }

    private static boolean reachesCancellingReturn(SqlTemplate body) {
        Deque<OpenIf> openIfs = new ArrayDeque<>();
        boolean isReachable = true;
        for (int i = 0; i < body.tokens.size(); i++) {
            if (!body.tokenEquals(i - 1, ";") && !body.isKeyword(i - 1, WORDS_BEFORE_STATEMENT)) {
                continue;
            }
            if (body.tokenEquals(i, "RETURN")) {
                if (isReachable && body.isKeyword(i + 1, Set.of("NULL", "NEW"))) {
                    return true;
                }
                isReachable = false;
            } else if (body.tokenEquals(i, "IF")) {
                openIfs.push(new OpenIf(isReachable));
                isReachable = openIfs.element().enterBranch(readCondition(body, i));
            } else if (!openIfs.isEmpty() && endsBranch(body, i)) {
                OpenIf open = openIfs.element();
                open.canFinishBranch |= isReachable;
                if (body.tokenEquals(i, "END")) {
                    isReachable = open.canFinishBranch || open.canSkipBranches;
                    openIfs.pop();
                } else if (body.tokenEquals(i, "ELSE")) {
                    isReachable = open.canSkipBranches;
                    open.canSkipBranches = false;
                } else {
                    isReachable = open.enterBranch(readCondition(body, i));
                }
            }
        }
        return false;
    }

    private static boolean endsBranch(SqlTemplate body, int i) {
        return body.isKeyword(i, Set.of("ELSE", "ELSIF", "ELSEIF"))
                || (body.tokenEquals(i, "END") && body.tokenEquals(i + 1, "IF"));
    }

    private static String readCondition(SqlTemplate body, int keyword) {
        return body.textOfTokenRange(keyword + 1, body.findKeyword(keyword, "THEN"));
    }
}
