package dev.freno.server.http.routes;

import dev.freno.core.reading.HostReading;
import dev.freno.core.rules.AppName;
import dev.freno.core.rules.AppRule;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.config.ConfigKeys;
import dev.freno.server.events.EventText;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.StoreReport;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a command has done, in words. Names of apps, stores and hosts that freno does not know are accepted, because they may come to be
 * there; so this says if a rule concerns nothing yet, if there was nothing to end, and what still holds an app that was freed.
 *
 * @param command as it was applied
 * @param before the rules in force before it
 * @param after the rules in force now
 */
record CommandEffect(NodeParts node, RuleCommand command, Rules before, Rules after) {
    /** A name with one wrong letter among so many may be a slip for another one. */
    private static final int LETTERS_PER_SLIP = 3;

    private static final int MAX_SLIPS = 2;

    /** Sentences that tell what was done, and which rules still refuse the app's checks. */
    String done() {
        String did = EventText.of(command) + ".";
        return switch (command) {
            case RuleCommand.UnthrottleApp it
            when it.alert() == null ->
                (has(before.throttles(), it) ? did : neverWas("throttled", it))
                        + still("throttled", it, after.throttles().stream().filter(rule -> rule.ratio() > 0))
                        + refusals(it, false);
            case RuleCommand.UnexemptApp it ->
                (has(before.exemptions(), it) ? did : neverWas("exempt", it))
                        + still("exempt", it, after.exemptions().stream());
            case RuleCommand.ExemptApp it -> did + refusals(it, true);
            case RuleCommand.RecoverHost it ->
                (skips(before, it.host()) ? did : it.host() + " was not skipped.") + stillSkipped(it);
            case RuleCommand.SkipHost it -> did + whereSkipped(it);
            case RuleCommand.ThrottleApp it
            when it.alert() == null && it.ratio() != null -> did + stricter(it, it.ratio()) + milder(it, it.ratio());
            default -> did;
        };
    }

    /** What its sender may have got wrong; null for nothing. */
    @Nullable String warning() {
        return switch (command) {
            case RuleCommand.OfApp it when it.alert() != null -> null;
            case RuleCommand.UnthrottleApp it ->
                has(before.throttles(), it) ? null : meant(it.app(), apps(before.throttles()), ", which is throttled");
            case RuleCommand.UnexemptApp it ->
                has(before.exemptions(), it) ? null : meant(it.app(), apps(before.exemptions()), ", which is exempt");
            case RuleCommand.OfApp it when !isStore(it.store()) -> ofStore(it.store());
            case RuleCommand.OfApp it -> {
                List<String> stores = storesNamed(it.store());
                yield stores.size() > 1
                        ? "The rule applies to each store named " + it.store() + ": " + String.join(" and ", stores)
                                + "."
                        : ofApp(it.app());
            }
            case RuleCommand.SkipHost it -> ofHost(it.host());
            case RuleCommand.RecoverHost it ->
                skips(before, it.host())
                        ? null
                        : meant(
                                it.host(),
                                before.skippedHosts().stream()
                                        .map(SkippedHost::host)
                                        .toList(),
                                ", which is skipped");
            case RuleCommand.DropExpired _ -> null;
        };
    }

    private static boolean has(List<? extends AppRule> rules, RuleCommand.OfApp command) {
        String app = AppName.folded(command.app());
        return rules.stream()
                .anyMatch(rule ->
                        AppName.folded(rule.app()).equals(app) && Objects.equals(rule.store(), command.store()));
    }

    private static boolean skips(Rules rules, String host) {
        return rules.skippedHosts().stream().anyMatch(rule -> rule.host().equalsIgnoreCase(host));
    }

    private static String neverWas(String what, RuleCommand.OfApp command) {
        return command.app() + " was not " + what + (command.store() == null ? "" : " on " + command.store()) + ".";
    }

    private static List<String> apps(List<? extends AppRule> rules) {
        return rules.stream().map(AppRule::app).toList();
    }

