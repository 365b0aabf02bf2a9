package dev.freno.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.RandomizedCheck;
import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RulesPropertyTest {
    private static final List<String> APPS = List.of("a", "a:b", "a:b:c", "b", "all", "a/s1", "a:b:c:d", "A", "a :B");
    private static final List<String> STORES = List.of("s1", "s2");
    private static final List<String> HOSTS = List.of("h1", "h1:1", "h2", "::1", "[::1]:1");
    private static final List<InstanceKey> INSTANCES = List.of(
            new InstanceKey("h1", 1), new InstanceKey("h1", 2), new InstanceKey("h2", 1), new InstanceKey("::1", 1));

    private static @Nullable String anyStore(RandomGenerator random) {
        return random.nextBoolean() ? null : RandomizedCheck.pickRandom(STORES, random);
    }

    private static Expiry anyExpiry(RandomGenerator random, long now) {
        return random.nextInt(5) == 0 ? Expiry.NEVER : new Expiry(now + random.nextInt(40));
    }

    private static RuleCommand anyCommand(RandomGenerator random, long now) {
        return switch (random.nextInt(12)) {
            case 0 ->
                new RuleCommand.UnthrottleApp(
                        RandomizedCheck.pickRandom(APPS, random), anyStore(random), RuleOrigin.ofTimestampOnly(0));
            case 1 ->
                new RuleCommand.SkipHost(
                        RandomizedCheck.pickRandom(HOSTS, random),
                        anyExpiry(random, now),
                        RuleOrigin.ofTimestampOnly(0));
            case 2 ->
                new RuleCommand.RecoverHost(RandomizedCheck.pickRandom(HOSTS, random), RuleOrigin.ofTimestampOnly(0));
            case 3 -> new RuleCommand.DropExpired(now);
            case 4 ->
                new RuleCommand.ExemptApp(
                        RandomizedCheck.pickRandom(APPS, random),
                        anyStore(random),
                        new Expiry(now + random.nextInt(60)),
                        RuleOrigin.ofTimestampOnly(now));
            case 5 ->
                new RuleCommand.UnexemptApp(
                        RandomizedCheck.pickRandom(APPS, random), anyStore(random), RuleOrigin.ofTimestampOnly(0));
            case 6 ->
                new RuleCommand.PauseApps(new Pause(
                        anyStore(random),
                        List.of(RandomizedCheck.pickRandom(APPS, random)),
                        anyExpiry(random, now),
                        RuleOrigin.ofTimestampOnly(now)));
            case 7 -> new RuleCommand.UnpauseApps(anyStore(random), RuleOrigin.ofTimestampOnly(0));
            default ->
                new RuleCommand.ThrottleApp(
                        RandomizedCheck.pickRandom(APPS, random),
                        anyStore(random),
                        random.nextBoolean() ? null : random.nextInt(5) / 4.0,
                        random.nextBoolean() ? null : anyExpiry(random, now),
                        new Expiry(now + 60),
                        RuleOrigin.ofTimestampOnly(now));
        };
    }

    private static List<RuleCommand> anyLog(RandomGenerator random) {
        List<RuleCommand> log = new ArrayList<>();
        int length = random.nextInt(60);
        for (int i = 0; i < length; i++) {
            log.add(anyCommand(random, 5L * i));
        }
        return log;
    }

    private static Rules replay(Rules from, List<RuleCommand> log) {
        Rules rules = from;
        for (RuleCommand command : log) {
            rules = rules.applyCommand(command).rules();
        }
        return rules;
    }

    @Test
    @Tag("slow")
    void replayingTheWholeLogEqualsSnapshotPlusRemainingLog() {
        RandomizedCheck.runWithSeeds(2_000, random -> {
            List<RuleCommand> log = anyLog(random);
            int cut = random.nextInt(log.size() + 1);
            Rules atCut = replay(Rules.NONE, log.subList(0, cut));
            Rules restored = Rules.of(atCut.allRules());
            assertThat(restored).isEqualTo(atCut).hasSameHashCodeAs(atCut);
            Rules whole = replay(Rules.NONE, log);
            Rules tail = replay(restored, log.subList(cut, log.size()));
            assertThat(tail).isEqualTo(whole);
            assertThat(tail.throttles()).isEqualTo(whole.throttles());
            assertThat(tail.earliestExpiry()).isEqualTo(whole.earliestExpiry());
        });
    }

    /** From the time of the drop onwards, lookups give the same results, also after a further command. */
    @Test
    @Tag("slow")
    void droppingExpiredRulesChangesNoLookup() {
        RandomizedCheck.runWithSeeds(2_000, random -> {
            List<RuleCommand> log = anyLog(random);
            long now = 5L * log.size();
            Rules rules = replay(Rules.NONE, log);
            Rules dropped = rules.applyCommand(new RuleCommand.DropExpired(now)).rules();
            RuleCommand next = anyCommand(random, now);
            for (long at = now; at < now + 50; at += 1 + random.nextInt(9)) {
                assertSameAnswers(rules, dropped, at);
                assertSameAnswers(
                        rules.applyCommand(next).rules(),
                        dropped.applyCommand(next).rules(),
                        at);
            }
            assertThat(dropped.earliestExpiry().isActiveAt(now)).isTrue();
        });
    }

    private static void assertSameAnswers(Rules one, Rules other, long now) {
        for (String app : APPS) {
            for (String store : STORES) {
                assertThat(other.findThrottle(AppName.normalize(app), store, now))
                        .isEqualTo(one.findThrottle(AppName.normalize(app), store, now));
                assertThat(other.findExemption(AppName.normalize(app), store, now))
                        .isEqualTo(one.findExemption(AppName.normalize(app), store, now));
                assertThat(other.findPause(AppName.normalize(app), store, store, now))
                        .isEqualTo(one.findPause(AppName.normalize(app), store, store, now));
            }
        }
        for (InstanceKey host : INSTANCES) {
            assertThat(other.isHostSkipped(host, now)).isEqualTo(one.isHostSkipped(host, now));
        }
    }

    /** The reference implementation applies the commands to a plain map. */
    @Test
    void throttleLookupMatchesTheReferenceImplementation() {
        RandomizedCheck.runWithSeeds(2_000, random -> {
            List<RuleCommand> log = anyLog(random);
            Rules rules = replay(Rules.NONE, log);
            Map<String, Throttle> plain = new HashMap<>();
            log.forEach(command -> applyPlainly(plain, command));
            long now = 5L * log.size() + random.nextInt(30);
            for (String app : APPS) {
                Throttle found = rules.findThrottle(AppName.normalize(app), "s1", now);
                assertThat(Optional.ofNullable(found).map(Throttle::ratio))
                        .as("%s after %s", app, log)
                        .isEqualTo(highestRatio(plain, app, now));
            }
        });
    }

    private static void applyPlainly(Map<String, Throttle> rules, RuleCommand command) {
        switch (command) {
            case RuleCommand.ThrottleApp throttle -> {
                String key = throttle.app() + "|" + throttle.store();
                Throttle old = rules.get(key);
                boolean kept = old != null
                        && throttle.origin().atMillis() < old.expiry().epochMillis();
                Double ratio = throttle.ratio();
                Expiry expiry = throttle.expiry();
                rules.put(
                        key,
                        new Throttle(
                                throttle.app(),
                                throttle.store(),
                                ratio != null ? ratio : kept && old != null ? old.ratio() : 1,
                                expiry != null ? expiry : kept && old != null ? old.expiry() : throttle.defaultExpiry(),
                                RuleOrigin.ofTimestampOnly(0)));
            }
            case RuleCommand.UnthrottleApp unthrottle -> rules.remove(unthrottle.app() + "|" + unthrottle.store());
            case RuleCommand.ExemptApp exempt -> {}
            case RuleCommand.UnexemptApp end -> {}
            case RuleCommand.PauseCommand pause -> {}
            case RuleCommand.SkipHost skip -> {}
            case RuleCommand.RecoverHost recover -> {}
            case RuleCommand.DropExpired drop -> {}
        }
    }

    private static Optional<Double> highestRatio(Map<String, Throttle> rules, String app, long now) {
        List<String> names = new ArrayList<>();
        for (String name = AppName.normalize(app);
                !name.equals("all");
                name = name.substring(0, Math.max(0, name.lastIndexOf(':')))) {
            if (name.isEmpty()) {
                break;
            }
            names.add(name);
        }
        names.add("all");
        for (String name : names) {
            Optional<Throttle> strictest = rules.values().stream()
                    .filter(rule -> AppName.normalize(rule.app()).equals(name))
                    .filter(rule -> rule.store() == null || "s1".equals(rule.store()))
                    .filter(rule -> now < rule.expiry().epochMillis())
                    .max(Comparator.comparingDouble(Throttle::ratio));
            if (strictest.isPresent()) {
                return strictest.map(Throttle::ratio);
            }
        }
        return Optional.empty();
    }
}
