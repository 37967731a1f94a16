package coterie.simulator.consensus;

import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.Voters;
import coterie.consensus.member.MemberMessage;
import coterie.consensus.member.StateWrite;
import coterie.consensus.paxos.AcceptorState;
import coterie.consensus.paxos.PaxosMessage;
import coterie.consensus.paxos.Vote;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats consensus messages and related values for transcripts. Incarnations are abbreviated. */
final class ConsensusFormatter {

    private ConsensusFormatter() {}

    static String of(@Nullable Entry entry) {
        return switch (entry) {
            case null -> "nothing";
            case Entry.Command command ->
                    new String(command.bytes().toArray(), StandardCharsets.UTF_8).strip();
            case Entry.ChangeVoters change -> "voters " + of(change.after());
        };
    }

    static String of(Voters voters) {
        return voters.nodes().stream()
                .map(node -> node + incarnationSuffix(voters.incarnationOf(node)))
                .collect(Collectors.joining(" ", "{", "}"));
    }

    private static String incarnationSuffix(long incarnation) {
        return incarnation == Voters.UNKNOWN_INCARNATION ? ":?" : ":" + abbreviate(incarnation);
    }

    /** Returns the last two hexadecimal digits. */
    static String abbreviate(long incarnation) {
        return String.format(Locale.ROOT, "%02x", incarnation & 0xff);
    }

    private static String of(@Nullable Vote vote) {
        return vote == null
                ? "nothing accepted"
                : of(vote.entry()) + " accepted in " + vote.ballot();
    }

    static String of(LogMessage message) {
        String name = message.getClass().getSimpleName();
        return name
                + " "
                + switch (message) {
                    case PaxosMessage paxos -> details(paxos);
                    case MemberMessage memberMessage -> details(memberMessage);
                    default -> HistoryFormatter.details(message);
                };
    }

    private static String details(PaxosMessage message) {
        return switch (message) {
            case PaxosMessage.Prepare m when m.ballot().isPreVote() -> m.ballot() + " (pre-vote)";
            case PaxosMessage.Promise m when m.ballot().isPreVote() -> m.ballot() + " (pre-vote)";
            case PaxosMessage.Prepare m -> m.ballot() + " from slot " + m.slot();
            case PaxosMessage.Promise m -> m.ballot() + ", " + of(m.accepted());
            case PaxosMessage.Accept m -> ballotAndSlot(m) + " " + of(m.entry());
            case PaxosMessage.Accepted m -> ballotAndSlot(m);
            case PaxosMessage.Confirm m -> m.ballot().toString();
            case PaxosMessage.Confirmed m -> m.ballot().toString();
            case PaxosMessage.Refuse m -> m.ballot() + ", promised " + m.promised();
            case PaxosMessage.Unadmitted m -> "as " + abbreviate(m.incarnation());
            case PaxosMessage.Chosen m -> "slot " + m.slot() + " " + of(m.entry());
        };
    }

    private static String details(MemberMessage message) {
        return switch (message) {
            case MemberMessage.Propose m -> of(m.entry());
            case MemberMessage.CatchUp m -> "from slot " + m.slot();
            case MemberMessage.Entries m ->
                    m.entries().stream()
                            .map(ConsensusFormatter::of)
                            .collect(
                                    Collectors.joining(
                                            ", ",
                                            "from slot " + m.slot() + " [",
                                            "], next " + m.next()));
            case MemberMessage.Install m -> "slot " + m.snapshot().slot();
            case MemberMessage.Enrol m -> "as " + abbreviate(m.incarnation());
            case MemberMessage.Enrolled m -> "as " + abbreviate(m.incarnation());
            case MemberMessage.Superseded m -> "by generation " + m.generation();
        };
    }

    private static String ballotAndSlot(PaxosMessage.PaxosRequest request) {
        return request.ballot() + " slot " + request.slot();
    }

    private static String ballotAndSlot(PaxosMessage.PaxosResponse response) {
        return response.ballot() + " slot " + response.slot();
    }

    static String of(StateWrite record) {
        return switch (record) {
            case StateWrite.StateReplaced replaced ->
                    "began in generation " + replaced.state().generation();
            case StateWrite.Voted(AcceptorState(var promised, var vote))
                    when vote != null && vote.ballot().equals(promised) ->
                    "accepted " + vote.ballot() + " slot " + vote.slot() + " " + of(vote.entry());
            case StateWrite.Voted(AcceptorState state) -> "promised " + state.promised();
            case StateWrite.Voted(var votes) -> HistoryFormatter.of(votes);
            case StateWrite.Chosen(var slot, var entry) -> "chosen slot " + slot + " " + of(entry);
            case StateWrite.Snapshotted(var snapshot, var keptFrom) ->
                    "snapshot of slot " + snapshot.slot() + ", entries from " + keptFrom;
            case StateWrite.IncarnationSeen(var initialMember, var incarnation) ->
                    "noted " + initialMember + " as " + abbreviate(incarnation);
            case StateWrite.Enrolled() -> "enrolled";
        };
    }

    static String of(LogNotification notification) {
        return switch (notification) {
            case LogNotification.Learned learned ->
                    "learns slot "
                            + learned.slot()
                            + " "
                            + of(learned.entry())
                            + (learned.effective() ? "" : ", void");
            case LogNotification.SnapshotInstalled installed ->
                    "has the state of slot " + installed.slot();
            case LogNotification.LeadershipConfirmed confirmed ->
                    "surely leads in " + confirmed.term();
            case ProposalOutcome.Decided decided -> "its proposal stands in slot " + decided.slot();
            case ProposalOutcome.Ineffective _ -> "its proposal has no effect";
            case ProposalOutcome.Rejected rejected ->
                    "its proposal is refused: " + rejected.cause();
            case ProposalOutcome.Unknown _ -> "its proposal may or may not have an effect";
        };
    }
}
