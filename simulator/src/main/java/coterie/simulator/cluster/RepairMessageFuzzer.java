package coterie.simulator.cluster;

import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.ExpectedVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Replaces a node's anti-entropy messages with invalid ones: requests for things that do not exist,
 * and impossible replies. The receiver can recognise all of them as invalid. Replicas cannot detect
 * a peer that lies plausibly, so that is not simulated.
 */
final class RepairMessageFuzzer {

    private static final PartitionId NO_SUCH_PARTITION = new PartitionId(4_000);
    private static final Epoch WRONG_EPOCH = new Epoch(99);

    private static final int BITS_PER_LEVEL = 4;
    private static final ExpectedVersion ARBITRARY_VERSION =
            new ExpectedVersion(Key.of("b0", new byte[] {1}), VersionDigest.NONE);

    private final SplittableRandom random;

    RepairMessageFuzzer(SplittableRandom random) {
        this.random = random;
    }

    /**
     * Returns an invalid replacement for an anti-entropy message, and any other message unchanged.
     */
    Message fuzz(Message message) {
        return switch (message) {
            case RepairRequest.TreeNode node -> invalidRequest(node);
            case RepairRequest.LeafVersions leaves -> invalidRequest(leaves);
            case RepairRequest.RehashLeaves leaves ->
                    new RepairRequest.RehashLeaves(
                            leaves.id(), leaves.epoch(), NO_SUCH_PARTITION, leaves.leaves());
            case RepairReply.TreeDigests digests -> invalidReply(digests);
            case RepairReply.Versions versions -> invalidReply(versions);
            case RepairReply.Records page -> invalidReply(page);
            case RepairReply.Collected reply -> new RepairReply.Rehashed(reply.id(), reply.epoch());
            case PeerRequest<?> _, PeerReply _, NodeMessage _ -> message;
        };
    }

    private RepairRequest<?> invalidRequest(RepairRequest.TreeNode node) {
        int kind = random.nextInt(4);
        int nodesAtLevel = 1 << (BITS_PER_LEVEL * node.level());
        return new RepairRequest.TreeNode(
                node.id(),
                kind == 0 ? WRONG_EPOCH : node.epoch(),
                kind == 1 ? NO_SUCH_PARTITION : node.partition(),
                kind == 2
                        ? node.minReplicaCount() % StoredRecord.MAX_REPLICA_COUNT + 1
                        : node.minReplicaCount(),
                node.level(),
                kind == 3 ? nodesAtLevel : node.index());
    }

    private RepairRequest<?> invalidRequest(RepairRequest.LeafVersions leaves) {
        boolean useWrongEpoch = random.nextBoolean();
        return new RepairRequest.LeafVersions(
                leaves.id(),
                useWrongEpoch ? WRONG_EPOCH : leaves.epoch(),
                useWrongEpoch ? leaves.partition() : NO_SUCH_PARTITION,
                leaves.minReplicaCount(),
                leaves.leaves(),
                leaves.after(),
                leaves.pageSize());
    }

    private RepairReply invalidReply(RepairReply.TreeDigests digests) {
        return switch (random.nextInt(3)) {
            case 0 ->
                    new RepairReply.TreeDigests(
                            digests.id(), digests.epoch(), true, digests.digest(), List.of());
            case 1 ->
                    new RepairReply.TreeDigests(
                            digests.id(),
                            digests.epoch(),
                            true,
                            digests.digest().plus(new VersionDigest(1, 1)),
                            digests.children());
            default -> new RepairReply.Rehashed(digests.id(), digests.epoch());
        };
    }

    /** Duplicates the records, which violates their sort order. */
    private static RepairReply invalidReply(RepairReply.Records page) {
        List<RepairReply.RecordCopy> duplicated = new ArrayList<>(page.records());
        duplicated.addAll(page.records());
        return new RepairReply.Records(page.id(), page.epoch(), duplicated, page.resumeAfter());
    }

    private RepairReply invalidReply(RepairReply.Versions versions) {
        List<ExpectedVersion> invalidVersions = new ArrayList<>(versions.versions());
        switch (random.nextInt(3)) {
            case 0 -> invalidVersions.addAll(versions.versions());
            // Added twice, so that the order is violated even if the key happens to sort last.
            case 1 -> invalidVersions.addAll(List.of(ARBITRARY_VERSION, ARBITRARY_VERSION));
            default -> {
                return new RepairReply.Rehashed(versions.id(), versions.epoch());
            }
        }
        return new RepairReply.Versions(
                versions.id(), versions.epoch(), invalidVersions, versions.resumeAfter());
    }
}
