package coterie.server;

import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.membership.JoinResponse;
import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.paxos.PaxosLog;
import coterie.cluster.transport.PeerAuthenticator;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.replication.rollback.RunHistory;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.ring.Ring;
import coterie.server.directory.MetadataLogFile;
import coterie.server.directory.RefusedDirectory;
import coterie.server.directory.RunHistoryFile;
import coterie.server.directory.StartException;
import coterie.storage.binary.MalformedException;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at start-up whether a node resumes from its data directory, bootstraps a cluster or joins
 * one, and holds the resulting initial state.
 *
 * @param metadataLog the node's state of the metadata log, already saved in the data directory
 * @param isFirstStart whether the node has not run with this metadata log before
 * @param isBootstrapping whether the node bootstraps a cluster now, or began to earlier and has not
 *     yet connected to the other initial members
 * @param isNew whether the node is an initial member whose cluster, as far as it knows, has not
 *     formed
 */
record Bootstrap(
        ClusterId clusterId,
        MetadataLogFile.Content metadataLog,
        Partitioner partitioner,
        boolean isFirstStart,
        boolean isBootstrapping,
        boolean isNew) {

    /*
     * The metadata log is written before the directory is labelled with the node's id. A node that
     * crashes in between finds an unlabelled directory, and repeats the bootstrap or the join
     * request.
     */

    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);

    /** Blocks, possibly for minutes, if the node has to join a cluster. */
    static Bootstrap of(
            NodeIdentity identity,
            Settings settings,
            LockedDirectory directory,
            PeerAuthenticator authenticator)
            throws StartException {
        RefusedDirectory.rejectIfMarked(directory);
        MetadataLogFile.Content storedLog = MetadataLogFile.read(directory.metadataLogFile());
        ClusterId clusterId = directory.cluster();
        NodeIdentity.Join join = identity.join();
        boolean isBootstrapping = !identity.initialMembers().isEmpty();
        if (clusterId != null && storedLog != null) {
            return resume(identity, clusterId, storedLog, directory);
        }
        if (join != null && isBootstrapping) {
            throw new StartException(
                    "--cluster and --join cannot be combined: --cluster bootstraps a cluster, and"
                            + " --join joins a running one");
        }
        if (join != null) {
            return joinCluster(identity, join, directory, authenticator);
        }
        Path file = directory.metadataLogFile().path();
        boolean isCorrupt = clusterId != null && Files.exists(file);
        // A single member has no peer from which to fetch its bucket properties and access tokens.
        if (isBootstrapping && !(isCorrupt && identity.initialMembers().size() == 1)) {
            return createCluster(identity, settings, directory);
        }
        throw new StartException(
                clusterId == null
                        ? "data directory "
                                + identity.dataDirectory()
                                + " is empty: check that its disk is mounted. Give --join to join"
                                + " a running cluster, or create a new one with"
                                + " 'coterie bootstrap --cluster'"
                        : "data directory "
                                + identity.dataDirectory()
                                + " has lost its cluster metadata: "
                                + file
                                + (isCorrupt ? " is corrupt" : " is missing")
                                + ". To fetch it, give --join with the address of another member."
                                + " If there is none, this was the only copy: restore a backup,"
                                + " or start with --cluster and without the file, which loses"
                                + " bucket properties and access tokens");
    }

    /**
     * Resumes with the stored identity. A {@code --cluster} list that differs from the current
     * members only causes a warning, unless it names no current or former peer: then it describes
     * another cluster.
     */
    private static Bootstrap resume(
            NodeIdentity identity,
            ClusterId clusterId,
            MetadataLogFile.Content storedLog,
            LockedDirectory directory)
            throws StartException {
        Partitioner partitioner = partitioner(storedLog.state());
        RunHistory runHistory = RunHistoryFile.read(directory.runHistoryFile());
        boolean isBootstrapping = hasNeverConnectedToPeers(storedLog, runHistory);
        if (identity.join() != null) {
            LOG.info(
                    "--join is ignored: data directory {} already belongs to the cluster {}",
                    identity.dataDirectory(),
                    clusterId);
        }
        ClusterMetadata metadata =
                StoredLogSummary.of(identity.id(), storedLog.state(), new SecureRandom()).state();
        boolean isNew =
                metadata != null
                        && directory.mayTakeOver()
                        && storedLog.initialMembers().containsKey(identity.id())
                        && StoredMetadata.mayBeForming(metadata);
        Bootstrap resumed =
                new Bootstrap(clusterId, storedLog, partitioner, false, isBootstrapping, isNew);
        if (metadata == null) {
            return resumed;
        }
        requireConsistentDirectory(identity, directory, metadata.membership());
        requireSameRegion(identity, metadata.membership().member(identity.id()));
        Set<NodeId> listedMembers = identity.initialMembers().keySet();
        if (listedMembers.isEmpty() && hasNotFormed(directory, metadata)) {
            boolean isFirstStart = hasNeverRun(directory);
            return new Bootstrap(
                    clusterId,
                    storedLog,
                    partitioner,
                    isFirstStart,
                    isFirstStart || isBootstrapping,
                    true);
        }
        Set<NodeId> members = metadata.membership().states().keySet();
        Set<NodeId> currentAndFormerPeers = new TreeSet<>(members);
        currentAndFormerPeers.addAll(metadata.membership().formerMembers());
        currentAndFormerPeers.remove(identity.id());
        if (listedMembers.isEmpty() || listedMembers.equals(members)) {
            return resumed;
        }
        // A restored directory has no list of initial members,
        // and this node may have been the only one.
        Set<NodeId> initialMembers =
                storedLog.initialMembers().isEmpty()
                        ? Set.of(identity.id())
                        : storedLog.initialMembers().keySet();
        if (!listedMembers.equals(initialMembers)
                && Collections.disjoint(currentAndFormerPeers, listedMembers)) {
            requireSameCluster(identity, clusterId, partitioner, members);
        }
        LOG.warn(
                "--cluster is used only to locate members: {}",
                describeDifference(listedMembers, members));
        return resumed;
    }

    private static void requireSameCluster(
            NodeIdentity identity,
            ClusterId clusterId,
            Partitioner partitioner,
            Set<NodeId> members)
            throws StartException {
        Set<NodeId> listedMembers = identity.initialMembers().keySet();
        if (!ClusterId.of(listedMembers, partitioner.partitions()).equals(clusterId)) {
            throw new StartException(
                    ("data directory %s belongs to the cluster %s, whose members are %s, but --cluster"
                                    + " names %s. Correct --data, or remove --cluster to resume with this directory")
                            .formatted(
                                    identity.dataDirectory(), clusterId, members, listedMembers));
        }
    }

    /** {@link InitialMember} raises the directory's format ahead of the cluster's version. */
    private static boolean hasNotFormed(LockedDirectory directory, ClusterMetadata metadata) {
        return directory.hasLatestFormat() && !metadata.supports(ClusterVersion.LATEST);
    }

    private static boolean hasNeverRun(LockedDirectory directory) throws StartException {
        return !directory.missingShards().isEmpty()
                && RunHistoryFile.read(directory.runHistoryFile()).localRuns().isEmpty();
    }

    /**
     * Whether the node was restarted before any other initial member contacted it. False without a
     * run history, because the directory may belong to an established member that ran an older
     * version.
     */
    private static boolean hasNeverConnectedToPeers(
            MetadataLogFile.Content storedLog, RunHistory runHistory) {
        return storedLog.initialMembers().size() > 1
                && !runHistory.localRuns().isEmpty()
                && runHistory.peerRuns().isEmpty();
    }

    private static void requireSameRegion(NodeIdentity identity, @Nullable Member member)
            throws StartException {
        if (member != null
                && identity.region() != null
                && !identity.region().equals(member.region())) {
            throw new StartException(
                    "--region is %s, but %s is a member of the region %s, and cannot move"
                            .formatted(identity.region(), identity.id(), member.region()));
        }
    }

    private static String describeDifference(Set<NodeId> listedMembers, Set<NodeId> members) {
        Set<NodeId> missing = new TreeSet<>(members);
        missing.removeAll(listedMembers);
        Set<NodeId> unknown = new TreeSet<>(listedMembers);
        unknown.removeAll(members);
        List<String> parts = new ArrayList<>();
        if (!missing.isEmpty()) {
            parts.add("it lacks the members " + missing);
        }
        if (!unknown.isEmpty()) {
            parts.add("it names " + unknown + ", which are not current members");
        }
        return String.join("; ", parts);
    }

    /**
     * A cluster's only member has no peer that could detect lost state, so it checks whether its
     * own files contradict each other. This cannot detect an old copy of the entire directory.
     */
    private static void requireConsistentDirectory(
            NodeIdentity identity, LockedDirectory directory, Membership membership)
            throws StartException {
        if (!membership.states().keySet().equals(Set.of(identity.id()))) {
            return;
        }
        RunHistory runHistory = RunHistoryFile.read(directory.runHistoryFile());
        Set<NodeId> others = new TreeSet<>(runHistory.peerRuns().keySet());
        others.removeAll(membership.formerMembers());
        if (!others.isEmpty()) {
            throw inconsistentDirectory(
                    identity,
                    "its cluster metadata predates the join of "
                            + others
                            + ". Restore a copy of the whole directory, or delete its file"
                            + " coterie.agreement and give --join with the address of another"
                            + " member");
        }
        List<String> missingShards = directory.missingShards();
        if (!runHistory.localRuns().isEmpty() && !missingShards.isEmpty()) {
            throw inconsistentDirectory(
                    identity,
                    "the node has run before, but shards are missing: "
                            + String.join(", ", missingShards)
                            + ". Check that their disks are mounted. Keep this directory, which is the only"
                            + " copy of the other shards, even if you restore a backup."
                            + " To continue with the remaining"
                            + " data, delete its file coterie.lives, after which the lost keys read as"
                            + " absent");
        }
    }

    private static StartException inconsistentDirectory(NodeIdentity identity, String detail) {
        return new StartException(
                "data directory " + identity.dataDirectory() + " is inconsistent: " + detail);
    }

    static Bootstrap createCluster(
            NodeIdentity identity, Settings settings, LockedDirectory directory)
            throws StartException {
        if (identity.region() != null && !identity.region().equals(Member.HOME_REGION)) {
            throw new StartException(
                    "--region is %s, but initial members belong to the region %s; other regions use --join"
                            .formatted(identity.region(), Member.HOME_REGION));
        }
        ClusterId clusterId =
                ClusterId.of(identity.initialMembers().keySet(), settings.partitions());
        List<Member> members = identity.initialMembers().keySet().stream().map(Member::of).toList();
        Map<NodeId, MemberAddress> addresses = new TreeMap<>();
        identity.initialMembers()
                .forEach((id, peer) -> addresses.put(id, new MemberAddress(peer, null)));
        ClusterMetadata initial =
                ClusterMetadata.initial(Ring.initial(members, settings.partitions()), addresses);
        requireConsistentDirectory(identity, directory, initial.membership());
        Snapshot log =
                BootstrapSnapshot.snapshot(StoredMetadata.atBootstrap(initial), settings.voters());
        return saveInitialState(directory, clusterId, identity.initialMembers(), log);
    }

    private static Bootstrap joinCluster(
            NodeIdentity identity,
            NodeIdentity.Join join,
            LockedDirectory directory,
            PeerAuthenticator authenticator)
            throws StartException {
        NodeId node = directory.node();
        if (node != null && !node.equals(identity.id())) {
            throw new StartException(
                    "data directory " + identity.dataDirectory() + " belongs to the node " + node);
        }
        JoinResponse.Joined joined;
        try {
            joined = JoinClient.join(identity, join, directory, authenticator);
        } catch (StartException.Refused replaced) {
            try {
                directory.removalFile().write(RefusedDirectory.replacedMarker());
            } catch (IOException e) {
                replaced.addSuppressed(e);
            }
            throw replaced;
        }
        return saveInitialState(directory, joined.cluster(), new TreeMap<>(), joined.logSnapshot());
    }

    private static Bootstrap saveInitialState(
            LockedDirectory directory,
            ClusterId clusterId,
            SortedMap<NodeId, HostPort> initialMembers,
            Snapshot log)
            throws StartException {
        LogState state = PaxosLog.initialState(log, new SecureRandom());
        MetadataLogFile.Content content = new MetadataLogFile.Content(initialMembers, state);
        Partitioner partitioner = partitioner(state);
        MetadataLogFile.initialize(directory.metadataLogFile(), content);
        boolean isInitialMember = !initialMembers.isEmpty();
        return new Bootstrap(
                clusterId, content, partitioner, true, isInitialMember, isInitialMember);
    }

    private static Partitioner partitioner(LogState state) throws StartException {
        return decodeMetadata(state).membership().ring().partitioner();
    }

    private static ClusterMetadata decodeMetadata(LogState state) throws StartException {
        try {
            return StoredMetadata.decode(state.snapshot().state().toArray());
        } catch (MalformedException e) {
            throw new StartException(
                    "this version cannot read the cluster metadata: " + e.getMessage(), e);
        }
    }
}
