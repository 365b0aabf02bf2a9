package dev.freno.server.features.webhooks;

import dev.freno.server.config.TextSanitizer;
import dev.freno.server.features.webhooks.WebhookOutbox.QueuedEvent;
import dev.freno.server.json.JsonWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Formats the JSON body of a webhook message: {@code text} for display in a chat, and {@code events} in the format of
 * {@code /events}. The text has Slack's format, which Discord accepts at an address that ends with {@code /slack}.
 * Stateless.
 */
final class ChatMessage {
    /** Maximum number of events described in the text of one chat message; further events are only counted. */
    static final int MAX_SENTENCES = 20;

    /** Maximum length of the event descriptions in a chat message. Discord rejects messages over 2,000 characters. */
    static final int MAX_TEXT = 1_900;

    /**
     * Length at which the description of one event is truncated, so that at least one event fits into a chat message.
     */
    private static final int MAX_SENTENCE = 1_200;

    /** A zero-width space, which invisibly breaks up mentions and URLs so that chats do not interpret them. */
    private static final String ZERO_WIDTH_SPACE = "\u200b";

    private static final Pattern WWW = Pattern.compile("(?i)\\bwww(?=\\.)");

    private ChatMessage() {}

    /**
     * Builds the JSON body of one webhook message from the queued events.
     *
     * @param droppedEvents number of events that were dropped before the ones in this message
     */
    static String formatJson(List<QueuedEvent> lines, long droppedEvents) {
        List<String> sentences = new ArrayList<>();
        int length = 0;
        for (QueuedEvent line : lines) {
            String sentence = escapeForChat(line.text());
            length += sentence.length() + 1;
            if (sentences.size() == MAX_SENTENCES || length > MAX_TEXT) {
                break;
            }
            sentences.add(sentence);
        }
        long omittedEvents = droppedEvents + lines.size() - sentences.size();
        if (omittedEvents > 0) {
            sentences.add("And " + omittedEvents + " more: freno events");
        }
        JsonWriter json = JsonWriter.startObjectWithoutHtmlEscapes()
                .put("text", String.join("\n", sentences))
                .openArray("events");
        lines.forEach(line -> json.addRaw(line.entry().toJson()));
        return json.closeArray().closeObject().text();
    }

    /**
     * Escapes a sentence for chats, so that user-supplied text such as a rule's reason cannot mention people, disguise
     * a link or add formatting. Special characters are replaced by look-alikes, or separated by a zero-width space.
     */
    private static String escapeForChat(String sentence) {
        String text = TextSanitizer.sanitizeLine(sentence);
        StringBuilder shown = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            shown.append(
                    switch (text.charAt(i)) {
                        case '&' -> "&amp;";
                        case '<' -> "&lt;";
                        case '>' -> "&gt;";
                        case '@' -> "@" + ZERO_WIDTH_SPACE;
                        case '*' -> "\u2217";
                        case '~' -> "\u223c";
                        case '`' -> "\u02cb";
                        case '|' -> "\u2223";
                        case '_' -> isCharacterInsideWord(text, i) ? "_" : "\u02cd";
                        case '(' -> i > 0 && text.charAt(i - 1) == ']' ? " (" : "(";
                        case '/' -> i > 0 && text.charAt(i - 1) == ':' ? ZERO_WIDTH_SPACE + "/" : "/";
                        case '#', '-', '+' -> (i == 0 ? ZERO_WIDTH_SPACE : "") + text.charAt(i);
                        default -> text.substring(i, i + 1);
                    });
            if (shown.length() > MAX_SENTENCE && !Character.isHighSurrogate(text.charAt(i))) {
                return shown.append('…').toString();
            }
        }
        return WWW.matcher(shown).replaceAll("$0" + ZERO_WIDTH_SPACE);
    }

    private static boolean isCharacterInsideWord(String text, int at) {
        return at > 0
                && at + 1 < text.length()
                && Character.isLetterOrDigit(text.charAt(at - 1))
                && Character.isLetterOrDigit(text.charAt(at + 1));
    }
}
