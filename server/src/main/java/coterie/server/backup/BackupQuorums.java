package coterie.server.backup;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Register;
import coterie.cluster.register.RegisterState;
import coterie.features.strong.register.AcceptorSet;
import coterie.features.strong.replica.RegisterRowDecoder;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.server.backup.BackupRows.RowCopy;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.RegisterRowCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the state of each strong key from its copies in backups. The choice is confirmed if the
 * replicas that count intersect every majority, because one of them then has the last chosen state.
 * A replica counts if it is a primary, may vote, has lost no votes, and its copy is not corrupt.
 */
final class BackupQuorums {

    private final ClusterMetadata metadata;
    private final Ring ring;
    private final Map<String, Boolean> mayVote = new HashMap<>();
    private final Map<PartitionId, Replicas> partitions = new HashMap<>();

    /**
     * @param state null if no usable copy exists
     * @param defect null if the choice is confirmed, and no copy is corrupt
     */
    record Choice(@Nullable RegisterState state, @Nullable BackupDefect defect) {
        boolean isConfirmed() {
            return defect == null || defect == BackupDefect.CORRUPT_COPY;
        }
    }

    /**
     * The replicas of one partition.
     *
     * @param states for each node whose partition row is intact, its state if it has one
     * @param objections why the other primaries do not count
     */
    private record Replicas(
            Map<String, @Nullable PartitionState> states,
            Set<String> counted,
            int required,
            List<String> objections) {
        boolean areEnough() {
            return counted.size() >= required;
        }
    }

    BackupQuorums(ClusterMetadata metadata, List<BackupFile> backups) {
        this.metadata = metadata;
        this.ring = metadata.membership().ring();
        backups.forEach(
                backup -> mayVote.put(backup.manifest().node(), backup.manifest().mayVote()));
    }

    /** Adds the copies of a partition row, which precedes the rows of the partition's keys. */
    void addPartition(List<RowCopy> copies) throws IOException {
        Map<String, byte[]> rows = new HashMap<>();
        for (RowCopy copy : copies) {
            byte[] payload = readPayload(copy);
            if (payload != null) {
                rows.put(copy.node(), payload);
            }
        }
        PartitionId partition = PartitionId.of(copies.getFirst().key().getShort());
        partitions.put(partition, evaluate(partition, rows));
    }

    private Replicas replicas(PartitionId partition) {
        return partitions.computeIfAbsent(partition, _ -> evaluate(partition, Map.of()));
    }

    private Replicas evaluate(PartitionId partition, Map<String, byte[]> rows) {
        StrongKeyMetadata strong = metadata.strong();
        int replicaCount =
                strong.hasReplicaCount()
                        ? strong.replicaCount()
                        : StrongKeyMetadata.DEFAULT_REPLICA_COUNT;
        List<NodeId> primaries = ring.preferenceList(partition, replicaCount).primaries();
        Set<String> counted = new HashSet<>();
        List<String> objections = new ArrayList<>();
        for (NodeId primary : primaries) {
            Boolean isVoter = mayVote.get(primary.value());
            if (isVoter == null) {
                objections.add(primary + " has no backup");
            } else if (!isVoter) {
                objections.add(primary + " had not confirmed that its data directory is current");
            } else if (!RegisterRowDecoder.isComplete(
                    rows.get(primary.value()),
                    partition,
                    metadata.membership().epoch().value(),
                    strong.disks().get(primary))) {
                objections.add(primary + " had not fetched all strong keys");
            } else {
                counted.add(primary.value());
            }
        }
        Map<String, @Nullable PartitionState> states = new HashMap<>();
        rows.forEach((node, row) -> states.put(node, RegisterRowDecoder.partition(row)));
        int required = new AcceptorSet(List.of(primaries)).requiredCatchUpSources();
        return new Replicas(states, counted, required, objections);
    }

    /** Describes each partition that has too few replicas that count. */
    List<String> unconfirmedPartitions() {
        List<String> descriptions = new ArrayList<>();
        for (PartitionId partition : ring.partitioner().all()) {
            Replicas replicas = replicas(partition);
            if (metadata.strong().isInUse() && !replicas.areEnough()) {
                descriptions.add(
                        partition.value() + ": " + String.join(" and ", replicas.objections()));
            }
        }
        return descriptions;
    }

    boolean isPartitionConfirmed(Key key) {
        return replicas(ring.partitioner().of(key)).areEnough();
    }

    /**
     * Chooses the state with the highest ballot. A replica that counts and has no row says that the
     * key is absent. The other replicas are only a last resort, because an outdated one may hold a
     * value whose tombstone has been purged.
     */
    Choice choose(Key key, List<RowCopy> copies) throws IOException {
        Replicas replicas = replicas(ring.partitioner().of(key));
        int countedReplicas = replicas.counted().size();
        Register newest = null;
        Register newestCounted = null;
        boolean hasCorruptCopy = false;
        for (RowCopy copy : copies) {
            boolean counts = replicas.counted().contains(copy.node());
            byte[] payload = readPayload(copy);
            PartitionState partition = replicas.states().get(copy.node());
            Register register =
                    payload == null || partition == null
                            ? null
                            : RegisterRowDecoder.register(payload, partition);
            if (payload == null
                    || !replicas.states().containsKey(copy.node())
                    || isCorrupt(register)) {
                hasCorruptCopy = true;
                countedReplicas -= counts ? 1 : 0;
            } else if (register != null) {
                newest = newer(newest, register);
                newestCounted = counts ? newer(newestCounted, register) : newestCounted;
            }
        }
        if (countedReplicas >= replicas.required()) {
            return new Choice(
                    newestCounted == null ? null : newestCounted.state(),
                    hasCorruptCopy ? BackupDefect.CORRUPT_COPY : null);
        }
        return new Choice(
                newest == null ? null : newest.state(),
                newest == null && hasCorruptCopy
                        ? BackupDefect.NO_INTACT_COPY
                        : BackupDefect.TOO_FEW_REPLICAS);
    }

    private static boolean isCorrupt(@Nullable Register register) {
        return register != null && register.voteIntegrity() == Register.VoteIntegrity.CORRUPT;
    }

    private static Register newer(@Nullable Register newest, Register next) {
        return newest == null || next.ballot().isAbove(newest.ballot()) ? next : newest;
    }

    /** Returns null if the row is corrupt. */
    private static byte @Nullable [] readPayload(RowCopy copy) throws IOException {
        try {
            return RegisterRowCodec.decode(copy.readValue());
        } catch (MalformedException _) {
            return null;
        }
    }
}
