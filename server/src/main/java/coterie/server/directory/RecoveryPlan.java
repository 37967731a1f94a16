package coterie.server.directory;

import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The plan for recovering the metadata log from a set of surviving nodes.
 *
 * @param logSource the survivor with the most recent log, which the recovery uses
 * @param voters the new voters: nodes whose data directories are on this machine
 * @param absentMembers the members whose state was not provided; metadata that only they have is
 *     lost
 * @param epoch the epoch at which the ring continues
 */
public record RecoveryPlan(
        ClusterId clusterId,
        Survivor logSource,
        List<NodeId> voters,
        SortedSet<NodeId> absentMembers,
        Epoch epoch) {

    /**
     * Larger than any number of epochs by which the lost nodes can have advanced without the
     * survivors, so that the recovered ring supersedes theirs.
     */
    static final long EPOCH_INCREMENT = 1_000_000;

    /** More voters would add messages for little extra fault tolerance. */
    private static final int MAX_VOTERS = 5;

    public RecoveryPlan {
        voters = List.copyOf(voters);
    }

    /**
     * Creates the plan.
     *
     * @throws StartException with a message for the operator, if no recovery is needed or the
     *     survivors are not members of the same cluster
     */
    static RecoveryPlan of(List<Survivor> survivors) throws StartException {
        Survivor logSource = survivorWithLatestLog(survivors);
        ClusterMetadata metadata = logSource.log().state();
        if (metadata == null) {
            throw new StartException("none of these nodes has cluster metadata");
        }
        SortedSet<NodeId> absentMembers = new TreeSet<>(metadata.membership().states().keySet());
        List<NodeId> localNodes = new ArrayList<>();
        for (Survivor survivor : survivors) {
            requireSameCluster(survivor, logSource);
            if (!absentMembers.remove(survivor.node())) {
                throw new StartException(
                        survivor.node()
                                + " ("
                                + survivor.path()
                                + ") is no longer a member: omit it");
            }
            if (survivor.isLocal()) {
                localNodes.add(survivor.node());
            }
        }
        if (localNodes.isEmpty()) {
            throw new StartException("none of the given data directories can continue the cluster");
        }
        rejectIfMajoritySurvives(survivors, logSource);
        return new RecoveryPlan(
                logSource.effectiveClusterId(),
                logSource,
                chooseVoters(localNodes),
                absentMembers,
                new Epoch(metadata.membership().epoch().value() + EPOCH_INCREMENT));
    }

    private static Survivor survivorWithLatestLog(List<Survivor> survivors) {
        return survivors.stream()
                .max(
                        Comparator.comparing((Survivor survivor) -> survivor.log().generation())
                                .thenComparingLong(survivor -> survivor.log().entryCount()))
                .orElseThrow();
    }

    private static void requireSameCluster(Survivor survivor, Survivor logSource)
            throws StartException {
        if (!survivor.mayShareClusterWith(logSource)) {
            throw new StartException(
                    survivor.path()
                            + " belongs to the cluster "
                            + survivor.effectiveClusterId()
                            + ", but "
                            + logSource.path()
                            + " belongs to the cluster "
                            + logSource.effectiveClusterId());
        }
    }

    /**
     * If a majority of the voters survives, no recovery is needed, and running one would only split
     * these nodes from the others.
     */
    private static void rejectIfMajoritySurvives(List<Survivor> survivors, Survivor logSource)
            throws StartException {
        StoredLogSummary log = logSource.log();
        int votes = 0;
        for (Survivor survivor : survivors) {
            boolean isCurrentVoter =
                    survivor.log().generation().equals(log.generation())
                            && log.voters().contains(survivor.node());
            votes += isCurrentVoter && survivor.log().mayVote() ? 1 : 0;
        }
        if (votes >= log.voters().majority()) {
            throw new StartException(
                    "these nodes include "
                            + votes
                            + " of the voters "
                            + log.voters().nodes()
                            + ", which is a majority. Start them, and the cluster recovers by"
                            + " itself; nothing was changed");
        }
    }

    /**
     * Uses three of four nodes, because four voters tolerate no more failures than three. With two
     * nodes, both become voters, so that the log has a second copy.
     */
    private static List<NodeId> chooseVoters(List<NodeId> localNodes) {
        int count = Math.min(MAX_VOTERS, localNodes.size());
        return localNodes.stream().sorted().limit(count == 4 ? 3 : count).toList();
    }
}
