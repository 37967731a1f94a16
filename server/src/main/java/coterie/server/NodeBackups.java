package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.consensus.Snapshot;
import coterie.features.strong.replica.StrongPlacement;
import coterie.http.admin.BackupRoutes;
import coterie.http.admin.BackupSource;
import coterie.http.admin.PreparedBackup;
import coterie.http.edge.ReadinessGate;
import coterie.node.Node;
import coterie.node.status.NodeSnapshot;
import coterie.replication.rollback.PurgeWatermark;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.server.backup.BackupFile;
import coterie.server.migration.LegacyPurgeTimes;
import coterie.storage.lmdb.DirectorySnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Takes backups of a running node. The caller must request only one at a time. */
record NodeBackups(
        ClusterId bootstrapId,
        Node cluster,
        Storage storage,
        MetadataLogService metadataService,
        LegacyPurgeTimes legacyPurges,
        LastBackup lastBackup,
        ReadinessGate gate)
        implements BackupSource {

    /** Leaves a margin, so that a write that arrives as the pause begins takes less than 500 ms. */
    private static final Duration MAX_PAUSE = Duration.ofMillis(400);

    private static final String REMEDIES =
            ", choose a quieter time, or let the node reject writes instead with --prefer-backup ("
                    + BackupRoutes.PREFER_HEADER
                    + ": true)";

    @Override
    public void backUp(Target target, boolean isPreferred) throws IOException {
        try (Backup backup = new Backup("", isPreferred)) {
            backup.takeWithoutPause();
            backup.write(target);
        }
    }

    @Override
    public PreparedBackup prepare(String id, boolean isPreferred) throws IOException {
        return new Backup(id, isPreferred);
    }

    @Override
    public void recordCompletion() {
        lastBackup.recordNow();
    }

    @Override
    public long lastCompletionSeconds() {
        return lastBackup.epochSeconds();
    }

    /** One backup, from its preparation to the release of its snapshot. */
    private final class Backup implements PreparedBackup {
        private final String pauseId;
        private final long epoch = currentEpoch();
        private final String ring = ringFingerprint(cluster.metadata());
        private final NodeSnapshot status = await(cluster.repair()::snapshot);
        private final DirectorySnapshot snapshot;
        private final CompletableFuture<Snapshot> metadataLog = new CompletableFuture<>();
        private BackupFile.@Nullable Manifest manifest;
        private long rows;

        Backup(String pauseId, boolean isPreferred) throws IOException {
            this.pauseId = pauseId;
            requireSameRing();
            snapshot = storage.prepareSnapshot();
            if (!isPreferred) {
                snapshot.giveWayToWrites();
            }
        }

        void takeWithoutPause() throws IOException {
            manifest = newManifest();
            metadataLog.complete(await(metadataService::readSnapshot));
            snapshot.flush();
            requireSameRing();
        }

        @Override
        public Status status() {
            return new Status(cluster.self().value(), epoch, rows);
        }

        @Override
        public void pause() throws IOException {
            manifest = newManifest();
            if (!snapshot.pause(MAX_PAUSE)) {
                throw new IOException(whyPauseFailed());
            }
            metadataService.readSnapshot(metadataLog::complete);
        }

        private String whyPauseFailed() {
            try {
                snapshot.requireRunningShards();
            } catch (IOException e) {
                return String.valueOf(e.getMessage());
            }
            return "a shard did not finish its writes within "
                    + MAX_PAUSE.toMillis()
                    + " ms; its disk is busy, full or has failed";
        }

        @Override
        public void resume() throws IOException {
            if (!snapshot.resume()) {
                throw new IOException(
                        "the pause reached its limit of " + MAX_PAUSE.toMillis() + " ms");
            }
            // Checked only now, so that writes need not wait for it.
            var _ = await(metadataLog);
            requireSameRing();
            if (currentEpoch() != epoch) {
                throw new IOException("a new epoch began during the backup");
            }
            rows = snapshot.estimatedRows();
        }

        private void requireSameRing() throws IOException {
            Membership membership = cluster.metadata().membership();
            if (membership.pendingChange() == null
                    && membership.pendingDrops().containsKey(cluster.self())) {
                throw new IOException(
                        cluster.self()
                                + " has yet to drop the replicas that it lost in the last ring change,"
                                + " which needs their new owners; try again later, and start or remove"
                                + " any member that is down. Until then, use 'coterie export-all'");
            }
            if (ring.isEmpty() || !ring.equals(ringFingerprint(cluster.metadata()))) {
                throw new IOException(
                        "the ring is changing, so the backups of its members would be inconsistent;"
                                + " try again after the change. If a member is down, start it"
                                + " or use 'coterie cancel'. Until then, use 'coterie export-all'");
            }
        }

        /** Precedes the snapshot, so that the snapshot is at least as recent as it says. */
        private BackupFile.Manifest newManifest() {
            return new BackupFile.Manifest(
                    BackupFile.FORMAT,
                    bootstrapId.value(),
                    cluster.self().value(),
                    storage.shardCount(),
                    storage.createdByRelease(),
                    ring,
                    System.currentTimeMillis(),
                    status.verification().completeAtMillis(),
                    pauseId,
                    Math.max(0, cluster.clock().millis()),
                    StrongPlacement.canParticipate(
                            cluster.metadata(),
                            cluster.ring(),
                            cluster.isRollbackCheckDone(),
                            cluster.isRollbackCheckConfirmed()),
                    cluster.rollbackGuard().watermark().nowMillis());
        }

        @Override
        public void write(Target target) throws IOException {
            BackupFile.write(
                    Objects.requireNonNull(manifest),
                    await(metadataLog),
                    snapshot,
                    target.open(this::abortCause));
        }

        @Override
        public @Nullable String abortCause() {
            if (!gate.isOpen()) {
                return "the node is stopping";
            }
            return switch (snapshot.abort()) {
                case null -> null;
                case DISK_FULL ->
                        "the node's disk is full, and writes need the space that the backup holds."
                                + " Add disk space"
                                + REMEDIES;
                case MAP_MUST_GROW ->
                        "a shard has outgrown its memory map, which cannot grow during a backup."
                                + " The next backup can reuse that space";
                case SHARD_STOPPED -> "a shard has stopped after a disk error or corruption";
            };
        }

        @Override
        public void close() {
            snapshot.close();
        }
    }

    private long currentEpoch() {
        return cluster.metadata().membership().epoch().value();
    }

    private static <T> T await(Consumer<Consumer<T>> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        request.accept(result::complete);
        return await(result);
    }

    private static <T> T await(CompletableFuture<T> result) {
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
        ClusterMetadata metadata = cluster.metadata();
        PurgeWatermark watermark = cluster.rollbackGuard().watermark();
        long storedMillis = watermark.millis() == 0 ? 0 : watermark.toWallTime(watermark.millis());
        return new RestoreConstraints(
                Objects.toString(metadata.id(), ""),
                ringFingerprint(metadata),
                !metadata.credentials().isEmpty(),
                Math.max(
                        legacyPurges.lastPurgeMillis(),
                        Math.max(watermark.lastPurgeWallMillis(), storedMillis)),
                Math.max(legacyPurges.storedUpToMillis(), storedMillis),
                watermark.millis(),
                legacyPurges.storedUpToMillis());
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
        ring.partitioner()
                .all()
                .forEach(partition -> placement.append(ring.replicas(partition).nodes()));
        return UUID.nameUUIDFromBytes(placement.toString().getBytes(UTF_8)).toString();
    }
}
