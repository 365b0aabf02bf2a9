package dev.freno.server.sources.replication;

import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.json.JsonFields;
import dev.freno.server.json.JsonWritable;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.SharedServers;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the standbys of one PostgreSQL cluster across restarts, for a store with a list or an inventory. A store with
 * seeds has them in its known servers. Thread-safe.
 */
public final class SavedStandbys implements SharedServers {
    private final StoreKey store;
    private final String systemId;
    private final KnownClusterFile file;
    private final Supplier<Rules> rules;
    private final AtomicReference<KnownStandbys> standbys = new AtomicReference<>(KnownStandbys.NONE);

    /** The {@code forget-host} commands that have been carried out; null until the file has been read. */
    private @Nullable Set<String> appliedCommands;

    /** Whether the store has been started since the last {@link #load}, and so may have had another name meanwhile. */
    private volatile boolean isStarting = true;

    /** Whether the store has probed the primary since it was last started. */
    private volatile boolean hasMetPrimary;

    /** The result of the last probe for other nodes, whose requests must not wait for a write; null before that probe. */
    private volatile @Nullable KnownCluster published;

    /** Where the store has last probed the primary; null before the first probe. Other stores recognize the cluster by it. */
    private @Nullable InstanceKey primary;

    public SavedStandbys(KnownServersDirectory directory, StoreKey store, String systemId, Supplier<Rules> rules) {
        this.store = store;
        this.systemId = systemId;
        this.file = directory.openStandbysFile(store, systemId);
        this.rules = rules;
    }

    /**
     * Returns the standbys for a probe to update, without those that an operator has forgotten.
     *
     * @throws IOException with a message for the operator, if the file is damaged
     */
    public synchronized AtomicReference<KnownStandbys> load(long nowMillis) throws IOException {
        if (isStarting) {
            isStarting = false;
            file.adoptFormerFiles(KnownClusterFile::decode, this::adopt);
        }
        if (appliedCommands == null) {
            KnownCluster saved = file.read();
            standbys.set(saved.standbys());
            appliedCommands = new HashSet<>(saved.appliedCommands());
        }
        appliedCommands.removeIf(command -> Long.parseLong(command.substring(0, command.indexOf(' '))) <= nowMillis);
        for (SkippedHost command : rules.get().forgottenHosts()) {
            if (command.isActiveAt(nowMillis) && appliedCommands.add(KnownCluster.toAppliedCommand(command))) {
                standbys.updateAndGet(known -> known.withoutForgotten(command, store.name()));
            }
        }
        return standbys;
    }

    /**
     * Like {@link #load}, before a probe of the primary. A new store also gets the standbys that other stores have seen there.
     *
     * @param listed the store's hosts
     */
    public synchronized AtomicReference<KnownStandbys> loadForPrimary(
            InstanceKey address, Set<InstanceKey> listed, long nowMillis) throws IOException {
        primary = address;
        // Decided before the load, which can write the file.
        boolean isFirstMeeting = !hasMetPrimary && file.isNewOrOutdated(systemId);
        AtomicReference<KnownStandbys> loaded = load(nowMillis);
        hasMetPrimary = true;
        if (isFirstMeeting) {
            List<InstanceKey> hosts =
                    Stream.concat(Stream.of(address), listed.stream()).toList();
            for (KnownCluster other : file.findOtherStores(
                    systemId, Set.of(address), saved -> saved.hasPostgresPrimary(systemId, address))) {
                KnownStandbys seen =
                        other.toSeenBy(store, hosts, rules.get(), nowMillis).standbys();
                loaded.updateAndGet(known -> known.withStandbysOfOtherStore(seen));
            }
        }
        return loaded;
    }

    /** Makes the next {@link #load} look for the files of former stores, as is needed after a reload. */
    public void recordStoreStart() {
        isStarting = true;
        hasMetPrimary = false;
    }

    private boolean adopt(List<KnownCluster> adopted, @Nullable KnownCluster own) {
        appliedCommands = null;
        KnownCluster all = Stream.concat(adopted.stream(), Stream.ofNullable(own))
                .reduce(SavedStandbys::merge)
                .orElseThrow();
        return file.write(all) == null;
    }

    /** Combines the files of two former stores of this cluster, since either may be the former name of this store. */
    private static KnownCluster merge(KnownCluster newer, KnownCluster older) {
        if (!newer.standbys().systemIdAndTimeline().equals(older.standbys().systemIdAndTimeline())) {
            return newer;
        }
        Set<String> commands = new HashSet<>(newer.appliedCommands());
        commands.retainAll(older.appliedCommands());
        return toKnownCluster(commands, newer.standbys().mergeWith(older.standbys()));
    }

    /** Writes the file if the standbys have changed. A failure is logged. */
    public synchronized void save() {
        if (appliedCommands != null) {
            KnownCluster latest = toKnownCluster(appliedCommands, Objects.requireNonNull(standbys.get()));
            published = latest;
            var _ = file.write(primary == null ? latest : latest.withSeeds(List.of(primary)));
        }
    }

    private static KnownCluster toKnownCluster(Set<String> appliedCommands, KnownStandbys standbys) {
        return new KnownCluster(List.of(), List.of(), Map.of(), Map.of(), appliedCommands, standbys);
    }

    public StoreKey store() {
        return store;
    }

    @Override
    public String exportName() {
        return store + "/standbys/" + systemId;
    }

    @Override
    public @Nullable JsonWritable exportKnownServers() {
        KnownCluster latest = published;
        return latest == null ? null : json -> KnownClusterFile.writeFields(json, latest);
    }

    /**
     * Imports only from a member that is {@linkplain KnownCluster#isInStepWith in step}, and that has recognized the same listed
     * hosts and WAL archivers. Until then, the member expects those as standbys, which this node would miss forever.
     */
    @Override
    public synchronized boolean importKnownServers(JsonFields exported) throws IOException {
        KnownCluster member = KnownClusterFile.decode(exported);
        KnownStandbys own = Objects.requireNonNull(standbys.get());
        if (appliedCommands == null
                || !toKnownCluster(appliedCommands, own).isInStepWith(member)
                || !member.standbys()
                        .exclusions()
                        .keySet()
                        .containsAll(own.exclusions().keySet())
                || !standbys.compareAndSet(own, own.withNamesOf(member.standbys()))) {
            return false;
        }
        save();
        return true;
    }

    /** Waits for a running write, and ignores later ones. */
    public void stopWriting() {
        file.stopWriting();
    }
}
