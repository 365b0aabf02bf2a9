package dev.freno.server.events;

import dev.freno.core.rules.RuleCommand;
import dev.freno.server.events.Event.RequestSender;
import java.io.IOException;

/** Accepts events from any thread at any time. Publishing an event is quick, and never throws. */
@FunctionalInterface
public interface EventPublisher {
    void publish(Event event);

    /**
     * Records a rule command before the command is carried out. The caller must wait for this method to return. May
     * block.
     *
     * @throws IOException if the command cannot be recorded, and therefore must not be carried out
     */
    default void recordCommandBeforeExecution(RuleCommand command, RequestSender sender) throws IOException {}

    /** Passes a command that has changed nothing to the audit file, but not to the log, the events or webhooks. */
    default void recordCommandWithoutEffect(Event.RuleCommandHandled command) {}
}
