package coterie.simulator.consensus.zab;

import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.Checkpoint;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.history.Journal;
import coterie.simulator.consensus.zab.ZabMessage.Ack;
import coterie.simulator.consensus.zab.ZabMessage.AckEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Commit;
import coterie.simulator.consensus.zab.ZabMessage.CurrentEpoch;
import coterie.simulator.consensus.zab.ZabMessage.LeaderMessage;
import coterie.simulator.consensus.zab.ZabMessage.Looking;
import coterie.simulator.consensus.zab.ZabMessage.NewEpoch;
import coterie.simulator.consensus.zab.ZabMessage.NewLeader;
import coterie.simulator.consensus.zab.ZabMessage.Ping;
import coterie.simulator.consensus.zab.ZabMessage.Proposal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a ZAB process's persistent state, in every role. It promises each epoch once, and
 * adopts a leader's whole history before it accepts any of that leader's proposals.
 */
final class ZabFollower {
    private final VoterContext context;
    private final Journal journal;
    private long acceptedEpoch;
    private @Nullable NodeId promisedTo;
    private long currentEpoch;
    private ZabState saved;

    ZabFollower(VoterContext context, Journal journal, ZabState storedState) {
        this.context = context;
        this.journal = journal;
        this.acceptedEpoch = storedState.acceptedEpoch();
        this.promisedTo = storedState.promisedTo();
        this.currentEpoch = storedState.currentEpoch();
        this.saved = storedState;
    }

    long acceptedEpoch() {
        return acceptedEpoch;
    }

    Recency recency() {
        return new Recency(currentEpoch, journal.last());
    }

    void onLooking(NodeId candidate, Looking candidacy, EffectsBuilder effects) {
        if (journal.hasRecentLeaderContact(effects) || candidacy.recency().isBehind(recency())) {
            effects.recordEvent(LogEvent.BALLOT_REFUSED);
        } else {
            effects.send(
                    candidate,
                    new CurrentEpoch(context.generation(), acceptedEpoch, journal.diskIdentity()));
        }
    }

    void promise(long newEpoch, @Nullable NodeId candidate, EffectsBuilder effects) {
        acceptedEpoch = newEpoch;
        promisedTo = candidate;
        context.electionTimer().postpone(effects.nowNanos());
        save(effects);
    }

    /** Handles a leader's message in the promised epoch. */
    void onLeaderMessage(NodeId leader, LeaderMessage message, EffectsBuilder effects) {
        switch (message) {
            case NewEpoch newEpoch -> ackEpoch(leader, newEpoch.sentNanos(), effects);
            case NewLeader newLeader -> synchronise(leader, newLeader, effects);
            case Proposal proposal ->
                    accept(
                            leader,
                            proposal.previous(),
                            List.of(proposal.item()),
                            proposal.sentNanos(),
                            effects);
            case Commit commit -> commitIfSynchronised(commit.upTo(), effects);
            case Ping ping -> {
                commitIfSynchronised(ping.committed(), effects);
                accept(leader, ping.last(), List.of(), ping.sentNanos(), effects);
            }
        }
        save(effects);
    }

    private void ackEpoch(NodeId leader, long sentNanos, EffectsBuilder effects) {
        effects.send(
                leader,
                new AckEpoch(
                        context.generation(),
                        acceptedEpoch,
                        leader.equals(promisedTo),
                        recency(),
                        journal.committed(),
                        journal.diskIdentity(),
                        sentNanos));
    }

    /**
     * The history and the epoch are saved in one write. With only the epoch saved, an old history
     * would appear to be the latest.
     */
    private void synchronise(NodeId leader, NewLeader newLeader, EffectsBuilder effects) {
        Checkpoint checkpoint = newLeader.checkpoint();
        if (checkpoint != null) {
            journal.install(checkpoint, effects);
        }
        if (!isSynchronised() && journal.history().contains(newLeader.previous())) {
            journal.truncateAfter(journal.merge(newLeader.previous(), newLeader.items()));
            currentEpoch = acceptedEpoch;
        }
        accept(leader, newLeader.previous(), newLeader.items(), newLeader.sentNanos(), effects);
    }

    /** After winning an epoch, this process's history is by definition that epoch's history. */
    void onElected(EffectsBuilder effects) {
        currentEpoch = acceptedEpoch;
        save(effects);
    }

    private boolean isSynchronised() {
        return currentEpoch == acceptedEpoch;
    }

    /**
     * After a gap, requests a new synchronisation, as ZooKeeper's follower does after a broken
     * connection.
     */
    private void accept(
            NodeId leader,
            ItemId previous,
            List<HistoryItem> items,
            long sentNanos,
            EffectsBuilder effects) {
        journal.recordLeaderContact(leader, effects);
        if (isSynchronised() && journal.history().contains(previous)) {
            journal.merge(previous, items);
            effects.send(
                    leader,
                    new Ack(
                            context.generation(),
                            currentEpoch,
                            journal.last(),
                            journal.diskIdentity(),
                            sentNanos));
        } else {
            ackEpoch(leader, sentNanos, effects);
        }
    }

    private void commitIfSynchronised(ItemId upTo, EffectsBuilder effects) {
        if (isSynchronised()) {
            journal.commit(upTo, effects);
        }
    }

    void save(EffectsBuilder effects) {
        ZabState state = new ZabState(acceptedEpoch, promisedTo, currentEpoch, journal.history());
        if (!state.equals(saved)) {
            saved = state;
            effects.persist(new StateWrite.Voted(state));
        }
    }
}