    /** An operator who frees an app on all stores, or on one, may not know of the rules for others. */
    private static String still(String what, RuleCommand.OfApp ended, Stream<? extends AppRule> rules) {
        String app = AppName.folded(ended.app());
        return EventText.still(
                ended.app(),
                what,
                rules.filter(rule -> AppName.folded(rule.app()).equals(app))
                        .map(rule -> rule.store() == null ? "all stores" : rule.store())
                        .distinct()
                        .toList());
    }

    /** The throttles that refuse checks of an app on the command's store, or on any; with its own, or only those for more general names. */
    private String refusals(RuleCommand.OfApp command, boolean withOwn) {
        String app = AppName.folded(command.app());
        // No store has the empty name: there the rules for all stores are in force.
        Stream<String> stores = command.store() == null
                ? Stream.concat(
                        Stream.of(""),
                        node.stores().all().stream().map(store -> store.key().name()))
                : Stream.of(command.store());
        return EventText.stillRefused(stores.map(
                        store -> after.match(app, store, command.origin().atMillis()))
                .filter(Objects::nonNull)
                .filter(rule -> rule.ratio() > 0
                        && (withOwn || !AppName.folded(rule.app()).equals(app)))
                .map(CommandEffect::named)
                .distinct()
                .toList());
    }

    private static String named(Throttle rule) {
        return rule.app() + (rule.store() == null ? "" : " on " + rule.store());
    }

    /** Another rule for the same app, or an alert, can refuse more than an operator has just allowed. */
    private String stricter(RuleCommand.ThrottleApp command, double ratio) {
        Throttle inForce = inForce(command.app(), command.store());
        return inForce == null || inForce.ratio() <= ratio ? "" : EventText.stricter(inForce);
    }

    /** An operator who stops all apps may not know of those with a throttle of their own, which go on. */
    private String milder(RuleCommand.ThrottleApp command, double ratio) {
        String app = AppName.folded(command.app());
        return EventText.milder(after.throttles().stream()
                .filter(rule -> rule.ratio() < ratio)
                .filter(rule -> rule.store() == null
                        || command.store() == null
                        || rule.store().equals(command.store()))
                .filter(rule -> AppName.governing(rule.app()).stream().skip(1).anyMatch(app::equals))
                .filter(rule -> {
                    Throttle inForce = inForce(rule.app(), rule.store() == null ? command.store() : rule.store());
                    return inForce != null && inForce.ratio() < ratio;
                })
                .map(CommandEffect::named)
                .distinct()
                .toList());
    }

    /** No store has the empty name: there the rules for all stores are in force. */
    private @Nullable Throttle inForce(String app, @Nullable String store) {
        return after.match(
                AppName.folded(app),
                store == null ? "" : store,
                command.origin().atMillis());
    }

    /** A name such as {@code slot.cdc} may be in many stores. */
    private String whereSkipped(RuleCommand.SkipHost command) {
        Rules rule = Rules.of(List.of(new SkippedHost(command.host(), Expiry.NEVER, command.origin())));
        return EventText.whereSkipped(node.stores().all().stream()
                .map(LiveStore::key)
                .filter(store -> {
                    StoreReport report = node.reports().apply(store);
                    return report != null
                            && serversOf(report).stream().anyMatch(host -> rule.isSkipped(host, store.name(), 0));
                })
                .map(StoreKey::toString)
                .sorted()
                .toList());
    }

    /** Returns the hosts of a store and their replication sources: {@code skip-host} applies to both. */
    private static List<InstanceKey> serversOf(StoreReport report) {
        return Stream.concat(
                        report.hosts().stream().flatMap(List::stream).map(HostReading::host),
                        report.replicationSources().stream())
                .toList();
    }

    private String stillSkipped(RuleCommand.RecoverHost command) {
        String host = command.host().toLowerCase(Locale.ROOT);
        return EventText.stillSkipped(after.skippedHosts().stream()
                .map(SkippedHost::host)
                .filter(name -> isSameHost(host, name.toLowerCase(Locale.ROOT)))
                .toList());
    }

