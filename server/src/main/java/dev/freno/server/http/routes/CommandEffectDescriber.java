package dev.freno.server.http.routes;

import dev.freno.core.rules.AppName;
import dev.freno.core.rules.AppRule;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.config.ConfigKeys;
import dev.freno.server.events.EventText;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.http.wire.RequestRejectedException;
import dev.freno.server.sources.LogicalSlots;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@code Done} and {@code Warning} texts in the response to a command such as {@code throttle-app}. Commands
 * may name apps, stores and hosts that do not exist yet, so the texts point out a rule that matches nothing, a removal
 * that found no rule, and other rules that still throttle the app.
 *
 * @param command the command as it was applied
 * @param before the active rules before the command
 * @param after the active rules after the command
 */
record CommandEffectDescriber(NodeComponents node, RuleCommand command, Rules before, Rules after) {
    /** A "Did you mean" suggestion may differ from the given name by one typo per this many letters. */
    private static final int LETTERS_PER_TYPO = 3;

    private static final int MAX_TYPOS = 2;

    private static final int MAX_LISTED_HOSTS = 20;

    /** Describes what the command did, and which rules still refuse the app's checks. */
    String describeEffect() {
        return describeChange() + describeRemainingPauses();
    }

    private String describeChange() {
        String summary = EventText.describe(command) + ".";
        return switch (command) {
            case RuleCommand.UnthrottleApp it
            when it.alert() == null ->
                (containsRuleFor(before.throttles(), it) ? summary : describeRuleNotFound("throttled", it))
                        + describeRemainingRules(
                                "throttled", it, after.throttles().stream().filter(rule -> rule.ratio() > 0))
                        + describeRemainingThrottles(it, false);
            case RuleCommand.UnexemptApp it ->
                (containsRuleFor(before.exemptions(), it) ? summary : describeRuleNotFound("exempt", it))
                        + describeRemainingRules("exempt", it, after.exemptions().stream());
            case RuleCommand.ExemptApp it -> summary + describeRemainingThrottles(it, true);
            case RuleCommand.RecoverHost it ->
                (containsSkippedHost(before, it.host()) ? summary : it.host() + " was not skipped.")
                        + describeRemainingSkippedHosts(it);
            case RuleCommand.SkipHost it
            when it.forgottenHost() != null ->
                summary + " freno watches it again if replication or the store's inventory still reports it.";
            case RuleCommand.SkipHost it -> summary + describeAffectedStores(it);
            case RuleCommand.ThrottleApp it
            when it.alert() == null && it.ratio() != null ->
                summary + describeStricterThrottle(it, it.ratio()) + describeMilderThrottles(it, it.ratio());
            case RuleCommand.UnpauseApps it
            when before.findPauseChangedBy(it) == null ->
                "There was no pause " + (it.store() == null ? "of all stores" : "of " + it.store() + " alone") + ".";
            case RuleCommand.PauseCommand _ -> Character.toUpperCase(summary.charAt(0)) + summary.substring(1);
            default -> summary;
        };
    }

    /** Names the pauses that still hold the apps which the operator expects to write after the command. */
    private String describeRemainingPauses() {
        return switch (command) {
            case RuleCommand.UnpauseApps _ -> EventText.describeRemainingPauses(after.pauses(), "apps");
            case RuleCommand.PauseApps(Pause pause) ->
                pause.exceptApps().stream()
                        .map(app -> describeRulesHoldingExceptedApp(app, pause.store()))
                        .collect(Collectors.joining());
            case RuleCommand.AppCommand it when it.alert() == null -> describePausesHolding(it.app(), it.store());
            default -> "";
        };
    }

    private String describeRulesHoldingExceptedApp(String app, @Nullable String store) {
        Throttle throttle = findThrottle(app, store);
        return describePausesHolding(app, store)
                + (throttle == null || throttle.ratio() == 0
                        ? ""
                        : " The rule for " + displayName(throttle) + " still throttles " + app + ".");
    }

