package coterie.server;

import coterie.consensus.Generation;
import coterie.replication.membership.StoredLogSummary;
import coterie.replication.membership.metadata.ClusterMetadata;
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
 * @param cluster the cluster to recover
 * @param longest the survivor whose log is used
 * @param voters the new voters: nodes whose data directories are on this machine
 * @param absent the members whose state was not provided; metadata that only they have is lost
 * @param epoch the epoch at which the ring continues
 */
public record RecoveryPlan(
        ClusterId cluster,
        Survivor longest,
        List<NodeId> voters,
        SortedSet<NodeId> absent,
        Epoch epoch) {

    /**
     * How far the ring's epoch goes ahead: further than those who were given up can have come
     * without the survivors, so that what they served by is of no account from then on.
     */
    static final long EPOCHS_AHEAD = 1_000_000;

    /** More voters would make no difference worth their messages. */
    private static final int MAX_VOTERS = 5;

    public RecoveryPlan {
        voters = List.copyOf(voters);
    }

    /**
     * Makes the plan.
     *
     * @throws StartException in words for an operator, where there is nothing to recover, or these
     *     survivors don't go together
     */
    static RecoveryPlan of(List<Survivor> survivors) throws StartException {
        Survivor longest = longest(survivors);
        ClusterMetadata state = longest.knows().state();
        if (state == null) {
            throw new StartException("none of these nodes has cluster metadata");
        }
        SortedSet<NodeId> absent = new TreeSet<>(state.membership().states().keySet());
        List<NodeId> here = new ArrayList<>();
        for (Survivor survivor : survivors) {
            check(survivor, longest);
            if (!absent.remove(survivor.node())) {
                throw new StartException(
                        survivor.node()
                                + " ("
                                + survivor.path()
                                + ") is no longer a member: omit it");
            }
            if (survivor.isHere()) {
                here.add(survivor.node());
            }
        }
        if (here.isEmpty()) {
            throw new StartException("none of the given data directories can continue the cluster");
        }
        rejectIfTheyAgree(survivors, longest);
        return new RecoveryPlan(
                longest.knownAs(),
                longest,
                voters(here),
                absent,
                new Epoch(state.membership().epoch().value() + EPOCHS_AHEAD));
    }

    private static Survivor longest(List<Survivor> survivors) {
        return survivors.stream()
                .max(
                        Comparator.comparing((Survivor survivor) -> survivor.knows().generation())
                                .thenComparingLong(survivor -> survivor.knows().slots()))
                .orElseThrow();
    }

    private static void check(Survivor survivor, Survivor longest) throws StartException {
        if (!survivor.goesWith(longest)) {
            throw new StartException(
                    survivor.path()
                            + " belongs to the cluster "
                            + survivor.knownAs()
                            + ", but "
                            + longest.path()
                            + " belongs to the cluster "
                            + longest.knownAs());
        }
    }

    /** A majority of the voters needs no recovery, and would be split from the rest by one. */
    private static void rejectIfTheyAgree(List<Survivor> survivors, Survivor longest)
            throws StartException {
        StoredLogSummary knows = longest.knows();
        int votes = 0;
        for (Survivor survivor : survivors) {
            boolean isOfThese =
                    survivor.knows().generation().equals(knows.generation())
                            && knows.voters().contains(survivor.node());
            votes += isOfThese && survivor.knows().mayVote() ? 1 : 0;
        }
        if (votes >= knows.voters().majority()) {
            throw new StartException(
                    "these nodes include "
                            + votes
                            + " of the voters "
                            + knows.voters().nodes()
                            + ", which is a majority. Start them, and the cluster recovers by"
                            + " itself; nothing was changed");
        }
    }

    /** An odd number bears as many failures as the even one above it; two keep each other's log. */
    private static List<NodeId> voters(List<NodeId> here) {
        int count = Math.min(MAX_VOTERS, here.size());
        return here.stream().sorted().limit(count == 4 ? 3 : count).toList();
    }

    /** The generation that ends. */
    public Generation generation() {
        return longest.knows().generation();
    }
}
