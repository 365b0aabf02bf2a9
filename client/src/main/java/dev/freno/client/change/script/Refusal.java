package dev.freno.client.change.script;

import java.util.List;

/** The input cannot run in chunks. The message has one line for each cause. No row was changed. */
public final class Refusal extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final String[] advice;

    Refusal(String causes, List<String> advice) {
        super(causes);
        this.advice = advice.toArray(String[]::new);
    }

    /**
     * The statements to run instead of the whole input; empty if none are known. If {@link Script#check} has thrown
     * this refusal, it has checked these statements, and accepts them.
     */
    public List<String> advice() {
        return List.of(advice);
    }
}
