package dev.freno.core.rules;

import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All throttles, exemptions, pauses and skipped hosts of a group of freno nodes, as one immutable value. Finding a rule
 * costs a few hash lookups regardless of the number of rules; applying a command copies one map.
 *
 * <p>Rules are stored under the names as given, so that nodes of all versions hold identical state. Lookups use
 * {@linkplain AppName#normalize normalized} names, so a rule for {@code Billing} also applies to {@code billing}.
 */
public final class Rules {
    public static final Rules NONE = of(List.of());

    /** The maximum number of throttle rules. A command that would add another is refused. */
    public static final int MAX_THROTTLES = 10_000;

    /**
     * How many of the {@link #MAX_THROTTLES} are reserved for throttles with a ratio of 1 on all stores. An operator
     * can thus still stop an app after a script has filled the list with other throttles.
     */
    public static final int RESERVED_FOR_FULL_THROTTLES = 1_000;

    /** The maximum number of exemptions. A command that would add another is refused. */
    public static final int MAX_EXEMPTIONS = 1_000;

    /** The maximum number of pauses. A command that would add another is refused. */
    public static final int MAX_PAUSES = 1_000;

    /** The maximum number of hosts that operators can exclude with {@code skip-host}. Further commands are refused. */
    public static final int MAX_SKIPPED_HOSTS = 10_000;

    private final RulesByApp<Throttle> throttles;
    private final RulesByApp<Exemption> exemptions;
    private final PausesByStore pauses;
    private final Map<String, SkippedHost> skippedHosts;

    /** The {@code skip-host} rules, keyed by lower-case host name because host names are case-insensitive. */
    private final Map<String, List<SkippedHost>> hostsByName;

    private Rules(
            RulesByApp<Throttle> throttles,
            RulesByApp<Exemption> exemptions,
            PausesByStore pauses,
            Map<String, SkippedHost> skippedHosts,
            Map<String, List<SkippedHost>> hostsByName) {
        this.throttles = throttles;
        this.exemptions = exemptions;
        this.pauses = pauses;
        this.skippedHosts = skippedHosts;
        this.hostsByName = hostsByName;
    }

    /**
     * The result of applying a command to the rules.
     *
     * @param rules the rules after the command; the same object as before if nothing changed
     * @param refusal why the command was refused; null if it was accepted
     */
    public record ApplyResult(Rules rules, @Nullable String refusal) {}

    /** Creates a rule set with exactly the given rules, for example from a snapshot. */
    public static Rules of(Collection<? extends Rule> rules) {
        List<Throttle> throttles = new ArrayList<>();
        List<Exemption> exemptions = new ArrayList<>();
        Map<String, Pause> pauses = new HashMap<>();
        Map<String, SkippedHost> hosts = new HashMap<>();
        for (Rule rule : rules) {
            switch (rule) {
                case Throttle throttle -> throttles.add(throttle);
                case Exemption exemption -> exemptions.add(exemption);
                case Pause pause -> pauses.put(pause.key(), pause);
                case SkippedHost host -> hosts.put(host.host(), host);
            }
        }
        return new Rules(
                RulesByApp.of(throttles),
                RulesByApp.of(exemptions),
                new PausesByStore(pauses),
                Map.copyOf(hosts),
                indexByLowerCaseName(hosts));
    }

    private static Map<String, List<SkippedHost>> indexByLowerCaseName(Map<String, SkippedHost> hosts) {
        return hosts.values().stream()
                .sorted(Comparator.comparing(SkippedHost::host))
                .collect(Collectors.groupingBy(host -> host.host().toLowerCase(Locale.ROOT)));
    }

    /**
     * Returns the throttle that applies to an app on a store, or null. The most specific app name with an active
     * throttle is used, and among that name's throttles the one with the highest ratio.
     *
     * @param app the app's normalized name
     */
    public @Nullable Throttle findThrottle(String app, String store, long nowMillis) {
        return findThrottle(app, store, store, nowMillis);
    }

    /**
     * Returns the throttle that applies to an app on a store, or null. Takes two store names, because a check of an
     * unconfigured store can be answered by a fallback store, and then the rules for both names apply.
     */
    public @Nullable Throttle findThrottle(String app, String store, String otherName, long nowMillis) {
        return throttles.findApplicableRule(app, store, otherName, nowMillis);
    }

    /** Returns the active exemption of an app on a store, or null. The most specific app name is used. */
    public @Nullable Exemption findExemption(String app, String store, long nowMillis) {
        return findExemption(app, store, store, nowMillis);
    }

    /**
     * Returns the active exemption of an app on a store, or null. Takes two store names, because a check of an
     * unconfigured store can be answered by a fallback store, and then the rules for both names apply.
     */
    public @Nullable Exemption findExemption(String app, String store, String otherName, long nowMillis) {
        return exemptions.findApplicableRule(app, store, otherName, nowMillis);
    }

    /** Returns the active pause that holds an app on a store, or null. The parameters are as for a throttle. */
    public @Nullable Pause findPause(String app, String store, String otherName, long nowMillis) {
        return pauses.findApplicablePause(app, store, otherName, nowMillis);
    }

    /** Returns the pause that a command would replace or end, even if it has expired; null if there is none. */
    public @Nullable Pause findPauseChangedBy(RuleCommand.PauseCommand command) {
        return pauses.byKey().get(command.key());
    }

    /**
     * Expands a command into the commands to propose, so that it also reaches rules that are stored under another
     * spelling of the name, such as {@code Billing} for {@code billing}. The command is rewritten to the stored
     * spelling, and duplicates that concurrent commands have left are removed. Call this before proposing a command,
     * not when applying it.
     *
     * <p>The command of an alert affects only rules of the same alert group. A new firing replaces earlier firings.
     * Resolving a firing also removes earlier firings, but not later ones.
     */
    public List<RuleCommand> expandToStoredNameVariants(RuleCommand command) {
        return switch (command) {
            case RuleCommand.ThrottleApp t
            when t.alert() != null ->
                // Add the new rule before removing the old ones, so that the app stays throttled throughout.
                Stream.concat(Stream.of(t), removeAlertThrottles(t, old -> old.isEarlierFiringOfSameAlert(t.alert())))
                        .toList();
            case RuleCommand.ThrottleApp t ->
                commandsForNameVariants(
                        throttles.storedAppNameVariants(
                                t.app(), t.store(), t.origin().atMillis()),
                        t::withApp,
                        name -> new RuleCommand.UnthrottleApp(name, t.store(), t.origin()));
            case RuleCommand.UnthrottleApp u
            when u.alert() != null -> {
                List<RuleCommand> removals = removeAlertThrottles(
                                u, old -> old.equals(u.alert()) || old.isEarlierFiringOfSameAlert(u.alert()))
                        .toList();
                yield removals.isEmpty() ? List.of(u) : removals;
            }
            case RuleCommand.UnthrottleApp u -> {
                Function<String, RuleCommand> removal =
                        name -> new RuleCommand.UnthrottleApp(name, u.store(), u.origin());
                // An operator who unthrottles an app wants it to write, so remove the throttles of alerts too.
                yield Stream.concat(
                                commandsForNameVariants(
                                        throttles.storedAppNameVariants(
                                                u.app(), u.store(), u.origin().atMillis()),
                                        removal,
                                        removal)
                                        .stream(),
                                removeAlertThrottles(u, alert -> true))
                        .toList();
            }
            case RuleCommand.ExemptApp e ->
                commandsForNameVariants(
                        exemptions.storedAppNameVariants(
                                e.app(), e.store(), e.origin().atMillis()),
                        name -> new RuleCommand.ExemptApp(name, e.store(), e.expiry(), e.origin()),
                        name -> new RuleCommand.UnexemptApp(name, e.store(), e.origin()));
            case RuleCommand.UnexemptApp u -> {
                Function<String, RuleCommand> removal =
                        name -> new RuleCommand.UnexemptApp(name, u.store(), u.origin());
                yield commandsForNameVariants(
                        exemptions.storedAppNameVariants(
                                u.app(), u.store(), u.origin().atMillis()),
                        removal,
                        removal);
            }
            case RuleCommand.SkipHost s ->
                commandsForNameVariants(
                        storedHostNames(s.host(), s.origin().atMillis()),
                        name -> new RuleCommand.SkipHost(name, s.expiry(), s.origin()),
                        name -> new RuleCommand.RecoverHost(name, s.origin()));
            case RuleCommand.RecoverHost r -> {
                Function<String, RuleCommand> removal = name -> new RuleCommand.RecoverHost(name, r.origin());
                yield commandsForNameVariants(
                        storedHostNames(r.host(), r.origin().atMillis()), removal, removal);
            }
            case RuleCommand.PauseCommand _, RuleCommand.DropExpired _ -> List.of(command);
        };
    }

    /**
     * Builds the unthrottle commands for an app and a store that undo the throttles set by the selected monitoring
     * alerts.
     */
    private Stream<RuleCommand> removeAlertThrottles(RuleCommand.AppCommand command, Predicate<Alert> alertFilter) {
        return throttles
                .findAlertRules(command.app(), command.store())
                .filter(rule -> rule.alert() != null && alertFilter.test(rule.alert()))
                .map(rule -> new RuleCommand.UnthrottleApp(rule.app(), rule.store(), rule.alert(), command.origin()));
    }

    /**
     * Returns whether a command from a monitoring alert changes nothing that operators need to see: the command only
     * extends an active throttle with the same reason, or removes a throttle that does not exist.
     */
    public boolean isRedundantAlertCommand(RuleCommand command) {
        return switch (command) {
            case RuleCommand.ThrottleApp t
            when t.alert() != null -> {
                Throttle current = throttles.findExactRule(t.app(), t.scope());
                yield current != null
                        && current.isActiveAt(t.origin().atMillis())
                        && Objects.equals(current.origin().reason(), t.origin().reason());
            }
            case RuleCommand.UnthrottleApp u
            when u.alert() != null ->
                applyCommand(expandToStoredNameVariants(u).getFirst()).rules().equals(this);
            default -> false;
        };
    }

    private static List<RuleCommand> commandsForNameVariants(
            List<String> names, Function<String, RuleCommand> first, Function<String, RuleCommand> others) {
        return Stream.concat(
                        Stream.of(first.apply(names.getFirst())),
                        names.stream().skip(1).map(others))
                .toList();
    }

    private List<String> storedHostNames(String host, long nowMillis) {
        List<String> names = hostsByName.getOrDefault(host.toLowerCase(Locale.ROOT), List.of()).stream()
                .filter(rule -> rule.isActiveAt(nowMillis))
                .map(SkippedHost::host)
                .toList();
        return names.isEmpty() ? List.of(host) : names;
    }

    /** Returns the number of stored rules, including expired ones. */
    public int size() {
        return throttles.size() + exemptions.size() + pauses.byKey().size() + skippedHosts.size();
    }

    /**
     * Returns whether a command would add a rule, rather than change or remove one. The command must use the stored
     * spelling of the name, as those from {@link #expandToStoredNameVariants} do.
     */
    public boolean wouldAddRule(RuleCommand command) {
        return switch (command) {
            case RuleCommand.ThrottleApp t -> throttles.findExactRule(t.app(), t.scope()) == null;
            case RuleCommand.ExemptApp e -> exemptions.findExactRule(e.app(), e.store()) == null;
            case RuleCommand.PauseApps p -> !containsRule(p.pause());
            case RuleCommand.SkipHost s -> !skippedHosts.containsKey(s.host());
            case RuleCommand.UnthrottleApp _,
                    RuleCommand.UnexemptApp _,
                    RuleCommand.UnpauseApps _,
                    RuleCommand.RecoverHost _,
                    RuleCommand.DropExpired _ -> false;
        };
    }

    /**
     * Returns whether an active {@code skip-host} rule excludes this host, by name or {@code host:port}, from all
     * stores.
     */
    public boolean isHostSkipped(InstanceKey host, long nowMillis) {
        return !skippedHosts.isEmpty()
                && (isHostSkipped(host.host(), nowMillis) || isHostSkipped(host.toString(), nowMillis));
    }

    /**
     * Returns whether an active {@code skip-host} rule excludes this host from the given store. The rule can be for all
     * stores, or for {@code host@store}.
     */
    public boolean isHostSkipped(InstanceKey host, String store, long nowMillis) {
        return isHostSkipped(host, nowMillis)
                || (!skippedHosts.isEmpty()
                        && (isHostSkipped(host.host() + SkippedHost.STORE_SIGN + store, nowMillis)
                                || isHostSkipped(host + SkippedHost.STORE_SIGN + store, nowMillis)));
    }

    /** Returns whether any skip-host rule is stored, even an expired one. */
    public boolean hasSkippedHosts() {
        return !skippedHosts.isEmpty();
    }

    /**
     * Returns whether both rule sets have the same {@code skip-host} rules. Takes constant time if only throttles have
     * changed, because both sets then share one map of hosts.
     */
    public boolean hasSameSkippedHosts(Rules other) {
        return skippedHosts.equals(other.skippedHosts);
    }

    private boolean isHostSkipped(String name, long nowMillis) {
        return hostsByName.getOrDefault(name.toLowerCase(Locale.ROOT), List.of()).stream()
                .anyMatch(host -> host.isActiveAt(nowMillis));
    }

    /** Returns all throttles, including expired ones, ordered by {@link Throttle#key()}. */
    public List<Throttle> throttles() {
        return throttles.sortedRules();
    }

    /** Returns all exemptions, including expired ones, ordered by {@link Exemption#key()}. */
    public List<Exemption> exemptions() {
        return exemptions.sortedRules();
    }

    /** Returns all pauses, including expired ones: first the pause of all stores, then by store. */
    public List<Pause> pauses() {
        return pauses.sortedPauses();
    }

    /** Returns all skip-host rules, including expired ones, ordered by host name. */
    public List<SkippedHost> skippedHosts() {
        return hostRules().stream().filter(rule -> !rule.isForgetCommand()).toList();
    }

    /** Returns the rules that carry {@code forget-host} commands, including expired ones. */
    public List<SkippedHost> forgottenHosts() {
        return hostRules().stream().filter(SkippedHost::isForgetCommand).toList();
    }

    /** Returns the rules of both {@code skip-host} and {@code forget-host}, ordered by name. */
    public List<SkippedHost> hostRules() {
        return skippedHosts.values().stream()
                .sorted(Comparator.comparing(SkippedHost::host))
                .toList();
    }

    /** Returns all rules: first the throttles, then the exemptions, the pauses and the skipped hosts. */
    public List<Rule> allRules() {
        return Stream.<List<? extends Rule>>of(throttles(), exemptions(), pauses(), hostRules())
                .<Rule>flatMap(List::stream)
                .toList();
    }

    private Stream<Rule> streamRules() {
        return Stream.concat(
                Stream.concat(throttles.streamRules(), exemptions.streamRules()),
                Stream.concat(pauses.byKey().values().stream(), skippedHosts.values().stream()));
    }

    /** Returns whether a rule of the same kind is stored for the same app, store and alert, or for the same host. */
    public boolean containsRule(Rule rule) {
        return switch (rule) {
            case Throttle throttle -> throttles.findExactRule(throttle.app(), throttle.scope()) != null;
            case Exemption exemption -> exemptions.findExactRule(exemption.app(), exemption.store()) != null;
            case Pause pause -> pauses.byKey().containsKey(pause.key());
            case SkippedHost host -> skippedHosts.containsKey(host.host());
        };
    }

    /** Returns the rules that had expired at the given time and are missing from the later rule set. */
    public List<Rule> findRulesRemovedByExpiry(Rules later, long nowMillis) {
        return streamRules()
                .filter(rule -> !rule.isActiveAt(nowMillis) && !later.containsRule(rule))
                .filter(rule -> !(rule instanceof SkippedHost host && host.isForgetCommand()))
                .sorted(Comparator.comparing(Rule::key))
                .toList();
    }

    /** Returns the earliest expiry of any stored rule, or {@link Expiry#NEVER} if no rule expires. */
    public Expiry earliestExpiry() {
        return streamRules().map(Rule::expiry).min(Expiry::compareTo).orElse(Expiry.NEVER);
    }

    /** Applies a command. The result depends only on these rules and the command, so it is the same on every node. */
    public ApplyResult applyCommand(RuleCommand command) {
        return applyCommand(command, RESERVED_FOR_FULL_THROTTLES);
    }

    /**
     * Applies a command with the limits of the freno version that wrote it, so that replaying a log never refuses a
     * command that was accepted originally.
     *
     * @param reservedForFullThrottles that version's value of {@link #RESERVED_FOR_FULL_THROTTLES}
     */
    public ApplyResult applyCommand(RuleCommand command, int reservedForFullThrottles) {
        return switch (command) {
            case RuleCommand.ThrottleApp throttle -> applyThrottle(throttle, reservedForFullThrottles);
            case RuleCommand.UnthrottleApp unthrottle ->
                acceptedResult(withThrottles(throttles.withoutRule(unthrottle.app(), unthrottle.scope())));
            case RuleCommand.ExemptApp exempt ->
                withRule(new Exemption(exempt.app(), exempt.store(), exempt.expiry(), exempt.origin()));
            case RuleCommand.UnexemptApp end ->
                acceptedResult(withExemptions(exemptions.withoutRule(end.app(), end.store())));
            case RuleCommand.PauseApps(Pause pause) -> withPause(pause);
            case RuleCommand.UnpauseApps end -> acceptedResult(withPauses(pauses.withoutPause(end.key())));
            case RuleCommand.SkipHost skip -> withRule(new SkippedHost(skip.host(), skip.expiry(), skip.origin()));
            case RuleCommand.RecoverHost recover -> acceptedResult(applyRecoverHost(recover));
            case RuleCommand.DropExpired drop -> acceptedResult(withoutExpiredRules(drop.atMillis()));
        };
    }

    /** Adds a rule, replacing any rule of the same kind for the same app, store and alert, or for the same host. */
    public ApplyResult withRule(Rule rule) {
        return switch (rule) {
            case Throttle throttle -> withThrottle(throttle, RESERVED_FOR_FULL_THROTTLES);
            case Exemption exemption -> withExemption(exemption);
            case Pause pause -> withPause(pause);
            case SkippedHost host -> withSkippedHost(host);
        };
    }

    private static ApplyResult acceptedResult(Rules rules) {
        return new ApplyResult(rules, null);
    }

    private ApplyResult applyThrottle(RuleCommand.ThrottleApp command, int reservedForFullThrottles) {
        Throttle old = throttles.findExactRule(command.app(), command.scope());
        Throttle inForce = old != null && old.isActiveAt(command.origin().atMillis()) ? old : null;
        Throttle throttle = new Throttle(
                command.app(),
                command.store(),
                command.alert(),
                valueOrDefault(command.ratio(), inForce == null ? 1.0 : inForce.ratio()),
                valueOrDefault(command.expiry(), inForce == null ? command.defaultExpiry() : inForce.expiry()),
                command.origin());
        return withThrottle(throttle, reservedForFullThrottles);
    }

    private ApplyResult withThrottle(Throttle throttle, int reservedForFullThrottles) {
        String refusal = containsRule(throttle) ? null : checkThrottleLimit(throttle, reservedForFullThrottles);
        return refusal == null
                ? acceptedResult(withThrottles(throttles.withRule(throttle)))
                : new ApplyResult(this, refusal);
    }

    private @Nullable String checkThrottleLimit(Throttle added, int reservedForFullThrottles) {
        int count = throttles.size();
        if (count >= MAX_THROTTLES) {
            return "there are already " + MAX_THROTTLES + " throttle rules";
        }
        return added.blocksAppOnAllStores() || count < MAX_THROTTLES - reservedForFullThrottles
                ? null
                : "there are already " + count + " throttle rules: the last " + reservedForFullThrottles
                        + " places are reserved for throttles that stop an app completely, on all stores"
                        + " and with a ratio of 1";
    }

    private static <T> T valueOrDefault(@Nullable T given, T otherwise) {
        return given == null ? otherwise : given;
    }

    @SuppressWarnings("ReferenceEquality") // An unchanged rule set is returned as the same object.
    private Rules withThrottles(RulesByApp<Throttle> changed) {
        return changed == throttles ? this : new Rules(changed, exemptions, pauses, skippedHosts, hostsByName);
    }

    private ApplyResult withExemption(Exemption exemption) {
        return !containsRule(exemption) && exemptions.size() >= MAX_EXEMPTIONS
                ? new ApplyResult(this, "there are already " + MAX_EXEMPTIONS + " exemptions")
                : acceptedResult(withExemptions(exemptions.withRule(exemption)));
    }

    @SuppressWarnings("ReferenceEquality")
    private Rules withExemptions(RulesByApp<Exemption> changed) {
        return changed == exemptions ? this : new Rules(throttles, changed, pauses, skippedHosts, hostsByName);
    }

    private ApplyResult withPause(Pause pause) {
        return !containsRule(pause) && pauses.byKey().size() >= MAX_PAUSES
                ? new ApplyResult(this, "there are already " + MAX_PAUSES + " pauses")
                : acceptedResult(withPauses(pauses.withPause(pause)));
    }

    private Rules withPauses(PausesByStore changed) {
        return changed.equals(pauses) ? this : new Rules(throttles, exemptions, changed, skippedHosts, hostsByName);
    }

    private ApplyResult withSkippedHost(SkippedHost host) {
        if (!containsRule(host) && skippedHosts.size() >= MAX_SKIPPED_HOSTS) {
            return new ApplyResult(this, "there are already " + MAX_SKIPPED_HOSTS + " skipped hosts");
        }
        Map<String, SkippedHost> changed = new HashMap<>(skippedHosts);
        changed.put(host.host(), host);
        return acceptedResult(withSkippedHosts(changed));
    }

    private Rules applyRecoverHost(RuleCommand.RecoverHost command) {
        if (!skippedHosts.containsKey(command.host())) {
            return this;
        }
        Map<String, SkippedHost> changed = new HashMap<>(skippedHosts);
        changed.remove(command.host());
        return withSkippedHosts(changed);
    }

    private Rules withSkippedHosts(Map<String, SkippedHost> hosts) {
        return new Rules(throttles, exemptions, pauses, hosts, indexByLowerCaseName(hosts));
    }

    /** Returns these rules without the rules that have expired at the given time. */
    public Rules withoutExpiredRules(long atMillis) {
        if (earliestExpiry().isActiveAt(atMillis)) {
            return this;
        }
        return of(allRules().stream().filter(rule -> rule.isActiveAt(atMillis)).toList());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Rules rules
                && throttles.equals(rules.throttles)
                && exemptions.equals(rules.exemptions)
                && pauses.equals(rules.pauses)
                && skippedHosts.equals(rules.skippedHosts);
    }

    @Override
    public int hashCode() {
        return Objects.hash(throttles, exemptions, pauses, skippedHosts);
    }

    @Override
    public String toString() {
        return "Rules[throttles=" + throttles + ", exemptions=" + exemptions + ", pauses=" + pauses()
                + ", skippedHosts=" + skippedHosts() + "]";
    }
}
