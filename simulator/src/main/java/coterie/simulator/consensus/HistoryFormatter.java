package coterie.simulator.consensus;

import coterie.consensus.LogMessage;
import coterie.consensus.Voters;
import coterie.consensus.member.VoterState;
import coterie.simulator.consensus.history.History;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.Inform;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.raft.RaftMessage;
import coterie.simulator.consensus.raft.RaftMessage.AppendEntries;
import coterie.simulator.consensus.raft.RaftMessage.Appended;
import coterie.simulator.consensus.raft.RaftMessage.InstallSnapshot;
import coterie.simulator.consensus.raft.RaftMessage.RequestVote;
import coterie.simulator.consensus.raft.RaftMessage.StaleTerm;
import coterie.simulator.consensus.raft.RaftMessage.Vote;
import coterie.simulator.consensus.raft.RaftState;
import coterie.simulator.consensus.zab.Recency;
import coterie.simulator.consensus.zab.ZabMessage;
import coterie.simulator.consensus.zab.ZabMessage.Ack;
import coterie.simulator.consensus.zab.ZabMessage.AckEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Commit;
import coterie.simulator.consensus.zab.ZabMessage.CurrentEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Looking;
import coterie.simulator.consensus.zab.ZabMessage.NewEpoch;
import coterie.simulator.consensus.zab.ZabMessage.NewLeader;
import coterie.simulator.consensus.zab.ZabMessage.Ping;
import coterie.simulator.consensus.zab.ZabMessage.Proposal;
import coterie.simulator.consensus.zab.ZabMessage.StaleEpoch;
import coterie.simulator.consensus.zab.ZabState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats the messages and persistent state of Raft and ZAB for transcripts. */
final class HistoryFormatter {
    private HistoryFormatter() {}

    static String details(LogMessage message) {
        return switch (message) {
            case RaftMessage raft ->
                    "term " + raft.term() + (raft.isPreVote() ? " (pre-vote)" : "") + of(raft);
            case ZabMessage zab -> of(zab);
            case Inform m -> "slot " + m.slot() + " " + ConsensusFormatter.of(m.entry());
            default -> throw new IllegalArgumentException(message.toString());
        };
    }

    private static String of(RaftMessage message) {
        return switch (message) {
            case RequestVote m -> ", last " + m.last();
            case Vote _, StaleTerm _ -> "";
            case AppendEntries m ->
                    ", " + of(m.previous(), m.items()) + ", committed " + m.committed();
            case InstallSnapshot m -> ", up to " + m.checkpoint().position().id();
            case Appended m -> (m.matches() ? ", up to " : ": no, go back to ") + m.upTo();
        };
    }

    private static String of(ZabMessage message) {
        return switch (message) {
            case Looking m -> of(m.recency());
            case CurrentEpoch m -> "" + m.acceptedEpoch();
            case NewEpoch m -> "" + m.epoch();
            case AckEpoch m ->
                    m.epoch()
                            + (m.isPromisedToRecipient() ? ", " : " (promised to another), ")
                            + of(m.recency());
            case NewLeader m ->
                    m.epoch()
                            + (m.checkpoint() == null ? ", " : ", a snapshot, ")
                            + of(m.previous(), m.items());
            case Proposal m -> of(m.item());
            case Ack m -> m.upTo() + " in epoch " + m.epoch();
            case Commit m -> "" + m.upTo();
            case Ping m -> "last " + m.last();
            case StaleEpoch m -> "promised " + m.acceptedEpoch();
        };
    }

    private static String of(Recency recency) {
        return "history of epoch " + recency.currentEpoch() + " up to " + recency.last();
    }

    private static String of(ItemId previous, List<HistoryItem> items) {
        return "after " + previous + " " + items.stream().map(HistoryFormatter::of).toList();
    }

    private static String of(HistoryItem item) {
        Voters voters = item.voters();
        return item.id()
                + " "
                + (voters != null
                        ? "voters " + ConsensusFormatter.of(voters)
                        : item.entry() == null ? "no-op" : ConsensusFormatter.of(item.entry()));
    }

    static String of(VoterState votes) {
        return switch (votes) {
            case RaftState m ->
                    "term "
                            + m.term()
                            + (m.votedFor() == null ? "" : " for " + m.votedFor())
                            + of(m.history());
            case ZabState m ->
                    "promised "
                            + m.acceptedEpoch()
                            + ", epoch "
                            + m.currentEpoch()
                            + of(m.history());
            default -> "no votes";
        };
    }

    private static String of(History history) {
        return ", last " + history.last().id() + ", committed " + history.committed().id();
    }

    /**
     * Whether the message adds nothing to the previous one of its type between the same two nodes.
     */
    static boolean isHeartbeat(LogMessage message, @Nullable LogMessage last) {
        return switch (message) {
            case Ping _ -> true;
            case AppendEntries m ->
                    m.items().isEmpty()
                            && last instanceof AppendEntries before
                            && before.committed().equals(m.committed());
            case Appended _, Ack _ -> last != null && details(last).equals(details(message));
            default -> false;
        };
    }

    static boolean reportsGap(LogMessage message) {
        return message instanceof AckEpoch
                || (message instanceof Appended response && !response.matches());
    }
}
