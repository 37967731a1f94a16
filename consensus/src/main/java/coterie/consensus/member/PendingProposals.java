package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.ProposalOutcome.Cause;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The pending proposals at a node, in arrival order. They are the node's own, until their outcome
 * is known or they time out, and those forwarded to it as leader.
 */
public final class PendingProposals {

    private final Log log;
    private final int capacity;
    private final Map<ProposalId, Pending> pending = new LinkedHashMap<>();

    PendingProposals(Log log, int capacity) {
        this.log = log;
        this.capacity = capacity;
    }

    private static final class Pending {
        final Entry entry;
        final long deadlineNanos;
        final boolean isLocal;
        boolean wasSent;

        Pending(Entry entry, long deadlineNanos, boolean isLocal) {
            this.entry = entry;
            this.deadlineNanos = deadlineNanos;
            this.isLocal = isLocal;
        }
    }

    /** Adds a local proposal, whose outcome will be reported. */
    void addLocal(Entry entry, long deadlineNanos, EffectsBuilder effects) {
        if (!put(new Pending(entry, deadlineNanos, true), effects)) {
            effects.addNotification(new ProposalOutcome.Rejected(entry.id(), Cause.FULL));
        }
    }

    /** Adds a forwarded or internal proposal, whose outcome is not reported. */
    public void addWithoutNotification(Entry entry, long deadlineNanos, EffectsBuilder effects) {
        put(new Pending(entry, deadlineNanos, false), effects);
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    private boolean put(Pending proposal, EffectsBuilder effects) {
        ProposalId id = proposal.entry.id();
        if (pending.size() >= capacity && !pending.containsKey(id)) {
            effects.recordEvent(LogEvent.PROPOSALS_FULL);
            return false;
        }
        if (log.findChosen(id) == null) {
            pending.putIfAbsent(id, proposal);
        }
        return true;
    }

    /**
     * Returns the oldest pending entry that matches the filter and marks it as sent, or returns
     * null.
     */
    public @Nullable Entry nextToSend(Predicate<Entry> filter) {
        for (Pending proposal : pending.values()) {
            if (filter.test(proposal.entry)) {
                proposal.wasSent = true;
                return proposal.entry;
            }
        }
        return null;
    }

    /** Returns the oldest local entries, and marks them as sent. */
    List<Entry> localEntriesToForward(int limit) {
        List<Entry> entries = new ArrayList<>();
        for (Pending proposal : pending.values()) {
            if (proposal.isLocal && entries.size() < limit) {
                proposal.wasSent = true;
                entries.add(proposal.entry);
            }
        }
        return entries;
    }

    /** Whether a pending proposal would result in these voters. */
    public boolean hasVoterChangeTo(Voters voters) {
        return pending.values().stream()
                .anyMatch(proposal ->
                        proposal.entry instanceof Entry.ChangeVoters change
                                && change.after().equals(voters));
    }

    /**
     * Completes the proposal that was chosen, and any proposals whose window of slots has passed.
     */
    void onLearned(LogNotification.Learned learned, EffectsBuilder effects) {
        Pending chosen = pending.remove(learned.entry().id());
        if (chosen != null) {
            notifyIfLocal(
                    chosen,
                    effects,
                    outcome(learned.entry().id(), learned.slot(), learned.effective()));
        }
        for (Pending proposal : List.copyOf(pending.values())) {
            if (proposal.entry.id().lastValidSlot().isBefore(log.nextSlot())) {
                notifyIfLocal(
                        proposal, effects, new ProposalOutcome.Ineffective(proposal.entry.id()));
                pending.remove(proposal.entry.id());
            }
        }
    }

    /**
     * Completes the proposals that were chosen or expired in the slots that the snapshot covers.
     */
    void onSnapshotInstalled(EffectsBuilder effects) {
        for (Pending proposal : List.copyOf(pending.values())) {
            ProposalId id = proposal.entry.id();
            Snapshot.Chosen chosen = log.findChosen(id);
            if (chosen != null) {
                notifyIfLocal(proposal, effects, outcome(id, chosen.slot(), chosen.effective()));
                pending.remove(id);
            } else if (id.lastValidSlot().isBefore(log.nextSlot())) {
                boolean isKnownNotChosen = log.hasCompleteHistoryFor(id);
                notifyIfLocal(
                        proposal,
                        effects,
                        isKnownNotChosen
                                ? new ProposalOutcome.Ineffective(id)
                                : new ProposalOutcome.Unknown(id));
                pending.remove(id);
            }
        }
    }

    private static ProposalOutcome outcome(ProposalId id, LogSlot slot, boolean effective) {
        return effective
                ? new ProposalOutcome.Decided(id, slot)
                : new ProposalOutcome.Ineffective(id);
    }

    /** Abandons the proposals that have timed out. */
    void tick(EffectsBuilder effects) {
        for (Pending proposal : List.copyOf(pending.values())) {
            if (effects.nowNanos() - proposal.deadlineNanos >= 0) {
                abandon(proposal, effects);
            }
        }
    }

    /** Abandons all proposals, because the node restarts with a new generation or incarnation. */
    void abandonAll(EffectsBuilder effects) {
        List.copyOf(pending.values()).forEach(proposal -> abandon(proposal, effects));
    }

    private void abandon(Pending proposal, EffectsBuilder effects) {
        ProposalId id = proposal.entry.id();
        pending.remove(id);
        notifyIfLocal(
                proposal,
                effects,
                proposal.wasSent
                        ? new ProposalOutcome.Unknown(id)
                        : new ProposalOutcome.Rejected(id, Cause.NO_LEADER));
    }

    private static void notifyIfLocal(
            Pending proposal, EffectsBuilder effects, ProposalOutcome outcome) {
        if (proposal.isLocal) {
            effects.addNotification(outcome);
        }
    }
}
