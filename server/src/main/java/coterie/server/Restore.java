package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.config.FileProblem;
import coterie.consensus.Snapshot;
import coterie.http.admin.BackupSource;
import coterie.replication.membership.BootstrapSnapshot;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MemberDirectories;
import coterie.replication.rollback.RunHistory;
import coterie.replication.strong.lock.FencingFloor;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.lmdb.LockedDirectory;
import coterie.storage.lmdb.RestoreTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Creates a data directory from a backup. Every failure is an {@link IOException} whose message
 * tells the operator what to do.
 */
public final class Restore {

    /**
     * Moves the epoch past any that the old cluster can have reached, so that all its Paxos
     * promises are obsolete.
     */
    private static final long EPOCHS_SKIPPED = 1_000_000;

    private static final int VOTER_COUNT = 3;
    private static final long NEARLY_FULL_BYTES = 16 << 20;
    private static final String ALTERNATIVES_ADVICE =
            "; start the node with an empty data directory and --join, or restore with"
                    + " --whole-cluster";

    private static final Comparator<BackupFile> BY_METADATA_VERSION =
            Comparator.comparing((BackupFile backup) -> backup.metadata().membership().epoch())
                    .thenComparing(backup -> backup.metadataLog().slot());

    private Restore() {}

    /**
     * Restores a node that will rejoin its running cluster.
     *
     * @param peerPurgeStates the current ring and purge times of each other member
     */
    public static void singleNode(
            BackupFile backup,
            Map<String, BackupSource.RestoreConstraints> peerPurgeStates,
            Path directory)
            throws IOException {
        BackupFile.Manifest manifest = backup.manifest();
        for (Map.Entry<String, BackupSource.RestoreConstraints> peer : peerPurgeStates.entrySet()) {
            BackupSource.RestoreConstraints purgeState = peer.getValue();
            if (!backup.mayBelongTo(purgeState.cluster())
                    || !purgeState.ring().equals(manifest.ring())) {
                throw new IOException(
                        "the backup belongs to another cluster, or the ring has changed since"
                                + ALTERNATIVES_ADVICE);
            }
            if (purgeState.hasTokens() && backup.metadata().credentials().isEmpty()) {
                throw new IOException(
                        "the backup predates the first access token, so its node could run without"
                                + " authentication"
                                + ALTERNATIVES_ADVICE);
            }
            if (mayResurrectDeletes(manifest, purgeState)) {
                throw new IOException(
                        "the backup of "
                                + Instant.ofEpochMilli(manifest.takenAtMillis())
                                + " may lack tombstones that "
                                + peer.getKey()
                                + " had purged by "
                                + Instant.ofEpochMilli(purgeState.collectedAtMillis())
                                + ", so deleted values would reappear"
                                + ALTERNATIVES_ADVICE);
            }
        }
        write(
                backup,
                new ClusterId(manifest.founded()),
                new NodeId(manifest.node()),
                backup.metadataLog(),
                true,
                directory);
    }

    /**
     * Earlier purges are already reflected in the backup. A later purge is safe only if its
     * tombstones predate the node's last complete anti-entropy repair, so that the backup contains
     * them.
     */
    static boolean mayResurrectDeletes(
            BackupFile.Manifest backup, BackupSource.RestoreConstraints purgeState) {
        return purgeState.collectedAtMillis() >= backup.takenAtMillis()
                && purgeState.collectedUpToMillis() >= backup.verifiedAtMillis();
    }

    /**
     * Restores one node of a cluster that restarts from these backups. The new metadata log and
     * cluster id depend only on the backups, so nodes restored from the same set form one cluster
     * and reject all other nodes.
     *
     * @param node starts without data if there is no backup of it
     * @return the new cluster's id
     */
    public static ClusterId wholeCluster(List<BackupFile> backups, NodeId node, Path directory)
            throws IOException {
        BackupFile newest = newestBackup(backups);
        SortedMap<String, BackupFile> byNode = new TreeMap<>();
        backups.forEach(backup -> byNode.put(backup.manifest().node(), backup));
        ClusterMetadata oldMetadata = newest.metadata();
        if (!oldMetadata.membership().states().containsKey(node)) {
            throw new IOException(
                    node
                            + " is not one of the members "
                            + oldMetadata.membership().states().keySet());
        }
        String fingerprint =
                byNode.values().stream()
                        .map(BackupFile::manifest)
                        .map(manifest ->
                                manifest.ring() + manifest.node() + " " + manifest.takenAtMillis())
                        .collect(Collectors.joining());
        ClusterId id =
                new ClusterId(
                        HexFormat.of()
                                .toHexDigits(
                                        UUID.nameUUIDFromBytes(fingerprint.getBytes(UTF_8))
                                                .getMostSignificantBits()));
        Epoch epoch = new Epoch(oldMetadata.membership().epoch().value() + EPOCHS_SKIPPED);
        ClusterMetadata newMetadata =
                new ClusterMetadata(
                                oldMetadata.membership(),
                                oldMetadata.addresses(),
                                oldMetadata.buckets(),
                                id,
                                oldMetadata.strong(),
                                oldMetadata.credentials(),
                                oldMetadata.lease(),
                                MemberDirectories.NONE,
                                oldMetadata.losses().withoutDamage(),
                                oldMetadata.version())
                        .apply(new Command.NewGeneration(epoch))
                        .state();
        for (BackupFile backup : byNode.values()) {
            newMetadata = newMetadata.coveringDataOf(backup.metadata());
        }
        if (newMetadata.supports(ClusterVersion.V0_5)) {
            long floor =
                    FencingFloor.after(
                            oldMetadata.strong().fencingFloor(), newest.manifest().takenAtMillis());
            newMetadata = newMetadata.apply(new Command.RaiseFencingFloor(floor)).state();
        }
        write(
                byNode.getOrDefault(node.value(), newest),
                id,
                node,
                BootstrapSnapshot.snapshot(newMetadata, VOTER_COUNT),
                false,
                directory);
        return id;
    }

