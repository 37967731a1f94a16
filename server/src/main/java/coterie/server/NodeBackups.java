package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.consensus.Snapshot;
import coterie.http.admin.BackupSource;
import coterie.http.admin.RepairStatus;
import coterie.http.edge.ReadinessGate;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterMetadata;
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
        ClusterId founded,
        ClusterView cluster,
        Storage storage,
        MetadataLogService metadataLog,
        RepairStatus repair,
        PurgeWatermark mark,
        ReadinessGate gate)
        implements BackupSource {

    @Override
    public void backUp(Target target) throws IOException {
        // All that the manifest claims is looked up before the image, which can only hold more.
        long nowMillis = System.currentTimeMillis();
        RepairStatus.Comparisons compared = await(repair::comparisons);
        String ring = ringOf(cluster.agreed());
        Snapshot agreed = await(metadataLog::present);
        try (DirectorySnapshot image = storage.image()) {
            if (ring.isEmpty() || !ring.equals(ringOf(cluster.agreed()))) {
                throw new IOException(
                        "the ring is changing, so the backups of its members would be inconsistent;"
                                + " try again after the change");
            }
            long verifiedMillis =
                    compared.neverVerified() > 0 ? 0 : compared.oldestVerifiedAtMillis();
            BackupFile.Manifest manifest =
                    new BackupFile.Manifest(
                            BackupFile.FORMAT,
                            founded.value(),
                            cluster.self().value(),
                            image.shards(),
                            storage.madeBy(),
                            ring,
                            nowMillis,
                            verifiedMillis);
            BackupFile.write(
                    manifest,
                    agreed,
                    image,
                    target.open(() -> !gate.isOpen() || image.isInTheWay()));
        }
    }

    private static <T> T await(Consumer<Consumer<T>> request) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        request.accept(answer::complete);
        return answer.orTimeout(LifecycleSteps.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    }

    @Override
    public Buckets buckets() throws IOException {
        SortedSet<String> strong = storage.buckets(true);
        strong.removeIf(bucket -> !Key.isBucket(bucket));
        return new Buckets(
                storage.buckets(false), strong, new TreeSet<>(cluster.agreed().buckets().keySet()));
    }

    @Override
    public Horizon horizon() {
        return mark.horizon(cluster.agreed(), ringOf(cluster.agreed()));
    }

    /** The epoch would not do: it goes on whenever a disk is replaced, too. */
    private String ringOf(ClusterMetadata agreed) {
        if (agreed.membership().undertaking() != null
                || agreed.membership().dropping().containsKey(cluster.self())) {
            return "";
        }
        Ring ring = agreed.membership().ring();
        StringBuilder all = new StringBuilder().append(founded);
        int copies = Math.min(ring.claimingMembers(), StoredRecord.MAX_COPIES);
        ring.partitioner()
                .all()
                .forEach(partition ->
                        all.append(ring.preferenceList(partition, copies).primaries()));
        return UUID.nameUUIDFromBytes(all.toString().getBytes(UTF_8)).toString();
    }
}
