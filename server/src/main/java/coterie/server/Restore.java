package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.config.FileProblem;
import coterie.consensus.Snapshot;
import coterie.http.admin.BackupSource;
import coterie.replication.membership.BootstrapSnapshot;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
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
     * Far above any epoch to which the cluster may have come, so that all its promises are void.
     */
    private static final long EPOCHS_SKIPPED = 1_000_000;

    private static final int VOTERS = 3;
    private static final long NEARLY_FULL_BYTES = 16 << 20;
    private static final String INSTEAD =
            "; start the node with an empty data directory and --join, or restore with"
                    + " --whole-cluster";

    private static final Comparator<BackupFile> BY_AGREEMENT =
            Comparator.comparing((BackupFile one) -> one.agreed().membership().epoch())
                    .thenComparing(one -> one.metadataLog().slot());

    private Restore() {}

    /**
     * For a node that comes back into its running cluster.
     *
     * @param others what each other member says now
     */
    public static void alone(
            BackupFile backup, Map<String, BackupSource.Horizon> others, Path directory)
            throws IOException {
        BackupFile.Manifest manifest = backup.manifest();
        for (Map.Entry<String, BackupSource.Horizon> other : others.entrySet()) {
            BackupSource.Horizon horizon = other.getValue();
            if (!backup.mayBeOf(horizon.cluster()) || !horizon.ring().equals(manifest.ring())) {
                throw new IOException(
                        "the backup belongs to another cluster, or the ring has changed since"
                                + INSTEAD);
            }
            if (horizon.hasTokens() && backup.agreed().credentials().isEmpty()) {
                throw new IOException(
                        "the backup predates the first access token, so its node could run without"
                                + " authentication"
                                + INSTEAD);
            }
            if (mayBringBack(manifest, horizon)) {
                throw new IOException(
                        "the backup of "
                                + Instant.ofEpochMilli(manifest.takenAtMillis())
                                + " may lack tombstones that "
                                + other.getKey()
                                + " had purged by "
                                + Instant.ofEpochMilli(horizon.collectedAtMillis())
                                + ", so deleted values would reappear"
                                + INSTEAD);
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
     * The node took part in each collection before its backup, and held each tombstone stored
     * before it was last verified.
     */
    static boolean mayBringBack(BackupFile.Manifest backup, BackupSource.Horizon horizon) {
        return horizon.collectedAtMillis() >= backup.takenAtMillis()
                && horizon.collectedUpToMillis() >= backup.verifiedAtMillis();
    }

    /**
     * For one node of a cluster that begins again from these backups. Its log and its id follow
     * from them alone, so all nodes that are given the same find together, and none mixes with a
     * node that was not restored.
     *
     * @param node that starts without data if none of the backups is its own
     * @return the new cluster's id
     */
    public static ClusterId withAll(List<BackupFile> backups, NodeId node, Path directory)
            throws IOException {
        BackupFile newest = newest(backups);
        SortedMap<String, BackupFile> byNode = new TreeMap<>();
        backups.forEach(backup -> byNode.put(backup.manifest().node(), backup));
        ClusterMetadata was = newest.agreed();
        if (!was.membership().states().containsKey(node)) {
            throw new IOException(
                    node + " is not one of the members " + was.membership().states().keySet());
        }
        String all =
                byNode.values().stream()
                        .map(BackupFile::manifest)
                        .map(one -> one.ring() + one.node() + " " + one.takenAtMillis())
                        .collect(Collectors.joining());
        ClusterId id =
                new ClusterId(
                        HexFormat.of()
                                .toHexDigits(
                                        UUID.nameUUIDFromBytes(all.getBytes(UTF_8))
                                                .getMostSignificantBits()));
        Epoch epoch = new Epoch(was.membership().epoch().value() + EPOCHS_SKIPPED);
        ClusterMetadata fromScratch =
                new ClusterMetadata(
                                was.membership(),
                                was.addresses(),
                                was.buckets(),
                                id,
                                was.strong(),
                                was.credentials(),
                                was.lease(),
                                was.version())
                        .apply(new Command.NewGeneration(epoch))
                        .state();
        write(
                byNode.getOrDefault(node.value(), newest),
                id,
                node,
                BootstrapSnapshot.snapshot(fromScratch, VOTERS),
                false,
                directory);
        return id;
    }

    /**
     * The backup with the newest cluster metadata. Fails unless all are of one cluster and ring.
     */
    static BackupFile newest(List<BackupFile> backups) throws IOException {
        SortedMap<String, BackupFile> byNode = new TreeMap<>();
        for (BackupFile backup : backups) {
            BackupFile twice = byNode.put(backup.manifest().node(), backup);
            if (twice != null) {
                throw new IOException(
                        twice.path() + " and " + backup.path() + " are backups of the same node");
            }
            for (BackupFile other : backups) {
                ClusterId id = other.agreed().id();
                if ((id != null && !backup.mayBeOf(id.value()))
                        || !backup.manifest().ring().equals(other.manifest().ring())) {
                    throw new IOException(
                            backup.path()
                                    + " and "
                                    + other.path()
                                    + " are backups of different clusters or rings");
                }
            }
        }
        return Collections.max(byNode.values(), BY_AGREEMENT);
    }

    /** What an operator has to know who restores a whole cluster from these. */
    public static List<String> warnings(List<BackupFile> backups) {
        List<String> warnings = new ArrayList<>();
        ClusterMetadata agreed = Collections.max(backups, BY_AGREEMENT).agreed();
        Set<NodeId> lacking = new TreeSet<>(agreed.membership().states().keySet());
        backups.forEach(backup -> lacking.remove(new NodeId(backup.manifest().node())));
        if (!lacking.isEmpty()) {
            warnings.add(
                    "there is no backup of "
                            + lacking
                            + "; restore them with the same command, and they start without data");
        }
        LongSummaryStatistics taken =
                backups.stream()
                        .mapToLong(backup -> backup.manifest().takenAtMillis())
                        .summaryStatistics();
        warnings.add(
                "the backups are from "
                        + Instant.ofEpochMilli(taken.getMin())
                        + " to "
                        + Instant.ofEpochMilli(taken.getMax())
                        + "; writes and deletes in that period may or may not be included");
        if (agreed.strong().areInUse()) {
            warnings.add(
                    "transactions in that period may be included partially, and locks will reissue"
                            + " later fencing tokens");
        }
        if (!agreed.credentials().isEmpty()) {
            warnings.add(
                    "these access tokens are valid, including any that were revoked since: "
                            + agreed.credentials().keySet());
        }
        return warnings;
    }

    private static void write(
            BackupFile backup,
            ClusterId founded,
            NodeId node,
            Snapshot metadataLog,
            boolean isAlone,
            Path directory)
            throws IOException {
        BackupFile.Manifest manifest = backup.manifest();
        boolean isOwn = manifest.node().equals(node.value());
        if (isOwn) {
            backup.check();
        }
        try (RestoreTarget _ = RestoreTarget.begin(directory);
                LockedDirectory claimed = LockedDirectory.claim(directory)) {
            for (int next = 0; isOwn && next < manifest.shards(); next++) {
                int shard = next;
                backup.readShard(
                        shard,
                        rows -> {
                            try {
                                claimed.restore(shard, rows, isAlone);
                            } catch (IOException e) {
                                throw cannotWrite(directory, e);
                            }
                        });
            }
            claimed.metadataLog()
                    .write(MetadataLogFile.encode(BackupFile.withoutVotes(metadataLog)));
            claimed.label(founded, node, manifest.shards(), manifest.release());
        }
    }

    /** A full disk can also show as a partial write or as missing native code. */
    private static IOException cannotWrite(Path directory, IOException e) {
        String reason = FileProblem.reason(e);
        if (directory.toFile().getUsableSpace() < NEARLY_FULL_BYTES) {
            reason = "the disk is full";
        }
        return new IOException("cannot write to " + directory + ": " + reason, e);
    }
}
