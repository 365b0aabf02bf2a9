package dev.freno.server.group.raft.disk;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleCommand.DropExpired;
import dev.freno.core.rules.RuleCommand.ExemptApp;
import dev.freno.core.rules.RuleCommand.RecoverHost;
import dev.freno.core.rules.RuleCommand.SkipHost;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleCommand.UnexemptApp;
import dev.freno.core.rules.RuleCommand.UnthrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Generates random rule commands and rule sets, reproducibly from a seeded generator. */
final class RandomRules {
    private RandomRules() {}

    static RuleCommand command(Random random) {
        return switch (random.nextInt(10)) {
            case 0, 1, 2, 3 ->
                new ThrottleApp(
                        name(random),
                        maybe(random, name(random)),
                        maybe(random, random.nextDouble()),
                        maybe(random, expiry(random)),
                        expiry(random),
                        origin(random));
            case 4 -> new UnthrottleApp(name(random), maybe(random, name(random)), origin(random));
            case 5 -> new SkipHost(name(random), expiry(random), origin(random));
            case 6 -> new RecoverHost(name(random), origin(random));
            case 7 ->
                new ExemptApp(name(random), maybe(random, name(random)), new Expiry(random.nextInt()), origin(random));
            case 8 -> new UnexemptApp(name(random), maybe(random, name(random)), origin(random));
            default -> new DropExpired(random.nextLong());
        };
    }

    static Rules rules(Random random, int commands) {
        Rules rules = Rules.NONE;
        for (int i = 0; i < commands; i++) {
            rules = rules.applyCommand(command(random)).rules();
        }
        return rules;
    }

    private static <T> @Nullable T maybe(Random random, T value) {
        return random.nextBoolean() ? value : null;
    }

    private static Expiry expiry(Random random) {
        return random.nextInt(4) == 0 ? Expiry.NEVER : new Expiry(random.nextLong());
    }

    private static RuleOrigin origin(Random random) {
        return new RuleOrigin(
                maybe(random, text(random, RuleOrigin.MAX_WHO)),
                maybe(random, text(random, RuleOrigin.MAX_FROM)),
                random.nextLong(),
                maybe(random, text(random, RuleOrigin.MAX_REASON)));
    }

    private static String text(Random random, int most) {
        String name = name(random);
        return name.substring(0, Math.min(most, name.length()));
    }

    /** Returns a random name of any UTF-16 code units except the slash, including unpaired surrogates. */
    private static String name(Random random) {
        StringBuilder name = new StringBuilder();
        int length = 1 + random.nextInt(random.nextInt(20) == 0 ? RuleCommandCodec.MAX_NAME : 8);
        for (int i = 0; i < length; i++) {
            char any = (char) (random.nextBoolean() ? random.nextInt(0x10000) : 'a' + random.nextInt(26));
            name.append(any == '/' ? ':' : any);
        }
        return name.toString();
    }
}
