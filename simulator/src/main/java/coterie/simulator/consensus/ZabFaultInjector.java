package coterie.simulator.consensus;

import coterie.consensus.LogMessage;
import coterie.consensus.member.VoterState;
import coterie.simulator.consensus.history.DiskIdentity;
import coterie.simulator.consensus.history.History;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.zab.Recency;
import coterie.simulator.consensus.zab.ZabMessage;
import coterie.simulator.consensus.zab.ZabMessage.Ack;
import coterie.simulator.consensus.zab.ZabMessage.AckEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Commit;
import coterie.simulator.consensus.zab.ZabMessage.Looking;
import coterie.simulator.consensus.zab.ZabMessage.Ping;
import coterie.simulator.consensus.zab.ZabMessage.Proposal;
import coterie.simulator.consensus.zab.ZabMessage.StaleEpoch;
import coterie.simulator.consensus.zab.ZabState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Injects the planted faults that are specific to ZAB. */
record ZabFaultInjector(ConsensusFault fault) {
    VoterState alterRestartState(ZabState state) {
        History history = state.history();
        return new ZabState(
                state.acceptedEpoch(),
                state.promisedTo(),
                fault == ConsensusFault.ZAB_EPOCH_WITHOUT_HISTORY
                        ? state.acceptedEpoch()
                        : state.currentEpoch(),
                fault == ConsensusFault.ZAB_FORGETS_PROPOSALS
                        ? history.truncateAfter(history.committed().id())
                        : history);
    }

    LogMessage alterIncoming(ZabMessage message) {
        boolean ignoresRecency = fault == ConsensusFault.ZAB_IGNORES_RECENCY;
        return switch (message) {
            case Looking m when ignoresRecency ->
                    new Looking(
                            m.generation(),
                            new Recency(Long.MAX_VALUE, ConsensusFaultInjector.MAX_ITEM_ID));
            case AckEpoch m ->
                    new AckEpoch(
                            m.generation(),
                            m.epoch(),
                            m.isPromisedToRecipient() || fault == ConsensusFault.ZAB_PROMISES_TWICE,
                            ignoresRecency ? new Recency(0, ItemId.ZERO) : m.recency(),
                            m.committed(),
                            m.diskIdentity(),
                            m.sentNanos());
            case Commit m when fault == ConsensusFault.ZAB_DELIVERS_ALL ->
                    new Commit(m.generation(), m.epoch(), ConsensusFaultInjector.MAX_ITEM_ID);
            case Ping m when fault == ConsensusFault.ZAB_DELIVERS_ALL ->
                    new Ping(
                            m.generation(),
                            m.epoch(),
                            m.last(),
                            ConsensusFaultInjector.MAX_ITEM_ID,
                            m.sentNanos());
            default -> message;
        };
    }

    /**
     * Returns an acknowledgement to send instead of the process's real replies, or null if the
     * fault does not apply.
     */
    @Nullable LogMessage forgeGrant(
            ZabMessage request, List<LogMessage> replies, DiskIdentity diskIdentity) {
        boolean followsStaleLeader =
                fault == ConsensusFault.ZAB_FOLLOWS_OLD_EPOCH
                        && replies.stream().anyMatch(StaleEpoch.class::isInstance);
        return switch (request) {
            case Proposal m when followsStaleLeader ->
                    new Ack(m.generation(), m.epoch(), m.item().id(), diskIdentity, m.sentNanos());
            case Ping m when followsStaleLeader ->
                    new Ack(m.generation(), m.epoch(), m.last(), diskIdentity, m.sentNanos());
            default -> null;
        };
    }
}
