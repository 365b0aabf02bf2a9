package dev.freno.client;

/**
 * Thrown when an app gets no permission to write, either because its maximum wait has expired, or because waiting
 * cannot help: the store is not configured, or the login is refused.
 */
public final class NotPermittedException extends RuntimeException {
    private final transient Answer answer;

    NotPermittedException(Answer answer) {
        super(answer.toString());
        this.answer = answer;
    }

    /** Returns the last refusal, or the {@link Answer#NO_ANSWER} result if freno did not respond. */
    public Answer answer() {
        return answer;
    }
}
