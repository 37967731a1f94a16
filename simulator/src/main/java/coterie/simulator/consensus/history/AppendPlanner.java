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
public record AppendPlanner(VoterContext seat, Journal journal, Followers followers) {
    /** The most items that wait for their commit. */
    static final int MAX_IN_FLIGHT = 64;

    /** Appends all that is due, each item under the stamp that follows the last one. */
    public void append(UnaryOperator<ItemId> successor, EffectsBuilder turn) {
        while (followers.isEstablished() && journal.mayLead()) {
            HistoryItem item = next(successor.apply(journal.last()), turn);
            if (item == null) {
                return;
            }
            journal.merge(journal.last(), List.of(item));
        }
    }

    private @Nullable HistoryItem next(ItemId stamp, EffectsBuilder turn) {
        List<HistoryItem> inFlight = journal.history().after(journal.committed());
        Entry entry = journal.history().last().change();
        if (entry == null) {
            entry = admission(turn);
        }
        if (entry == null
                && !journal.voters().isBootstrapping()
                && inFlight.size() < MAX_IN_FLIGHT) {
            entry =
                    seat.proposals()
                            .next(one ->
                                    inFlight.stream().noneMatch(item -> one.equals(item.entry()))
                                            && isReady(one, turn));
        }
        if (entry instanceof Entry.ChangeVoters change) {
            return inFlight.isEmpty()
                    ? new HistoryItem(
                            stamp,
                            seat.log().isEffective(change) ? step(change.after(), turn) : null,
                            change)
                    : null;
        }
        return entry == null ? null : new HistoryItem(stamp, null, entry);
    }

    /**
     * Admits the disks under which voters answer. A silent founder is waited for a moment, so that
     * one entry admits all.
     */
    private @Nullable Entry admission(EffectsBuilder turn) {
        Voters voters = journal.voters();
        Voters admitted = voters;
        boolean waits =
                voters.isBootstrapping()
                        && turn.nowNanos() - followers.electedNanos()
                                < seat.settings().retryNanos();
        for (NodeId node : voters.nodes()) {
            DiskIdentity signature = followers.signatureOf(node, turn);
            if (signature == null && waits) {
                return null;
            }
            long known =
                    signature != null
                            ? signature.incarnation()
                            : voters.isBootstrapping()
                                    ? seat.enrolment().onlyIncarnationOf(node)
                                    : Voters.UNKNOWN;
            if (known != Voters.UNKNOWN && known != voters.incarnationOf(node)) {
                admitted = admitted.with(node, known);
            }
        }
        return admitted.equals(voters)
                ? null
                : new Entry.ChangeVoters(seat.nextId(), voters, admitted);
    }

    /**
     * A change begins once its newcomers follow: each makes the majority larger, and might never
     * answer.
     */
    private boolean isReady(Entry entry, EffectsBuilder turn) {
        boolean isReady = true;
        if (entry instanceof Entry.ChangeVoters change && seat.log().isEffective(change)) {
            for (NodeId node : change.after().nodes()) {
                if (!change.before().contains(node)) {
                    followers.invite(node, turn);
                    DiskIdentity signature = followers.signatureOf(node, turn);
                    isReady &= signature != null && signature.counts(node, change.after());
                }
            }
        }
        return isReady;
    }

    /**
     * Lost disks go first, then newcomers come, then the others go. To name an enrolled founder's
     * disk changes no majority.
     */
    private Voters step(Voters target, EffectsBuilder turn) {
        Voters voters = journal.voters();
        List<NodeId> lost = new ArrayList<>();
        List<NodeId> coming = new ArrayList<>();
        for (NodeId node : target.nodes()) {
            long wanted = target.incarnationOf(node);
            if (!voters.contains(node)) {
                coming.add(node);
            } else if (voters.incarnationOf(node) == Voters.UNKNOWN
                    && (new DiskIdentity(wanted, true).equals(followers.signatureOf(node, turn))
                            || wanted == seat.enrolment().onlyIncarnationOf(node))) {
                voters = voters.with(node, wanted);
            } else if (voters.incarnationOf(node) != wanted) {
                lost.add(node);
            }
        }
        if (!lost.isEmpty()) {
            return voters.without(lost.getFirst());
        }
        if (!coming.isEmpty() && voters.size() < Voters.MAX) {
            return voters.with(coming.getFirst(), target.incarnationOf(coming.getFirst()));
        }
        Comparator<NodeId> silentFirstLeaderLast =
                Comparator.comparing((NodeId node) -> node.equals(seat.self()))
                        .thenComparing(node -> followers.signatureOf(node, turn) != null);
        return voters.nodes().stream()
                .filter(node -> !target.contains(node))
                .min(silentFirstLeaderLast)
                .map(voters::without)
                .orElse(voters);
    }
}
