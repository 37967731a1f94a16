package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.consensus.Snapshot;
import coterie.http.admin.BackupSource;
import coterie.http.admin.RepairStatus;
import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.strong.StrongPlacement;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.storage.StoredRecord;
import coterie.storage.lmdb.DirectorySnapshot;
import java.io.IOException;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Takes backups of a running node. The caller must request only one at a time. */
record NodeBackups(
        ClusterId bootstrapId,
        Node cluster,
        Storage storage,
        MetadataLogService metadataService,
        RepairStatus repair,
        PurgeWatermark purgeWatermark,
        ReadinessGate gate)
        implements BackupSource {

    @Override
    public void backUp(Target target) throws IOException {
        // Collect the manifest's values first, so that the snapshot is at least as recent as the
        // manifest says.
        long nowMillis = System.currentTimeMillis();
        long clusterMillis = Math.max(0, cluster.clock().millis());
        boolean mayVote =
                StrongPlacement.canParticipate(
                        cluster.metadata(),
                        cluster.ring(),
                        cluster.isRollbackCheckDone(),
                        cluster.isRollbackCheckConfirmed());
        RepairStatus.RepairState repairSummary = await(repair::collectRepairState);
        String ring = ringFingerprint(cluster.metadata());
        Snapshot metadataSnapshot = await(metadataService::readSnapshot);
        try (DirectorySnapshot snapshot = storage.snapshot()) {
            if (ring.isEmpty() || !ring.equals(ringFingerprint(cluster.metadata()))) {
                throw new IOException(
                        "the ring is changing, so the backups of its members would be inconsistent;"
                                + " try again after the change");
            }
            long verifiedMillis =
                    repairSummary.neverVerified() > 0 ? 0 : repairSummary.oldestVerifiedAtMillis();
            BackupFile.Manifest manifest =
                    new BackupFile.Manifest(
                            BackupFile.FORMAT,
                            bootstrapId.value(),
                            cluster.self().value(),
                            snapshot.shardCount(),
                            storage.createdByRelease(),
                            ring,
                            nowMillis,
                            verifiedMillis,
                            "",
                            clusterMillis,
                            mayVote);
            BackupFile.write(
                    manifest,
                    metadataSnapshot,
                    snapshot,
                    target.open(() -> !gate.isOpen() || snapshot.isBlockingShard()));
        }
    }

    private static <T> T await(Consumer<Consumer<T>> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        request.accept(result::complete);
        return result.orTimeout(LifecycleSteps.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    }

    @Override
    public Buckets buckets() throws IOException {
        SortedSet<String> strong = storage.buckets(true);
        strong.removeIf(bucket -> !Key.isClientBucket(bucket));
        return new Buckets(
                storage.buckets(false),
                strong,
                new TreeSet<>(cluster.metadata().buckets().keySet()));
    }

    @Override
    public RestoreConstraints restoreConstraints() {
        return purgeWatermark.horizon(cluster.metadata(), ringFingerprint(cluster.metadata()));
    }

    /**
     * Returns a hash of the replica placement, or an empty string during a ring change. The epoch
     * is unsuitable, because it also advances when a disk is replaced.
     */
    private String ringFingerprint(ClusterMetadata metadata) {
        if (metadata.membership().pendingChange() != null
                || metadata.membership().pendingDrops().containsKey(cluster.self())) {
            return "";
        }
        Ring ring = metadata.membership().ring();
        StringBuilder placement = new StringBuilder().append(bootstrapId);
        int replicaCount = Math.min(ring.nonStandbyCount(), StoredRecord.MAX_REPLICA_COUNT);
        ring.partitioner()
                .all()
                .forEach(partition ->
                        placement.append(ring.preferenceList(partition, replicaCount).primaries()));
        return UUID.nameUUIDFromBytes(placement.toString().getBytes(UTF_8)).toString();
    }
}
