package coterie.server.local;

import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.server.directory.MetadataLogFile;
import coterie.server.directory.StartException;
import coterie.storage.lmdb.DataDirectory;
import coterie.storage.lmdb.file.DurableFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * What the data directories of a {@link LocalCluster} say about its members, which may be fewer
 * than the nodes that are to run.
 *
 * @param data the parent of the data directories
 * @param known the current and former members
 * @param initial the members that bootstrapped the cluster
 */
record LocalMembers(Path data, Set<NodeId> known, Set<NodeId> initial) {

    /**
     * @param regions the region of each node that is to run
     * @throws StartException if a member would change its region
     */
    static LocalMembers read(Path data, Map<NodeId, String> regions) throws StartException {
        Set<NodeId> known = new TreeSet<>();
        Set<NodeId> initial = new TreeSet<>();
        for (NodeId id : regions.keySet()) {
            Path directory = data.resolve(id.value());
            MetadataLogFile.Content log =
                    Files.isRegularFile(directory.resolve(DataDirectory.METADATA_FILE_NAME))
                            ? MetadataLogFile.read(
                                    new DurableFile(directory, DataDirectory.METADATA_FILE_NAME))
                            : null;
            ClusterMetadata metadata =
                    log == null
                            ? null
                            : StoredLogSummary.of(id, log.state(), new SplittableRandom()).state();
            if (log != null && metadata != null) {
                Membership membership = metadata.membership();
                requireSameRegions(data, membership, regions);
                known.addAll(membership.states().keySet());
                known.addAll(membership.formerMembers());
                initial.addAll(log.initialMembers().keySet());
            }
        }
        if (known.isEmpty()) {
            known.addAll(regions.keySet());
        }
        // A restored directory has no list of initial members.
        return new LocalMembers(data, known, initial.isEmpty() ? known : initial);
    }

    private static void requireSameRegions(
            Path data, Membership membership, Map<NodeId, String> regions) throws StartException {
        for (Map.Entry<NodeId, String> node : regions.entrySet()) {
            Member member = membership.member(node.getKey());
            if (member != null && !member.region().equals(node.getValue())) {
                throw new StartException(
                        ("in %s, %s belongs to the region %s, and cannot move to %s. Give the --nodes"
                                        + " of the earlier start, or another --data")
                                .formatted(data, node.getKey(), member.region(), node.getValue()));
            }
        }
    }

    /**
     * The members that a node of the home region names with {@code --cluster}. Empty if it must
     * join, because it would otherwise bootstrap a second cluster.
     */
    Set<NodeId> listedBy(NodeId id) {
        if (Files.exists(data.resolve(id.value()).resolve(DataDirectory.METADATA_FILE_NAME))) {
            return known;
        }
        return initial.contains(id) ? initial : Set.of();
    }
}