    /**
     * Returns the backup with the newest cluster metadata. Fails unless all backups come from the
     * same cluster and ring.
     */
    static BackupFile newestBackup(List<BackupFile> backups) throws IOException {
        SortedMap<String, BackupFile> byNode = new TreeMap<>();
        for (BackupFile backup : backups) {
            BackupFile duplicate = byNode.put(backup.manifest().node(), backup);
            if (duplicate != null) {
                throw new IOException(
                        duplicate.path()
                                + " and "
                                + backup.path()
                                + " are backups of the same node");
            }
            for (BackupFile other : backups) {
                ClusterId id = other.metadata().id();
                if ((id != null && !backup.mayBelongTo(id.value()))
                        || !backup.manifest().ring().equals(other.manifest().ring())) {
                    throw new IOException(
                            backup.path()
                                    + " and "
                                    + other.path()
                                    + " are backups of different clusters or rings");
                }
            }
        }
        return Collections.max(byNode.values(), BY_METADATA_VERSION);
    }

    /** Returns the warnings for an operator who restores a whole cluster from these backups. */
    public static List<String> warnings(List<BackupFile> backups) {
        List<String> warnings = new ArrayList<>();
        ClusterMetadata metadata = Collections.max(backups, BY_METADATA_VERSION).metadata();
        Set<NodeId> missing = new TreeSet<>(metadata.membership().states().keySet());
        backups.forEach(backup -> missing.remove(new NodeId(backup.manifest().node())));
        if (!missing.isEmpty()) {
            warnings.add(
                    "there is no backup of "
                            + missing
                            + "; restore them with the same command, and they start without data");
        }
        LongSummaryStatistics backupTimes =
                backups.stream()
                        .mapToLong(backup -> backup.manifest().takenAtMillis())
                        .summaryStatistics();
        boolean isConsistent = isOneSnapshot(backups);
        warnings.add(
                isConsistent
                        ? "the backups are one consistent snapshot from "
                                + Instant.ofEpochMilli(backupTimes.getMax())
                                + "; later writes and deletes are not included"
                        : "the backups are from "
                                + Instant.ofEpochMilli(backupTimes.getMin())
                                + " to "
                                + Instant.ofEpochMilli(backupTimes.getMax())
                                + "; writes and deletes in that period may or may not be included");
        if (metadata.strong().isInUse() && !isConsistent) {
            warnings.add("transactions in that period may be included partially");
        }
        if (metadata.strong().isInUse() && !metadata.supports(ClusterVersion.V0_5)) {
            warnings.add("locks will reissue later fencing tokens");
        }
        if (!metadata.credentials().isEmpty()) {
            warnings.add(
                    "these access tokens are valid, including any that were revoked since: "
                            + metadata.credentials().keySet());
        }
        return warnings;
    }

    /** Whether all backups were taken in the same cluster-wide pause. */
    private static boolean isOneSnapshot(List<BackupFile> backups) {
        String pause = backups.getFirst().manifest().pause();
        return !pause.isEmpty()
                && backups.stream().allMatch(backup -> backup.manifest().pause().equals(pause));
    }

    private static void write(
            BackupFile backup,
            ClusterId bootstrapId,
            NodeId node,
            Snapshot metadataLog,
            boolean isSingleNode,
            Path directory)
            throws IOException {
        BackupFile.Manifest manifest = backup.manifest();
        boolean isOwnBackup = manifest.node().equals(node.value());
        if (isOwnBackup) {
            backup.check();
        }
        try (RestoreTarget _ = RestoreTarget.begin(directory);
                LockedDirectory locked = LockedDirectory.acquire(directory)) {
            for (int next = 0; isOwnBackup && next < manifest.shards(); next++) {
                int shard = next;
                backup.readShard(
                        shard,
                        rows -> {
                            try {
                                locked.restoreShard(shard, rows, isSingleNode);
                            } catch (IOException e) {
                                throw cannotWrite(directory, e);
                            }
                        });
            }
            locked.metadataLogFile()
                    .write(MetadataLogFile.encode(BackupFile.withoutVotes(metadataLog)));
            if (isSingleNode) {
                // The cluster may purge again before the node starts.
                locked.runHistoryFile()
                        .write(RunHistory.NONE.withCurrentAt(manifest.takenAtMillis()).encode());
            }
            locked.writeLabel(bootstrapId, node, manifest.shards(), manifest.release());
        }
    }

    /**
     * Checks the free space, because a full disk can also show up as a partial write or a missing
     * native library.
     */
    private static IOException cannotWrite(Path directory, IOException e) {
        String reason = FileProblem.reason(e);
        if (directory.toFile().getUsableSpace() < NEARLY_FULL_BYTES) {
            reason = "the disk is full";
        }
        return new IOException("cannot write to " + directory + ": " + reason, e);
    }
}
