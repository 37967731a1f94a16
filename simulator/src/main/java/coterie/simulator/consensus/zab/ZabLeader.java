package coterie.simulator.consensus.zab;

import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.AppendPlanner;
import coterie.simulator.consensus.history.Checkpoint;
import coterie.simulator.consensus.history.FollowerProgress;
import coterie.simulator.consensus.history.Followers;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.history.Journal;
import coterie.simulator.consensus.zab.ZabMessage.Ack;
import coterie.simulator.consensus.zab.ZabMessage.AckEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Commit;
import coterie.simulator.consensus.zab.ZabMessage.NewEpoch;
import coterie.simulator.consensus.zab.ZabMessage.NewLeader;
import coterie.simulator.consensus.zab.ZabMessage.Ping;
import coterie.simulator.consensus.zab.ZabMessage.Proposal;

/**
 * The ZAB leader role: synchronisation and broadcast during one epoch. It proposes nothing until a
 * majority has adopted its whole history, which commits that history. It therefore needs no rule
 * like that of Raft's figure 8.
 */
final class ZabLeader {
    private final VoterContext context;
    private final Journal journal;
    private final long epoch;
    private final Followers followers;

    ZabLeader(VoterContext context, Journal journal, long epoch, EffectsBuilder effects) {
        this.context = context;
        this.journal = journal;
        this.epoch = epoch;
        this.followers = new Followers(context, journal, epoch, effects);
    }

    Followers followers() {
        return followers;
    }

    /** The follower's committed items already match the leader's, so only later items are sent. */
    void synchronise(NodeId node, AckEpoch ack, EffectsBuilder effects) {
        FollowerProgress follower =
                followers.recordResponse(node, ack.diskIdentity(), ack.sentNanos(), effects);
        if (follower != null && follower.rewind(ack.committed(), ack.sentNanos(), effects)) {
            Checkpoint checkpoint = journal.checkpointFor(ack.committed());
            ItemId previous = checkpoint == null ? ack.committed() : checkpoint.position().id();
            effects.send(
                    node,
                    new NewLeader(
                            context.generation(),
                            epoch,
                            checkpoint,
                            previous,
                            journal.history().itemsAfter(previous),
                            effects.nowNanos()));
            follower.recordSent(journal.last(), effects);
            follower.advanceAnnouncedCommit(previous);
        }
    }

    void onAck(NodeId node, Ack ack, EffectsBuilder effects) {
        FollowerProgress follower =
                followers.recordResponse(node, ack.diskIdentity(), ack.sentNanos(), effects);
        if (follower != null) {
            follower.advanceMatched(ack.upTo());
        }
        ItemId replicated = followers.lastReplicatedByMajority();
        if (replicated != null) {
            followers.commit(replicated, effects);
        }
    }

    /**
     * Appends pending proposals, and sends each follower its new items. The counter restarts in
     * each epoch.
     */
    void broadcast(EffectsBuilder effects) {
        new AppendPlanner(context, journal, followers)
                .appendReadyItems(
                        last -> new ItemId(epoch, last.term() == epoch ? last.number() + 1 : 1),
                        effects);
        followers
                .progressByNode(effects)
                .forEach((node, follower) -> send(node, follower, effects));
    }

    private void send(NodeId node, FollowerProgress follower, EffectsBuilder effects) {
        ItemId sent = follower.lastSent();
        if (sent != null) {
            if (follower.advanceAnnouncedCommit(journal.committed())) {
                effects.send(node, new Commit(context.generation(), epoch, journal.committed()));
            }
            for (HistoryItem item : journal.history().itemsAfter(sent)) {
                effects.send(
                        node,
                        new Proposal(context.generation(), epoch, sent, item, effects.nowNanos()));
                sent = item.id();
                follower.recordSent(sent, effects);
            }
        }
        if (followers.isHeartbeatDue(follower, effects)) {
            effects.send(
                    node,
                    sent == null
                            ? new NewEpoch(context.generation(), epoch, effects.nowNanos())
                            : new Ping(
                                    context.generation(),
                                    epoch,
                                    sent,
                                    journal.committed(),
                                    effects.nowNanos()));
            follower.recordSent(sent, effects);
        }
    }
}
