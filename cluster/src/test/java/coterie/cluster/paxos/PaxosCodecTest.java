package coterie.cluster.paxos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.ProposalId;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.MemberMessage;
import coterie.consensus.member.StateWrite;
import coterie.consensus.paxos.AcceptorState;
import coterie.consensus.paxos.Ballot;
import coterie.consensus.paxos.PaxosMessage;
import coterie.consensus.paxos.Vote;
import coterie.ring.NodeId;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PaxosCodecTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final LogSlot SLOT = new LogSlot(7);
    private static final Ballot BALLOT = new Ballot(3, N2);
    private static final Entry COMMAND =
            new Entry.Command(
                    new ProposalId(N1, 0xA1, new LogSlot(6)), Bytes.copyOf(new byte[] {9}));
    private static final String GENERATION_BYTES = "01" + "0000000000000000";
    private static final String COMMAND_BYTES =
            "01" + "026e31" + "00000000000000a1" + "06" + "01" + "09";
    private static final String VOTE_BYTES = "01" + "07" + "03026e32" + COMMAND_BYTES;
    private static final String ENCODED_LONG_FIVE = "0000000000000005";

    private static byte[] encode(LogMessage message) {
        Output out = new Output();
        PaxosCodec.encode(message, out);
        return out.toBytes();
    }

    private static void assertLayout(LogMessage message, String hex) {
        assertThat(HexFormat.of().formatHex(encode(message))).isEqualTo("01" + hex);
    }

    @Test
    void messagesRoundTrip() {
        Set<String> kinds = new TreeSet<>();
        Property.forAll(
                1_000,
                PaxosExamples.MESSAGES,
                message -> {
                    kinds.add(message.getClass().getSimpleName());
                    assertThat(PaxosCodec.decode(new Input(encode(message)))).isEqualTo(message);
                });
        assertThat(kinds).hasSize(16);
    }

    @Test
    void durableStatesRoundTrip() {
        Property.forAll(
                500,
                PaxosExamples.STATES,
                state ->
                        assertThat(DurableStateCodec.decode(DurableStateCodec.encode(state)))
                                .isEqualTo(state));
    }

    @Test
    void corruptStateEitherDecodesOrThrowsMalformedException() {
        Property.forAll(
                5_000,
                Gen.ints(0, 1 << 24)
                        .flatMap(mutation ->
                                PaxosExamples.STATES.map(state -> {
                                    byte[] bytes = DurableStateCodec.encode(state);
                                    bytes[(mutation >>> 8) % bytes.length] = mutation.byteValue();
                                    return bytes;
                                })),
                bytes -> {
                    try {
                        LogState decoded = DurableStateCodec.decode(bytes);
                        assertThat(DurableStateCodec.decode(DurableStateCodec.encode(decoded)))
                                .isEqualTo(decoded);
                    } catch (MalformedException expected) {
                        assertThat(expected.getMessage()).isNotEmpty();
                    }
                });
        byte[] valid = DurableStateCodec.encode(DurableState.fresh(Snapshot.EMPTY, 5));
        for (int length = 0; length < valid.length; length++) {
            byte[] truncated = Arrays.copyOf(valid, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> DurableStateCodec.decode(truncated));
        }
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> DurableStateCodec.decode(Arrays.copyOf(valid, valid.length + 1)))
                .withMessage("1 bytes are left over");
    }

    @Test
    void unknownFormatsAndMessageKindsAreRejected() {
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> DurableStateCodec.decode(new byte[] {2}))
                .withMessageContaining("format 2");
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> PaxosCodec.decode(new Input(new byte[] {2})))
                .withMessageContaining("format 2");
        byte[] unknown = encode(new MemberMessage.Superseded(Generation.FIRST));
        unknown[1] = 99;
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> PaxosCodec.decode(new Input(unknown)))
                .withMessageContaining("99");
    }

    @Test
    void requestAndResponseEncodingsAreStable() {
        Generation generation = Generation.FIRST;
        String header = GENERATION_BYTES + "07" + "03026e32";
        assertLayout(new PaxosMessage.Prepare(generation, SLOT, BALLOT), "01" + header);
        assertLayout(
                new PaxosMessage.Promise(generation, SLOT, BALLOT, 5, null),
                "02" + header + ENCODED_LONG_FIVE + "00");
        assertLayout(
                new PaxosMessage.Promise(
                        generation, SLOT, BALLOT, 5, new Vote(SLOT, BALLOT, COMMAND)),
                "02" + header + ENCODED_LONG_FIVE + VOTE_BYTES);
        assertLayout(
                new PaxosMessage.Accept(generation, SLOT, BALLOT, COMMAND),
                "03" + header + COMMAND_BYTES);
        assertLayout(
                new PaxosMessage.Accepted(generation, SLOT, BALLOT, 5),
                "04" + header + ENCODED_LONG_FIVE);
        assertLayout(
                new PaxosMessage.Confirm(generation, SLOT, BALLOT, 5),
                "05" + header + ENCODED_LONG_FIVE);
        assertLayout(
                new PaxosMessage.Confirmed(generation, SLOT, BALLOT, 5, 5),
                "06" + header + ENCODED_LONG_FIVE + ENCODED_LONG_FIVE);
        assertLayout(
                new PaxosMessage.Refuse(generation, SLOT, BALLOT, new Ballot(4, N1)),
                "07" + header + "04026e31");
        assertLayout(
                new PaxosMessage.Unadmitted(generation, SLOT, BALLOT, 5),
                "08" + header + ENCODED_LONG_FIVE);
    }

    @Test
    void chosenAndMemberMessageEncodingsAreStable() {
        Generation generation = Generation.FIRST;
        Voters voters = Voters.EMPTY.with(N1, 5);
        Entry change = new Entry.ChangeVoters(COMMAND.id(), Voters.EMPTY, voters);
        assertLayout(
                new PaxosMessage.Chosen(generation, SLOT, BALLOT, COMMAND),
                "09" + GENERATION_BYTES + "07" + "03026e32" + COMMAND_BYTES);
        assertLayout(
                new MemberMessage.Propose(generation, change),
                "0a"
                        + GENERATION_BYTES
                        + "02"
                        + "026e31"
                        + "00000000000000a1"
                        + "06"
                        + "00"
                        + "01"
                        + "026e31"
                        + ENCODED_LONG_FIVE);
        assertLayout(
                new MemberMessage.CatchUp(generation, SLOT, 5),
                "0b" + GENERATION_BYTES + "07" + ENCODED_LONG_FIVE);
        assertLayout(
                new MemberMessage.Entries(generation, SLOT, List.of(COMMAND), SLOT.next(), N2),
                "0c" + GENERATION_BYTES + "07" + "01" + COMMAND_BYTES + "08" + "01" + "026e32");
        Snapshot snapshot =
                new Snapshot(
                        generation,
                        SLOT,
                        voters,
                        List.of(new Snapshot.Chosen(COMMAND.id(), SLOT, true)),
                        Bytes.copyOf(new byte[] {8}));
        assertLayout(
                new MemberMessage.Install(snapshot),
                "0d"
                        + GENERATION_BYTES
                        + "07"
                        + "01"
                        + "026e31"
                        + ENCODED_LONG_FIVE
                        + "01"
                        + "026e31"
                        + "00000000000000a1"
                        + "06"
                        + "07"
                        + "01"
                        + "01"
                        + "08");
        assertLayout(
                new MemberMessage.Enrol(generation, 5),
                "0e" + GENERATION_BYTES + ENCODED_LONG_FIVE);
        assertLayout(
                new MemberMessage.Enrolled(generation, 5, 5),
                "0f" + GENERATION_BYTES + ENCODED_LONG_FIVE + ENCODED_LONG_FIVE);
        assertLayout(new MemberMessage.Superseded(generation), "10" + GENERATION_BYTES);
    }

    @Test
    void durableStateEncodingIsStable() {
        DurableState state =
                DurableState.fresh(Snapshot.initial(Voters.initial(List.of(N1)), Bytes.EMPTY), 5)
                        .with(new StateWrite.IncarnationSeen(N2, 5))
                        .with(new StateWrite.Enrolled())
                        .with(new StateWrite.Chosen(LogSlot.FIRST, COMMAND))
                        .with(
                                new StateWrite.Voted(
                                        new AcceptorState(
                                                BALLOT, new Vote(SLOT, BALLOT, COMMAND))));
        String initial = "00" + "01" + "026e31" + "0000000000000000" + "00" + "00";
        assertThat(HexFormat.of().formatHex(DurableStateCodec.encode(state)))
                .isEqualTo(
                        "01"
                                + GENERATION_BYTES
                                + ENCODED_LONG_FIVE
                                + "01"
                                + "01"
                                + "026e32"
                                + ENCODED_LONG_FIVE
                                + "03026e32"
                                + VOTE_BYTES
                                + initial
                                + "01"
                                + "01"
                                + COMMAND_BYTES);
    }
}
