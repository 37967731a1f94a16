package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.RecordLookup;
import coterie.storage.ShardTable;
import coterie.storage.codec.KeyCodec;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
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
                            damage(kind, victim, key);
                            restart.accept(victim);
                        }
                    }
                });
    }

    private void damage(Kind kind, Machine victim, Key key) {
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
                    case SALVAGE -> {
                        loseRows(victim.disks().disk(shard), key);
                        yield victim.salvage(shard).lostRecords();
                    }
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
        oracle.losses.onDamage(victim.id(), hit, ranges);
        for (Key other : hit) {
            timeline.record(other, () -> "  its copy is damaged");
            if (hasNoCopy(other)) {
                oracle.losses.onLastCopyDestroyed(other, victim);
            }
        }
    }

    /** The disk may have had the last copy of a damaged key, and a snapshot may bring one back. */
    @Nullable Machine loseDisk(Supplier<@Nullable Machine> loss) {
        List<Key> endangered =
                oracle.keys().stream()
                        .filter(key -> oracle.losses.isHit(key) && !hasNoCopy(key))
                        .toList();
        Machine victim = loss.get();
        if (victim == null) {
            return null;
        }
        oracle.keys().stream().filter(key -> !hasNoCopy(key)).forEach(oracle.losses::onReplaced);
        endangered.stream()
                .filter(this::hasNoCopy)
                .forEach(key -> oracle.losses.onLastCopyDestroyed(key, victim));
        return victim;
    }

    private boolean hasNoCopy(Key key) {
        return cluster.machines().stream().allMatch(machine -> copies(machine, key).isEmpty());
    }

    /** Loses the key's record, all records or the whole data file. */
    private void loseRows(SimulatedDisk disk, Key key) {
        switch (random.nextInt(3)) {
            case 0 ->
                    disk.loseRow(
                            ShardTable.RECORDS,
                            KeyCodec.recordKey(cluster.partitioner().of(key), key));
            case 1 -> disk.revertTable(ShardTable.RECORDS, new SimulatedDisk());
            default ->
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