    /** Whether two names can mean the same host of a store: one may lack the port, or the store. */
    private static boolean isSameHost(String one, String other) {
        String[] names = one.split(SkippedHost.STORE_SIGN, 2);
        String[] others = other.split(SkippedHost.STORE_SIGN, 2);
        boolean isSameStore = names.length == 1 || others.length == 1 || names[1].equals(others[1]);
        return isSameStore
                && (names[0].equals(others[0])
                        || names[0].startsWith(others[0] + ":")
                        || others[0].startsWith(names[0] + ":"));
    }

    /** Whether checks of this name can be answered; null stands for all stores. */
    private boolean isStore(@Nullable String store) {
        return store == null
                || node.stores().all().stream()
                        .anyMatch(live -> live.key().name().equals(store)
                                || live.state().spec().policy().fallback());
    }

    /** Rules have the names of stores without their types, so there can be several. */
    private List<String> storesNamed(@Nullable String store) {
        return node.stores().all().stream()
                .map(LiveStore::key)
                .filter(key -> key.name().equals(store))
                .map(StoreKey::toString)
                .toList();
    }

    private String ofStore(@Nullable String store) {
        List<String> names =
                node.stores().all().stream().map(live -> live.key().name()).toList();
        return with("There is no store " + store + ".", meant(String.valueOf(store), names, ""));
    }

    /** Apps may be throttled before they ask for the first time: only what looks like a slip is worth a word. */
    private @Nullable String ofApp(String app) {
        Map<String, Long> known = node.counters().recentApps().lastSeconds();
        String folded = AppName.folded(app);
        String meant = known == null || known.containsKey(folded) || folded.equals(AppName.ALL)
                ? null
                : meant(folded, known.keySet(), "");
        return meant == null ? null : with(app + " has not asked freno lately.", meant);
    }

    private @Nullable String ofHost(String host) {
        Set<String> hosts = new TreeSet<>();
        boolean isThere = false;
        for (LiveStore store : node.stores().all()) {
            StoreReport report = node.reports().apply(store.key());
            if (report != null) {
                for (InstanceKey known : serversOf(report)) {
                    for (String name : List.of(known.host(), known.toString())) {
                        String inStore =
                                name + SkippedHost.STORE_SIGN + store.key().name();
                        hosts.add(host.contains(SkippedHost.STORE_SIGN) ? inStore : name);
                        isThere |= name.equalsIgnoreCase(host) || inStore.equalsIgnoreCase(host);
                    }
                }
            }
        }
        if (isThere) {
            return null;
        }
        String meant = meant(host, hosts, "");
        return with(
                "No store has a host " + host + ", so this changes nothing now.",
                meant == null && !host.contains(SkippedHost.STORE_SIGN)
                        ? meant(InstanceKey.parse(host, InstanceKey.NO_PORT).host(), hosts, "")
                        : meant);
    }

    private static String with(String sentence, @Nullable String question) {
        return question == null ? sentence : sentence + " " + question;
    }

    /** Asks whether somebody meant one of these names: one that goes on where theirs ends, or that is nearly the same. */
    private static @Nullable String meant(String given, Collection<String> names, String which) {
        String wanted = given.toLowerCase(Locale.ROOT);
        int most = Math.min(MAX_SLIPS, wanted.length() / LETTERS_PER_SLIP);
        return names.stream()
                .filter(name -> !name.equalsIgnoreCase(wanted))
                .filter(name ->
                        continues(wanted, name) || (slips(wanted, name) <= most && !isAnotherNumber(wanted, name)))
                .min(Comparator.comparingInt(name -> slips(wanted, name)))
                .map(name -> "Did you mean " + name + which + "?")
                .orElse(null);
    }

    private static boolean continues(String wanted, String name) {
        return name.length() > wanted.length()
                && name.toLowerCase(Locale.ROOT).startsWith(wanted)
                && ".:".indexOf(name.charAt(wanted.length())) >= 0;
    }

    /** Of job1 and job2, or of two addresses, both exist as a rule. */
    private static boolean isAnotherNumber(String wanted, String name) {
        return wanted.replaceAll("[0-9]+", "0")
                .equals(name.toLowerCase(Locale.ROOT).replaceAll("[0-9]+", "0"));
    }

    private static int slips(String wanted, String name) {
        return ConfigKeys.distance(wanted, name.toLowerCase(Locale.ROOT));
    }
}