    private String describePausesHolding(String app, @Nullable String store) {
        return EventText.describeRemainingPauses(
                after.pauses().stream()
                        .filter(pause -> store == null || pause.store() == null || store.equals(pause.store()))
                        .filter(pause -> pause.holdsApp(AppName.normalize(app)))
                        .toList(),
                app);
    }

    /** Must be called before the command is applied, because the host can leave its store before the response is built. */
    boolean retiresKnownHost() {
        return command instanceof RuleCommand.SkipHost it
                && it.forgottenHost() != null
                && forgetWarning(it.forgottenHost()) == null;
    }

    /** Returns a warning about a likely mistake in the command, such as a misspelled name, or null if there is none. */
    @Nullable String findLikelyMistake() {
        return switch (command) {
            case RuleCommand.AppCommand it when it.alert() != null -> null;
            case RuleCommand.UnthrottleApp it ->
                containsRuleFor(before.throttles(), it)
                        ? null
                        : suggestName(it.app(), appNames(before.throttles()), ", which is throttled");
            case RuleCommand.UnexemptApp it ->
                containsRuleFor(before.exemptions(), it)
                        ? null
                        : suggestName(it.app(), appNames(before.exemptions()), ", which is exempt");
            case RuleCommand.AppCommand it when !isKnownStore(it.store()) -> unknownStoreWarning(it.store());
            case RuleCommand.AppCommand it -> {
                List<String> stores = findStoresByName(it.store());
                yield stores.size() > 1
                        ? "The rule applies to each store named " + it.store() + ": " + String.join(" and ", stores)
                                + "."
                        : unknownAppWarning(it.app());
            }
            case RuleCommand.SkipHost it when it.forgottenHost() != null -> forgetWarning(it.forgottenHost());
            case RuleCommand.SkipHost it -> unknownHostWarning(it.host());
            case RuleCommand.RecoverHost it ->
                containsSkippedHost(before, it.host())
                        ? null
                        : suggestName(
                                it.host(),
                                before.skippedHosts().stream()
                                        .map(SkippedHost::host)
                                        .toList(),
                                ", which is skipped");
            case RuleCommand.PauseApps(Pause pause) ->
                pause.exceptApps().stream()
                        .map(this::unknownAppWarning)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null);
            case RuleCommand.UnpauseApps _, RuleCommand.DropExpired _ -> null;
        };
    }

    /** Rejects the pause of a mistyped store, because its operator would begin a failover while jobs still write. */
    void rejectPauseOfUnknownStore() throws RequestRejectedException {
        if (command instanceof RuleCommand.PauseApps pause && !isKnownStore(pause.store())) {
            throw RequestRejectedException.badRequest(
                    "nothing is paused. " + unknownStoreWarning(pause.store()) + " 'freno status' lists the stores");
        }
    }

    /** Returns whether a command ends a rule that is not in force, or only repeats an alert. */
    static boolean changesNothing(RuleCommand command, Rules rules) {
        Rules active = rules.withoutExpiredRules(command.origin().atMillis());
        return switch (command) {
            case RuleCommand.UnthrottleApp it when it.alert() == null -> !containsRuleFor(active.throttles(), it);
            case RuleCommand.UnexemptApp it -> !containsRuleFor(active.exemptions(), it);
            case RuleCommand.RecoverHost it -> !containsSkippedHost(active, it.host());
            case RuleCommand.UnpauseApps it -> active.findPauseChangedBy(it) == null;
            default -> rules.isRedundantAlertCommand(command);
        };
    }

    private static boolean containsRuleFor(List<? extends AppRule> rules, RuleCommand.AppCommand command) {
        String app = AppName.normalize(command.app());
        return rules.stream()
                .anyMatch(rule ->
                        AppName.normalize(rule.app()).equals(app) && Objects.equals(rule.store(), command.store()));
    }

    private static boolean containsSkippedHost(Rules rules, String host) {
        return rules.skippedHosts().stream().anyMatch(rule -> rule.host().equalsIgnoreCase(host));
    }

    private static String describeRuleNotFound(String ruleState, RuleCommand.AppCommand command) {
        return command.app() + " was not " + ruleState + (command.store() == null ? "" : " on " + command.store())
                + ".";
    }

    private static List<String> appNames(List<? extends AppRule> rules) {
        return rules.stream().map(AppRule::app).toList();
    }

    /**
     * Lists the stores on which an app is still throttled or exempt after one of its rules was removed, because the
     * operator may have overlooked those other rules.
     */
    private static String describeRemainingRules(
            String ruleState, RuleCommand.AppCommand removal, Stream<? extends AppRule> rules) {
        String app = AppName.normalize(removal.app());
        return EventText.describeStoresWhereRuleRemains(
                removal.app(),
                ruleState,
                rules.filter(rule -> AppName.normalize(rule.app()).equals(app))
                        .map(rule -> rule.store() == null ? "all stores" : rule.store())
                        .distinct()
                        .toList());
    }

    /**
     * Lists the throttles that refuse an app's checks after a command, such as a throttle of {@code all} that remains
     * after {@code unthrottle-app}. If the command names a store, only that store is considered. The app's own
     * throttles are listed only if {@code includeOwn} is set.
     */
    private String describeRemainingThrottles(RuleCommand.AppCommand command, boolean includeOwn) {
        String app = AppName.normalize(command.app());
        // To find the throttles that apply to all stores, look up the empty store name, which no real store has.
        Stream<String> stores = command.store() == null
                ? Stream.concat(
                        Stream.of(""),
                        node.stores().allStores().stream()
                                .map(store -> store.key().name()))
                : Stream.of(command.store());
        return EventText.describeRemainingThrottles(stores.map(
                        store -> after.findThrottle(app, store, command.origin().atMillis()))
                .filter(Objects::nonNull)
                .filter(rule -> rule.ratio() > 0
                        && (includeOwn || !AppName.normalize(rule.app()).equals(app)))
                .map(CommandEffectDescriber::displayName)
                .distinct()
                .toList());
    }

    private static String displayName(Throttle rule) {
        return rule.app() + (rule.store() == null ? "" : " on " + rule.store());
    }

    /**
     * Warns that a newly set throttle ratio is overridden, because another throttle or an alert refuses a larger share
     * of the app's checks.
     */
    private String describeStricterThrottle(RuleCommand.ThrottleApp command, double ratio) {
        Throttle effective = findThrottle(command.app(), command.store());
        return effective == null || effective.ratio() <= ratio ? "" : EventText.describeStricterThrottle(effective);
    }

    /**
     * Lists the apps that a new throttle does not fully affect, because they have their own throttle with a lower
     * ratio. For example, an operator who throttles {@code all} may not expect that such an app keeps writing.
     */
    private String describeMilderThrottles(RuleCommand.ThrottleApp command, double ratio) {
        String app = AppName.normalize(command.app());
        return EventText.describeLooserThrottles(after.throttles().stream()
                .filter(rule -> rule.ratio() < ratio)
                .filter(rule -> rule.store() == null
                        || command.store() == null
                        || rule.store().equals(command.store()))
                .filter(rule ->
                        AppName.selfAndAncestors(rule.app()).stream().skip(1).anyMatch(app::equals))
                .filter(rule -> {
                    Throttle effective =
                            findThrottle(rule.app(), rule.store() == null ? command.store() : rule.store());
                    return effective != null && effective.ratio() < ratio;
                })
                .map(CommandEffectDescriber::displayName)
                .distinct()
                .toList());
    }

    /**
     * Returns the throttle that applies to an app after the command, or null. If {@code store} is null, only throttles
     * that apply to all stores are considered.
     */
    private @Nullable Throttle findThrottle(String app, @Nullable String store) {
        return after.findThrottle(
                AppName.normalize(app),
                store == null ? "" : store,
                command.origin().atMillis());
    }

    /**
     * Lists the stores that a {@code skip-host} command affects, because one host name, or one replication slot such as
     * {@code slot.cdc}, can occur in many stores.
     */
    private String describeAffectedStores(RuleCommand.SkipHost command) {
        Rules rule = Rules.of(List.of(new SkippedHost(command.host(), Expiry.NEVER, command.origin())));
        return EventText.describeStoresSkippingHost(node.stores().allStores().stream()
                .map(LiveStore::key)
                .filter(store -> {
                    StoreReport report = node.reports().apply(store);
                    return report != null
                            && HostCommandAliases.serversOfStore(report).stream()
                                    .anyMatch(host -> rule.isHostSkipped(host, store.name(), 0));
                })
                .map(StoreKey::toString)
                .sorted()
                .toList());
    }

    private String describeRemainingSkippedHosts(RuleCommand.RecoverHost command) {
        String host = command.host().toLowerCase(Locale.ROOT);
        return EventText.describeRemainingSkipRules(after.skippedHosts().stream()
                .map(SkippedHost::host)
                .filter(name -> isSameHost(host, name.toLowerCase(Locale.ROOT)))
                .toList());
    }

    /**
     * Returns whether two skip-host names can refer to the same host, given that either may omit the port or the store.
     */
    private static boolean isSameHost(String one, String other) {
        String[] names = one.split(SkippedHost.STORE_SIGN, 2);
        String[] others = other.split(SkippedHost.STORE_SIGN, 2);
        boolean isSameStore = names.length == 1 || others.length == 1 || names[1].equals(others[1]);
        return isSameStore
                && (names[0].equals(others[0])
                        || names[0].startsWith(others[0] + ":")
                        || others[0].startsWith(names[0] + ":"));
    }

    /**
     * Returns whether a rule for this store name can have an effect: the name is null (all stores), a store has that
     * name, or a fallback store answers the checks for unknown names.
     */
    private boolean isKnownStore(@Nullable String store) {
        return store == null
                || node.stores().allStores().stream()
                        .anyMatch(live -> live.key().name().equals(store)
                                || live.state().spec().policy().fallback());
    }

    /**
     * Returns all stores with this name. A rule has no store type, so it can apply to both {@code mysql/main} and
     * {@code postgresql/main}.
     */
    private List<String> findStoresByName(@Nullable String store) {
        return node.stores().allStores().stream()
                .map(LiveStore::key)
                .filter(key -> key.name().equals(store))
                .map(StoreKey::toString)
                .toList();
    }

    private String unknownStoreWarning(@Nullable String store) {
        List<String> names = node.stores().allStores().stream()
                .map(live -> live.key().name())
                .toList();
        return appendSuggestion("There is no store " + store + ".", suggestName(String.valueOf(store), names, ""));
    }

    /**
     * Returns a warning if an unknown app name looks like a misspelling of a known one. Other unknown names are
     * accepted silently, because operators may throttle an app before its first check.
     */
    private @Nullable String unknownAppWarning(String app) {
        Map<String, Long> recentApps = node.counters().recentApps().lastCheckSecondsByApp();
        String folded = AppName.normalize(app);
        String suggestion = recentApps == null || recentApps.containsKey(folded) || folded.equals(AppName.ALL)
                ? null
                : suggestName(folded, recentApps.keySet(), "");
        return suggestion == null ? null : appendSuggestion(app + " has not asked freno lately.", suggestion);
    }

    /** Warns if {@code forget-host} names no host, or one that only a change of the configuration can remove. */
    private @Nullable String forgetWarning(String host) {
        SkippedHost rule = new SkippedHost(SkippedHost.toForgetCommand(host), Expiry.NEVER, command.origin());
        for (LiveStore store : node.stores().allStores()) {
            StoreReport report = node.reports().apply(store.key());
            for (InstanceKey server :
                    report == null ? List.<InstanceKey>of() : HostCommandAliases.serversOfStore(report)) {
                if (rule.forgetsHost(server, store.key().name()) && report != null && report.isSubscriber(server)) {
                    return store.key() + " has " + server + " from --subscriber or " + LogicalSlots.KEY
                            + ", so this changes"
                            + " nothing there. Remove it at that place, or leave it out with 'freno skip-host'.";
                }
                if (rule.forgetsHost(server, store.key().name())
                        && report != null
                        && !report.inventory().controls().canForgetHost(server)) {
                    return store.key() + " has " + server + " from a list of hosts or from its primary, so this changes"
                            + " nothing there. Remove it at that place, or leave it out with 'freno skip-host'.";
                }
            }
        }
        return unknownHostWarning(host);
    }

    private @Nullable String unknownHostWarning(String host) {
        Set<String> hosts = new TreeSet<>();
        boolean isKnownHost = false;
        for (LiveStore store : node.stores().allStores()) {
            StoreReport report = node.reports().apply(store.key());
            if (report != null) {
                for (InstanceKey server : HostCommandAliases.serversOfStore(report)) {
                    for (String name : List.of(server.host(), server.toString())) {
                        String inStore =
                                name + SkippedHost.STORE_SIGN + store.key().name();
                        hosts.add(host.contains(SkippedHost.STORE_SIGN) ? inStore : name);
                        isKnownHost |= name.equalsIgnoreCase(host) || inStore.equalsIgnoreCase(host);
                    }
                }
            }
        }
        if (isKnownHost) {
            return null;
        }
        String suggestion = suggestName(host, hosts, "");
        if (suggestion == null && !host.contains(SkippedHost.STORE_SIGN)) {
            suggestion =
                    suggestName(InstanceKey.parse(host, InstanceKey.NO_PORT).host(), hosts, "");
        }
        return appendSuggestion(
                appendSuggestion("No store has a host " + host + ", so this changes nothing now.", suggestion),
                listKnownHosts());
    }

    private @Nullable String listKnownHosts() {
        List<String> hosts = node.stores().allStores().stream()
                .flatMap(store -> Stream.ofNullable(node.reports().apply(store.key())))
                .flatMap(report -> HostCommandAliases.serversOfStore(report).stream())
                .distinct()
                .sorted()
                .map(InstanceKey::toString)
                .toList();
        if (hosts.size() > MAX_LISTED_HOSTS) {
            return "The stores have " + String.join(", ", hosts.subList(0, MAX_LISTED_HOSTS)) + " and "
                    + (hosts.size() - MAX_LISTED_HOSTS) + " more, which 'freno status --hosts' lists.";
        }
        return hosts.isEmpty() ? null : "The stores have " + String.join(", ", hosts) + ".";
    }

    private static String appendSuggestion(String sentence, @Nullable String question) {
        return question == null ? sentence : sentence + " " + question;
    }

    /**
     * Returns a "Did you mean" question for a mistyped name, or null if no known name is similar. A known name is
     * similar if it differs by a typo or only adds a suffix, as {@code db1.example.com} does to {@code db1}.
     */
    private static @Nullable String suggestName(String given, Collection<String> names, String suffix) {
        String wanted = given.toLowerCase(Locale.ROOT);
        int maxTypos = Math.min(MAX_TYPOS, wanted.length() / LETTERS_PER_TYPO);
        return names.stream()
                .filter(name -> !name.equalsIgnoreCase(wanted))
                .filter(name -> differsOnlyByDomainOrPort(wanted, name)
                        || (editDistance(wanted, name) <= maxTypos && !differsOnlyInDigits(wanted, name)))
                .min(Comparator.comparingInt(name -> editDistance(wanted, name)))
                .map(name -> "Did you mean " + name + suffix + "?")
                .orElse(null);
    }

    private static boolean differsOnlyByDomainOrPort(String wanted, String name) {
        return name.length() > wanted.length()
                && name.toLowerCase(Locale.ROOT).startsWith(wanted)
                && ".:".indexOf(name.charAt(wanted.length())) >= 0;
    }

    /** Returns whether two names differ only in digits, like job1 and job2. That is usually not a typo. */
    private static boolean differsOnlyInDigits(String wanted, String name) {
        return wanted.replaceAll("[0-9]+", "0")
                .equals(name.toLowerCase(Locale.ROOT).replaceAll("[0-9]+", "0"));
    }

    private static int editDistance(String wanted, String name) {
        return ConfigKeys.editDistance(wanted, name.toLowerCase(Locale.ROOT));
    }
}
