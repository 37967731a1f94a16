package coterie.simulator.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.Voters;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which items a leader appends next. Voters change one server at a time, and each step
 * waits until everything before it is committed in the current term. The majorities of any two
 * consecutive configurations therefore intersect (Ongaro, "Consensus: Bridging Theory and
 * Practice", 2014, §4.1).
 */
public record AppendPlanner(VoterContext context, Journal journal, Followers followers) {
    /** The maximum number of uncommitted items. */
    static final int MAX_IN_FLIGHT = 64;

    /**
     * Appends every item that is ready.
     *
     * @param successor computes an item's id from the id of the previous item
     */
    public void appendReadyItems(UnaryOperator<ItemId> successor, EffectsBuilder effects) {
        while (followers.hasCommittedInTerm() && journal.canLead()) {
            HistoryItem item = nextItem(successor.apply(journal.last()), effects);
            if (item == null) {
                return;
            }
            journal.merge(journal.last(), List.of(item));
        }
    }

    private @Nullable HistoryItem nextItem(ItemId id, EffectsBuilder effects) {
        List<HistoryItem> inFlight = journal.history().itemsAfter(journal.committed());
        Entry entry = journal.history().last().pendingVoterChange();
        if (entry == null) {
            entry = admissionEntry(effects);
        }
        if (entry == null
                && !journal.voters().isBootstrapping()
                && inFlight.size() < MAX_IN_FLIGHT) {
            entry =
                    context.proposals()
                            .nextToSend(proposal ->
                                    inFlight.stream()
                                                    .noneMatch(
                                                            item -> proposal.equals(item.entry()))
                                            && isReady(proposal, effects));
        }
        if (entry instanceof Entry.ChangeVoters change) {
            return inFlight.isEmpty()
                    ? new HistoryItem(
                            id,
                            context.log().isEffective(change)
                                    ? nextVoters(change.after(), effects)
                                    : null,
                            change)
                    : null;
        }
        return entry == null ? null : new HistoryItem(id, null, entry);
    }

    /**
     * Returns a voter change that admits the disk incarnations that voters report, or null if none
     * is needed. During bootstrap it waits briefly for all initial members, so that one entry
     * admits them all.
     */
    private @Nullable Entry admissionEntry(EffectsBuilder effects) {
        Voters voters = journal.voters();
        Voters admitted = voters;
        boolean awaitsAllMembers =
                voters.isBootstrapping()
                        && effects.nowNanos() - followers.electedNanos()
                                < context.settings().retryNanos();
        for (NodeId node : voters.nodes()) {
            DiskIdentity diskIdentity = followers.activeDiskIdentity(node, effects);
            if (diskIdentity == null && awaitsAllMembers) {
                return null;
            }
            long incarnation =
                    diskIdentity != null
                            ? diskIdentity.incarnation()
                            : voters.isBootstrapping()
                                    ? context.enrolment().onlyPossibleIncarnationOf(node)
                                    : Voters.UNKNOWN_INCARNATION;
            if (incarnation != Voters.UNKNOWN_INCARNATION
                    && incarnation != voters.incarnationOf(node)) {
                admitted = admitted.with(node, incarnation);
            }
        }
        return admitted.equals(voters)
                ? null
                : new Entry.ChangeVoters(context.newProposalId(), voters, admitted);
    }

    /**
     * A voter change starts only when its new voters are already replicating the history. Adding an
     * unresponsive voter could leave the cluster without a majority.
     */
    private boolean isReady(Entry entry, EffectsBuilder effects) {
        boolean isReady = true;
        if (entry instanceof Entry.ChangeVoters change && context.log().isEffective(change)) {
            for (NodeId node : change.after().nodes()) {
                if (!change.before().contains(node)) {
                    followers.addFutureVoter(node, effects);
                    DiskIdentity diskIdentity = followers.activeDiskIdentity(node, effects);
                    isReady &=
                            diskIdentity != null
                                    && diskIdentity.isAdmittedVoter(node, change.after());
                }
            }
        }
        return isReady;
    }

    /**
     * Takes one step towards the target. Voters with lost disks are removed first, then new voters
     * are added, and then the remaining old ones are removed. Recording an enrolled initial
     * member's incarnation changes no majority, so it needs no step of its own.
     */
    private Voters nextVoters(Voters target, EffectsBuilder effects) {
        Voters voters = journal.voters();
        List<NodeId> withLostDisk = new ArrayList<>();
        List<NodeId> toAdd = new ArrayList<>();
        for (NodeId node : target.nodes()) {
            long targetIncarnation = target.incarnationOf(node);
            if (!voters.contains(node)) {
                toAdd.add(node);
            } else if (voters.incarnationOf(node) == Voters.UNKNOWN_INCARNATION
                    && (new DiskIdentity(targetIncarnation, true)
                                    .equals(followers.activeDiskIdentity(node, effects))
                            || targetIncarnation
                                    == context.enrolment().onlyPossibleIncarnationOf(node))) {
                voters = voters.with(node, targetIncarnation);
            } else if (voters.incarnationOf(node) != targetIncarnation) {
                withLostDisk.add(node);
            }
        }
        if (!withLostDisk.isEmpty()) {
            return voters.without(withLostDisk.getFirst());
        }
        if (!toAdd.isEmpty() && voters.size() < Voters.MAX_VOTERS) {
            return voters.with(toAdd.getFirst(), target.incarnationOf(toAdd.getFirst()));
        }
        Comparator<NodeId> unresponsiveFirstLeaderLast =
                Comparator.comparing((NodeId node) -> node.equals(context.self()))
                        .thenComparing(node -> followers.activeDiskIdentity(node, effects) != null);
        return voters.nodes().stream()
                .filter(node -> !target.contains(node))
                .min(unresponsiveFirstLeaderLast)
                .map(voters::without)
                .orElse(voters);
    }
}
