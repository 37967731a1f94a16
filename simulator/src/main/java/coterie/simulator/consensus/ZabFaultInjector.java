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
    VoterState restarted(ZabState state) {
        History history = state.history();
        return new ZabState(
                state.acceptedEpoch(),
                state.promisedTo(),
                fault == ConsensusFault.ZAB_EPOCH_WITHOUT_HISTORY
                        ? state.acceptedEpoch()
                        : state.currentEpoch(),
                fault == ConsensusFault.ZAB_FORGETS_PROPOSALS
                        ? history.cutAfter(history.committed().stamp())
                        : history);
    }

    LogMessage heard(ZabMessage message) {
        boolean isBlind = fault == ConsensusFault.ZAB_IGNORES_RECENCY;
        return switch (message) {
            case Looking m when isBlind ->
                    new Looking(
                            m.generation(),
                            new Recency(Long.MAX_VALUE, ConsensusFaultInjector.END));
            case AckEpoch m ->
                    new AckEpoch(
                            m.generation(),
                            m.epoch(),
                            m.isFirst() || fault == ConsensusFault.ZAB_PROMISES_TWICE,
                            isBlind ? new Recency(0, ItemId.ZERO) : m.recency(),
                            m.committed(),
                            m.signature(),
                            m.sentNanos());
            case Commit m when fault == ConsensusFault.ZAB_DELIVERS_ALL ->
                    new Commit(m.generation(), m.epoch(), ConsensusFaultInjector.END);
            case Ping m when fault == ConsensusFault.ZAB_DELIVERS_ALL ->
                    new Ping(
                            m.generation(),
                            m.epoch(),
                            m.last(),
                            ConsensusFaultInjector.END,
                            m.sentNanos());
            default -> message;
        };
    }

    /** What a process says in place of the answer that it has given, or null. */
    @Nullable LogMessage consent(
            ZabMessage request, List<LogMessage> said, DiskIdentity signature) {
        boolean obeys =
                fault == ConsensusFault.ZAB_FOLLOWS_OLD_EPOCH
                        && said.stream().anyMatch(StaleEpoch.class::isInstance);
        return switch (request) {
            case Proposal m when obeys ->
                    new Ack(m.generation(), m.epoch(), m.item().stamp(), signature, m.sentNanos());
            case Ping m when obeys ->
                    new Ack(m.generation(), m.epoch(), m.last(), signature, m.sentNanos());
            default -> null;
        };
    }
}
