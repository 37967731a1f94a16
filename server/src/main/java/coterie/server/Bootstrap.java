package coterie.server;

import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.replication.membership.BootstrapSnapshot;
import coterie.replication.membership.JoinResponse;
import coterie.replication.membership.StoredLogSummary;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.membership.paxos.PaxosLog;
import coterie.replication.strong.rollback.RunHistory;
import coterie.replication.transport.PeerAuthenticator;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.ring.Ring;
import coterie.storage.binary.MalformedException;
import coterie.storage.lmdb.LockedDirectory;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at start-up whether a node resumes from its data directory, bootstraps a cluster or joins
 * one, and holds the resulting initial state.
 *
 * @param cluster the cluster to which the node belongs
 * @param metadataLog its state of the metadata log, already saved in the data directory
 * @param partitioner the cluster's partitioner
 * @param isFirst whether the data directory belonged to no node before this start
 * @param bootstraps whether the node bootstraps a cluster now, or began to earlier and has not yet
 *     met the other initial members
 */
record Bootstrap(
        ClusterId cluster,
        MetadataLogFile.Content metadataLog,
        Partitioner partitioner,
        boolean isFirst,
        boolean bootstraps) {

    /*
     * The agreement is written before the directory is made a node's. So a node that dies in between
     * finds a directory that is nobody's, and begins again: it founds, or asks again and is told again.
     */

    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);

    /** Finds it out, which may take long where the node joins. */
    static Bootstrap of(
            NodeIdentity identity,
            Settings settings,
            LockedDirectory directory,
            PeerAuthenticator guard)
            throws StartException {
        MetadataLogFile.Content known = MetadataLogFile.find(directory.metadataLog());
        ClusterId cluster = directory.cluster();
        NodeIdentity.Join join = identity.join();
        boolean bootstraps = !identity.cluster().isEmpty();
        if (cluster != null && known != null) {
            return again(identity, cluster, known, directory);
        }
        if (join != null && bootstraps) {
            throw new StartException(
                    "--cluster and --join cannot be combined: --cluster bootstraps a cluster, and"
                            + " --join joins a running one");
        }
        if (join != null) {
            return joined(identity, join, directory, guard);
        }
        if (bootstraps) {
            return initial(identity, settings, directory);
        }
        throw new StartException(
                cluster == null
                        ? "data directory "
                                + identity.data()
                                + " is empty: give --cluster to bootstrap a cluster, or --join to"
                                + " join a running one"
                        : "data directory "
                                + identity.data()
                                + " has lost its cluster metadata: give --join with the address of"
                                + " another member to fetch it");
    }

    /**
     * It keeps its identity, whatever it is told. A list of founders that has come to name others
     * is passed over; one that names none of its members belongs to another cluster.
     */
    private static Bootstrap again(
            NodeIdentity identity,
            ClusterId cluster,
            MetadataLogFile.Content known,
            LockedDirectory directory)
            throws StartException {
        Partitioner partitioner = partitioner(known.state());
        boolean bootstraps = hasMetNobody(known, LivesFile.find(directory.lives()));
        Bootstrap unchanged = new Bootstrap(cluster, known, partitioner, false, bootstraps);
        if (identity.join() != null) {
            LOG.info(
                    "--join is ignored: data directory {} already belongs to the cluster {}",
                    identity.data(),
                    cluster);
        }
        ClusterMetadata today =
                StoredLogSummary.of(identity.id(), known.state(), new SecureRandom()).state();
        if (today == null) {
            return unchanged;
        }
        mustBeOfOneTime(identity, directory, today.membership());
        Set<NodeId> told = identity.cluster().keySet();
        Set<NodeId> members = today.membership().states().keySet();
        Set<NodeId> ever = new TreeSet<>(members);
        ever.addAll(today.membership().former());
        ever.remove(identity.id());
        if (told.isEmpty() || told.equals(members)) {
            return unchanged;
        }
        // A restored directory knows no founders, and its node may have been the only one.
        Set<NodeId> initialMembers =
                known.initialMembers().isEmpty()
                        ? Set.of(identity.id())
                        : known.initialMembers().keySet();
        if (!told.equals(initialMembers) && Collections.disjoint(ever, told)) {
            ClusterId other = ClusterId.of(told, partitioner.partitions());
            return new Bootstrap(other, known, partitioner, false, bootstraps);
        }
        LOG.warn("--cluster is used only to locate members: {}", difference(told, members));
        return unchanged;
    }

    /**
     * Whoever was started again before any other founder has spoken to it. A directory of a version
     * that kept no lives may be a member's.
     */
    private static boolean hasMetNobody(MetadataLogFile.Content known, RunHistory lives) {
        return known.initialMembers().size() > 1
                && !lives.own().isEmpty()
                && lives.others().isEmpty();
    }

    private static String difference(Set<NodeId> told, Set<NodeId> members) {
        Set<NodeId> lacking = new TreeSet<>(members);
        lacking.removeAll(told);
        Set<NodeId> strange = new TreeSet<>(told);
        strange.removeAll(members);
        List<String> parts = new ArrayList<>();
        if (!lacking.isEmpty()) {
            parts.add("it lacks the members " + lacking);
        }
        if (!strange.isEmpty()) {
            parts.add("it names " + strange + ", which are not current members");
        }
        return String.join("; ", parts);
    }

    /**
     * Whoever is the only member has nobody to tell it what it has forgotten, so it looks whether
     * its files contradict each other. A copy of the whole directory never does.
     */
    private static void mustBeOfOneTime(
            NodeIdentity identity, LockedDirectory directory, Membership membership)
            throws StartException {
        if (!membership.states().keySet().equals(Set.of(identity.id()))) {
            return;
        }
        RunHistory lives = LivesFile.find(directory.lives());
        Set<NodeId> others = new TreeSet<>(lives.others().keySet());
        others.removeAll(membership.former());
        if (!others.isEmpty()) {
            throw mixed(
                    identity,
                    "its cluster metadata predates the join of "
                            + others
                            + ". Restore a copy of the whole directory, or delete its file"
                            + " coterie.agreement and give --join with the address of another"
                            + " member");
        }
        if (!lives.own().isEmpty() && directory.lacksShards()) {
            throw mixed(
                    identity,
                    "the node has run before, but shards are missing. Restore a copy of the whole"
                            + " directory, or start with an empty one. To continue with the remaining"
                            + " data, delete its file coterie.lives");
        }
    }

    private static StartException mixed(NodeIdentity identity, String how) {
        return new StartException("data directory " + identity.data() + " is inconsistent: " + how);
    }

    private static Bootstrap initial(
            NodeIdentity identity, Settings settings, LockedDirectory directory)
            throws StartException {
        ClusterId cluster = ClusterId.of(identity.cluster().keySet(), settings.partitions());
        List<Member> members = identity.cluster().keySet().stream().map(Member::of).toList();
        Map<NodeId, MemberAddress> addresses = new TreeMap<>();
        identity.cluster().forEach((id, peer) -> addresses.put(id, new MemberAddress(peer, null)));
        ClusterMetadata initial =
                ClusterMetadata.initial(Ring.initial(members, settings.partitions()), addresses);
        mustBeOfOneTime(identity, directory, initial.membership());
        Snapshot log = BootstrapSnapshot.snapshot(initial, settings.voters());
        return begun(directory, cluster, identity.cluster(), log);
    }

    private static Bootstrap joined(
            NodeIdentity identity,
            NodeIdentity.Join join,
            LockedDirectory directory,
            PeerAuthenticator guard)
            throws StartException {
        NodeId node = directory.node();
        if (node != null && !node.equals(identity.id())) {
            throw new StartException(
                    "data directory " + identity.data() + " belongs to the node " + node);
        }
        JoinResponse.Joined joined = JoinClient.ask(identity, join, directory.cluster(), guard);
        return begun(directory, joined.cluster(), new TreeMap<>(), joined.log());
    }

    private static Bootstrap begun(
            LockedDirectory directory,
            ClusterId cluster,
            SortedMap<NodeId, HostPort> initialMembers,
            Snapshot log)
            throws StartException {
        LogState state = PaxosLog.begin(log, new SecureRandom());
        MetadataLogFile.Content content = new MetadataLogFile.Content(initialMembers, state);
        Partitioner partitioner = partitioner(state);
        MetadataLogFile.begin(directory.metadataLog(), content);
        return new Bootstrap(
                cluster, content, partitioner, true, !content.initialMembers().isEmpty());
    }

    private static Partitioner partitioner(LogState state) throws StartException {
        return state(state).membership().ring().partitioner();
    }

    private static ClusterMetadata state(LogState state) throws StartException {
        try {
            return MetadataCodec.decodeState(state.snapshot().state().toArray());
        } catch (MalformedException e) {
            throw new StartException(
                    "this version cannot read the cluster metadata: " + e.getMessage(), e);
        }
    }
}
