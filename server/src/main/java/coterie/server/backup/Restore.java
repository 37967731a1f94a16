package coterie.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MemberDirectories;
import coterie.cluster.migration.StoredMetadata;
import coterie.config.FileProblem;
import coterie.consensus.Snapshot;
import coterie.features.strong.lock.FencingFloor;
import coterie.http.admin.BackupSource;
import coterie.replication.rollback.PurgeClock;
import coterie.replication.rollback.PurgeHistory;
import coterie.replication.rollback.PurgeHistory.Acceptance;
import coterie.replication.rollback.RunHistory;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.server.directory.MetadataLogFile;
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
import org.jspecify.annotations.Nullable;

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
            ". Keep the backup, because it may hold the last copy of a key. Either start the node with"
                    + " an empty data directory and --join, and recover such keys with 'coterie"
                    + " export-all --from-backups --allow-missing', or restore all nodes with"
                    + " --whole-cluster";

    private static final Comparator<BackupFile> BY_METADATA_VERSION =
            Comparator.comparing((BackupFile backup) -> backup.metadata().membership().epoch())
                    .thenComparing(backup -> backup.metadataLog().slot());

    private Restore() {}

    /**
     * Restores a node that will rejoin its running cluster, and returns warnings for the operator.
     *
     * @param members the current ring and purge times of other members
     * @param acceptsOldCopy whether to restore it even if deleted keys can return
     */
    public static List<String> singleNode(
            BackupFile backup,
            Map<String, BackupSource.RestoreConstraints> members,
            boolean acceptsOldCopy,
            Path directory)
            throws IOException {
        BackupFile.Manifest manifest = backup.manifest();
        String purge = null;
        boolean isUnchecked = false;
        for (Map.Entry<String, BackupSource.RestoreConstraints> member : members.entrySet()) {
            requireSameCluster(backup, member.getKey(), member.getValue());
            if (purge == null) {
                purge = laterPurge(manifest, member.getKey(), member.getValue());
            }
            isUnchecked |= member.getValue().guessedMillis() >= manifest.takenAtMillis();
        }
        if (purge != null && !acceptsOldCopy) {
            throw new IOException(purge + ". --accept-old-copy accepts that" + ALTERNATIVES_ADVICE);
        }
        // The start checks again, because the cluster may purge more until then.
        RunHistory history = RunHistory.NONE.withCurrentAt(manifest.purgeTimeMillis());
        if (purge != null) {
            Acceptance acceptance = new Acceptance(history.copyId(), System.currentTimeMillis());
            history = history.withPurges(new PurgeHistory(PurgeClock.NONE, 0, false, acceptance));
        }
        write(
                backup,
                new ClusterId(manifest.founded()),
                new NodeId(manifest.node()),
                backup.metadataLog(),
                history,
                directory);
        if (purge != null) {
            return List.of(purge);
        }
        return isUnchecked
                ? List.of(
                        "a release before 0.9.0 did not record whether it has purged tombstones that"
                                + " the backup lacks. If it has, those deleted keys return when the"
                                + " node starts")
                : List.of();
    }

    private static void requireSameCluster(
            BackupFile backup, String member, BackupSource.RestoreConstraints state)
            throws IOException {
        if (!backup.mayBelongTo(state.cluster())) {
            throw new IOException("the backup belongs to another cluster than " + member);
        }
        if (state.ring().isEmpty()) {
            throw new IOException(
                    "the ring has changed, and %s has not finished that change; see 'coterie status'"
                                    .formatted(member)
                            + ALTERNATIVES_ADVICE);
        }
        if (!state.ring().equals(backup.manifest().ring())) {
            throw new IOException("the ring has changed since the backup" + ALTERNATIVES_ADVICE);
        }
        if (state.hasTokens() && backup.metadata().credentials().isEmpty()) {
            throw new IOException(
                    "the backup predates the first access token, so its node could run without"
                            + " authentication"
                            + ALTERNATIVES_ADVICE);
        }
    }

    /** Describes a purge of tombstones that the backup may lack, or returns null. */
    static @Nullable String laterPurge(
            BackupFile.Manifest backup, String member, BackupSource.RestoreConstraints state) {
        if (state.watermarkMillis() < backup.purgeTimeMillis()) {
            return null;
        }
        return ("the backup of %s may lack tombstones that %s knows to be purged, from as late as %s,"
                        + " so deleted values would reappear")
                .formatted(
                        Instant.ofEpochMilli(backup.takenAtMillis()),
                        member,
                        Instant.ofEpochMilli(state.collectedUpToMillis()));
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
        ClusterMetadata oldMetadata = StoredMetadata.atRestore(newest.metadata());
        if (!oldMetadata.membership().states().containsKey(node)) {
            throw new IOException(
                    node
                            + " is not one of the members "
                            + oldMetadata.membership().states().keySet());
        }
        // An earlier release keeps an older version, so its nodes would begin with another state.
        String versionSuffix =
                newest.metadata().needsMigration() ? oldMetadata.version().label() : "";
        String fingerprint =
                byNode.values().stream()
                        .map(BackupFile::manifest)
                        .map(manifest ->
                                manifest.ring() + manifest.node() + " " + manifest.takenAtMillis())
                        .collect(Collectors.joining("", "", versionSuffix));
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
                                oldMetadata.version(),
                                oldMetadata.isSloppyByDefault())
                        .apply(new Command.NewGeneration(epoch))
                        .state();
        for (BackupFile backup : byNode.values()) {
            newMetadata = newMetadata.coveringDataOf(backup.metadata());
        }
        long floor =
                FencingFloor.after(
                        oldMetadata.strong().fencingFloor(), newest.manifest().takenAtMillis());
        newMetadata = newMetadata.apply(new Command.RaiseFencingFloor(floor)).state();
        write(
                byNode.getOrDefault(node.value(), newest),
                id,
                node,
                BootstrapSnapshot.snapshot(newMetadata, VOTER_COUNT),
                null,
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
                                    + " are backups of different clusters or rings. Export each by"
                                    + " itself with 'coterie export-all --from-backups'"
                                    + " and --allow-missing");
                }
            }
        }
        return Collections.max(byNode.values(), BY_METADATA_VERSION);
    }

    /** Fails if the members without a backup may have been the only ones with some writes. */
    public static void requireAllWrites(List<BackupFile> backups) throws IOException {
        ClusterMetadata metadata = newestBackup(backups).metadata();
        Set<NodeId> missing = BackupCoverage.membersWithoutBackup(metadata, backups);
        List<String> buckets = new BackupCoverage(metadata, missing).incompleteBuckets();
        if (!buckets.isEmpty()) {
            throw new IOException(
                    ("there is no backup of %s, so buckets may lack acknowledged writes (%s)."
                                    + " Give those backups too, or accept the loss with --allow-missing")
                            .formatted(missing, String.join("; ", buckets)));
        }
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

    /**
     * @param history null if the whole cluster is restored
     */
    private static void write(
            BackupFile backup,
            ClusterId bootstrapId,
            NodeId node,
            Snapshot metadataLog,
            @Nullable RunHistory history,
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
                                locked.restoreShard(shard, rows, history != null);
                            } catch (IOException e) {
                                throw cannotWrite(directory, e);
                            }
                        });
            }
            locked.metadataLogFile()
                    .write(MetadataLogFile.encode(BackupFile.withoutVotes(metadataLog)));
            if (history != null) {
                locked.runHistoryFile().write(history.encode());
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
