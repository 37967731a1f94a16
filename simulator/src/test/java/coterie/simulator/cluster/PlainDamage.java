package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.codec.KeyCodec;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Damages one, several or all replicas of a key, and tells {@link PlainLosses} what it hit. */
final class PlainDamage {
    private static final long FLUSH_MILLIS = 100;

    enum Kind {
        CORRUPT_RECORD,
        SALVAGE,
        MISSING_SHARD
    }

    /** What is gone before a salvage. */
    enum Extent {
        RECORD,
        ALL_RECORDS,
        DATA_FILE
    }

    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final PlainOracle oracle;
    private final SplittableRandom random;

    PlainDamage(PlainTimeline timeline, PlainOracle oracle, SplittableRandom random) {
        this.timeline = timeline;
        this.cluster = timeline.cluster;
        this.oracle = oracle;
        this.random = random;
    }

    void inject(Kind kind, Consumer<Machine> restart) {
        Key key =
                random.nextBoolean()
                        ? oracle.lastWrittenKey()
                        : PlainDraw.pick(random, oracle.keys());
        List<NodeId> replicas =
                new ArrayList<>(cluster.primariesInAnyRing(key, timeline.bucketOf(key).n()));
        Collections.shuffle(replicas, random);
        List<Machine> victims =
                replicas.stream()
                        .limit(
                                random.nextBoolean()
                                        ? replicas.size()
                                        : 1 + random.nextInt(replicas.size()))
                        .map(cluster::machine)
                        .toList();
        // The commit log would restore rows that are not flushed.
        victims.stream()
                .map(Machine::process)
                .filter(Objects::nonNull)
                .forEach(process -> process.shards().forEach(SimulatedShard::requestFlush));
        timeline.after(
                FLUSH_MILLIS,
                () -> {
                    for (Machine victim : victims) {
                        if (!cluster.isHealing()
                                && !victim.isRetired()
                                && victim.metadataLogDisk() != null) {
                            damage(kind, victim, key, this::drawExtent);
                            restart.accept(victim);
                        }
                    }
                });
    }

    private Extent drawExtent() {
        return PlainDraw.pick(random, List.of(Extent.values()));
    }

    void damage(Kind kind, Machine victim, Key key, Supplier<Extent> extent) {
        if (kind != Kind.CORRUPT_RECORD) {
            victim.crash();
        }
        int shard = victim.disks().shardOf(key);
        Map<Key, List<Siblings>> before = new TreeMap<>();
        oracle.keys().stream()
                .filter(other -> victim.disks().shardOf(other) == shard)
                .forEach(other -> before.put(other, copies(victim, other)));
        Collection<PartitionId> ranges =
                switch (kind) {
                    case CORRUPT_RECORD -> {
                        if (victim.durableRecord(key) instanceof RecordLookup.Found) {
                            victim.corruptRecord(key);
                        }
                        yield List.of();
                    }
                    case SALVAGE -> salvage(victim, key, extent.get(), before.keySet());
                    case MISSING_SHARD -> {
                        victim.loseShardDirectory(shard);
                        yield victim.disks().partitionsOf(shard);
                    }
                };
        List<Key> hit =
                before.keySet().stream()
                        .filter(other -> !before.get(other).equals(copies(victim, other)))
                        .toList();
        timeline.record(
                "%s on %s hits %s keys and the ranges %s"
                        .formatted(kind, victim.id(), hit.size(), ranges));
        oracle.losses.onRecordsLost(victim.id(), ranges, oracle.keys());
        oracle.losses.onDamage(victim.id(), hit, ranges);
        for (Key other : hit) {
            timeline.record(other, () -> "  its copy is damaged");
            if (hasNoCopy(other)) {
                oracle.losses.onLastCopyDestroyed(other, victim);
            }
        }
    }

    /**
     * Returns the partitions that have lost a record, and those that the command tells the operator
     * of, because it cannot always narrow a gap down to one.
     */
    private Set<PartitionId> salvage(Machine victim, Key key, Extent extent, Set<Key> keysOfShard) {
        int shard = victim.disks().shardOf(key);
        Predicate<Key> hasRow =
                other -> victim.durableRecord(other) != RecordLookup.Missing.MISSING;
        List<Key> stored = keysOfShard.stream().filter(hasRow).toList();
        loseRows(victim.disks().disk(shard), key, extent);
        Set<PartitionId> ranges = new TreeSet<>(victim.salvage(shard).lostRecords());
        stored.stream()
                .filter(hasRow.negate())
                .map(oracle.losses::partitionOf)
                .forEach(ranges::add);
        return ranges;
    }

    /** The disk may have had the last copy of a damaged key, and a snapshot may bring one back. */
    @Nullable Machine loseDisk(Supplier<@Nullable Machine> loss) {
        List<Key> endangered =
                oracle.keys().stream()
                        .filter(key -> oracle.losses.isHit(key) && !hasNoCopy(key))
                        .toList();
        List<SimulatedDisk> disksBefore = allDisks();
        Machine victim = loss.get();
        if (victim == null) {
            return null;
        }
        for (int shard = 0; shard < victim.shardCount(); shard++) {
            if (!disksBefore.contains(victim.disks().disk(shard))) {
                oracle.losses.onRecordsLost(
                        victim.id(), victim.disks().partitionsOf(shard), oracle.keys());
            }
        }
        oracle.keys().stream().filter(key -> !hasNoCopy(key)).forEach(oracle.losses::onCopyExists);
        endangered.stream()
                .filter(this::hasNoCopy)
                .forEach(key -> oracle.losses.onLastCopyDestroyed(key, victim));
        return victim;
    }

    private List<SimulatedDisk> allDisks() {
        return cluster.machines().stream()
                .flatMap(machine ->
                        IntStream.range(0, machine.shardCount()).mapToObj(machine.disks()::disk))
                .toList();
    }

    private boolean hasNoCopy(Key key) {
        return cluster.machines().stream().allMatch(machine -> copies(machine, key).isEmpty());
    }

    private void loseRows(SimulatedDisk disk, Key key, Extent extent) {
        switch (extent) {
            case RECORD ->
                    disk.loseRow(
                            ShardTable.RECORDS,
                            KeyCodec.recordKey(cluster.partitioner().of(key), key));
            case ALL_RECORDS -> disk.revertTable(ShardTable.RECORDS, new SimulatedDisk());
            case DATA_FILE ->
                    Stream.of(ShardTable.values())
                            .forEach(table -> disk.revertTable(table, new SimulatedDisk()));
        }
    }

    /** The machine's readable record and hints of the key. */
    private List<Siblings> copies(Machine machine, Key key) {
        return Stream.concat(
                        Stream.of(machine.durableRecord(key).siblings()),
                        cluster.nodesIncludingRetired().stream()
                                .map(target -> machine.disks().hint(target, key))
                                .filter(Objects::nonNull)
                                .map(hint -> hint.record().siblings()))
                .filter(siblings -> !siblings.hasNoWrite())
                .toList();
    }
}
