package dev.freno.server.group.raft.disk;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Generates random rule commands and rule sets, reproducibly from a seeded generator. */
final class RandomRules {
    private RandomRules() {}

    static RuleCommand randomCommand(Random random) {
        return switch (random.nextInt(12)) {
            case 0, 1, 2, 3 ->
                new ThrottleApp(
                        randomName(random),
                        randomlyNull(random, randomName(random)),
                        randomlyNull(random, random.nextDouble()),
                        randomlyNull(random, randomExpiry(random)),
                        randomExpiry(random),
                        randomOrigin(random));
            case 4 ->
                new UnthrottleApp(randomName(random), randomlyNull(random, randomName(random)), randomOrigin(random));
            case 5 -> new SkipHost(randomName(random), randomExpiry(random), randomOrigin(random));
            case 6 -> new RecoverHost(randomName(random), randomOrigin(random));
            case 7 ->
                new ExemptApp(
                        randomName(random),
                        randomlyNull(random, randomName(random)),
                        new Expiry(random.nextInt()),
                        randomOrigin(random));
            case 8 ->
                new UnexemptApp(randomName(random), randomlyNull(random, randomName(random)), randomOrigin(random));
            case 9 ->
                new RuleCommand.PauseApps(new Pause(
                        randomlyNull(random, randomName(random)),
                        Stream.generate(() -> randomName(random))
                                .limit(random.nextInt(3))
                                .toList(),
                        randomExpiry(random),
                        randomOrigin(random)));
            case 10 -> new RuleCommand.UnpauseApps(randomlyNull(random, randomName(random)), randomOrigin(random));
            default -> new DropExpired(random.nextLong());
        };
    }

    static Rules randomRules(Random random, int commands) {
        Rules rules = Rules.NONE;
        for (int i = 0; i < commands; i++) {
            rules = rules.applyCommand(randomCommand(random)).rules();
        }
        return rules;
    }

    private static <T> @Nullable T randomlyNull(Random random, T value) {
        return random.nextBoolean() ? value : null;
    }

    private static Expiry randomExpiry(Random random) {
        return random.nextInt(4) == 0 ? Expiry.NEVER : new Expiry(random.nextLong());
    }

    private static RuleOrigin randomOrigin(Random random) {
        return new RuleOrigin(
                randomlyNull(random, randomText(random, RuleOrigin.MAX_WHO)),
                randomlyNull(random, randomText(random, RuleOrigin.MAX_FROM)),
                random.nextLong(),
                randomlyNull(random, randomText(random, RuleOrigin.MAX_REASON)));
    }

    private static String randomText(Random random, int most) {
        String name = randomName(random);
        return name.substring(0, Math.min(most, name.length()));
    }

    /** Returns a random name of any UTF-16 code units except the slash, including unpaired surrogates. */
    private static String randomName(Random random) {
        StringBuilder name = new StringBuilder();
        int length = 1 + random.nextInt(random.nextInt(20) == 0 ? RuleCommandCodec.MAX_NAME : 8);
        for (int i = 0; i < length; i++) {
            char any = (char) (random.nextBoolean() ? random.nextInt(0x10000) : 'a' + random.nextInt(26));
            name.append(any == '/' ? ':' : any);
        }
        return name.toString();
    }
}
