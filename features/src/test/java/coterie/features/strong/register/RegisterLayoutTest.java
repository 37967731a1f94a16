package coterie.features.strong.register;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Intent;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.RequestId;
import coterie.cluster.register.Version;
import coterie.features.scan.ListPartitions.Start;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.PartitionPage;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Content;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Golden tests of the wire format of messages about strong keys. See also {@code
 * MessageLayoutTest}.
 */
class RegisterLayoutTest {

    private static final MessageCodec CODEC =
            new MessageCodec(RegisterRequest.messages(), ListRegisters.messages());

    private static final Epoch EPOCH = new Epoch(5);
    private static final String HEADER = "0000000000000102" + "0000000000000005";
    private static final Key KEY = Key.of("b", "k".getBytes(UTF_8));
    private static final String KEY_BYTES = "0162" + "016b";
    private static final Ballot BALLOT = new Ballot(5, 300, 0xA1);
    private static final String BALLOT_BYTES = "05" + "ac02" + "00000000000000a1";
    private static final Version VERSION = new Version(0xB2, 7);
    private static final String VERSION_BYTES = "00000000000000b2" + "07";
    private static final Content CONTENT = new Content("t", "v".getBytes(UTF_8));
    private static final String CONTENT_BYTES = "01" + "0174" + "0176";
    private static final FencingToken TOKEN = new FencingToken("l", 300);
    private static final String TOKEN_BYTES = "016c" + "ac02";
    private static final RegisterState STATE =
            new RegisterState(
                    VERSION,
                    CONTENT,
                    TOKEN,
                    new RecentWrites(
                            List.of(new RecentWrites.VersionRange(BALLOT, 0xB2, 6, 7)),
                            Ballot.NONE));
    private static final String STATE_BYTES =
            "01"
                    + VERSION_BYTES
                    + CONTENT_BYTES
                    + TOKEN_BYTES
                    + ("00" + "00" + "0000000000000000")
                    + ("01" + BALLOT_BYTES + "00000000000000b2" + "06" + "07");

    private static void assertLayout(Message message, String bytes) {
        Output out = new Output();
        CODEC.encode(message, out);
        assertThat(HexFormat.of().formatHex(out.toBytes())).isEqualTo(bytes);
    }

    @Test
    void encodesAcceptorRequests() {
        String header = "20" + HEADER + KEY_BYTES + "000003e8";
        assertLayout(
                new RegisterRequest.AcceptorCall(
                        0x102, EPOCH, KEY, AcceptorRequest.Read.READ, 1_000),
                header + "00");
        assertLayout(
                new RegisterRequest.AcceptorCall(
                        0x102, EPOCH, KEY, new AcceptorRequest.Prepare(BALLOT), 1_000),
                header + "01" + BALLOT_BYTES);
        assertLayout(
                new RegisterRequest.AcceptorCall(
                        0x102,
                        EPOCH,
                        KEY,
                        new AcceptorRequest.Accept(BALLOT, STATE, BALLOT),
                        1_000),
                header + "02" + BALLOT_BYTES + STATE_BYTES + BALLOT_BYTES);
    }

    @Test
    void encodesAcceptorReplies() {
        assertLayout(
                new RegisterReply.AcceptorResponse(
                        0x102, EPOCH, new AcceptorReply.CurrentState(BALLOT, true, true, STATE), 0),
                "b0" + HEADER + "00" + "03" + BALLOT_BYTES + STATE_BYTES);
        assertLayout(
                new RegisterReply.AcceptorResponse(0x102, EPOCH, new AcceptorReply.Voted(true), 0),
                "b0" + HEADER + "01" + "01");
        assertLayout(
                new RegisterReply.AcceptorResponse(
                        0x102, EPOCH, new AcceptorReply.Refused(BALLOT), 0),
                "b0" + HEADER + "02" + BALLOT_BYTES);
    }

    @Test
    void encodesForwardedRequestsAndTheirReplies() {
        Change change = new Change(new Condition.Unchanged(VERSION), CONTENT, "i");
        assertLayout(
                new RegisterRequest.Propose(0x102, EPOCH, KEY, change, TOKEN, 1_000, false),
                "21"
                        + (HEADER + KEY_BYTES + "000003e8")
                        + ("0103" + VERSION_BYTES + CONTENT_BYTES + "0169" + TOKEN_BYTES + "00"));
        assertLayout(
                new RegisterRequest.Propose(
                        0x102, EPOCH, KEY, StrongRequest.Read.READ, null, 1_000, false),
                "21" + HEADER + KEY_BYTES + "000003e8" + "00" + "00" + "00");
        assertLayout(
                new RegisterReply.ProposeReply(0x102, EPOCH, new StrongOutcome.Changed(VERSION)),
                "b1" + HEADER + "02" + "01" + VERSION_BYTES);
        assertLayout(
                new RegisterReply.ProposeReply(0x102, EPOCH, new StrongOutcome.Fenced(TOKEN)),
                "b1" + HEADER + "05" + TOKEN_BYTES);
    }

    @Test
    void encodesListings() {
        byte[] keyBytes = "k".getBytes(UTF_8);
        assertLayout(
                new ListRegisters(
                        0x102, EPOCH, "b", keyBytes, 100, new Start(new PartitionId(63), keyBytes)),
                "23" + HEADER + "003f" + "0162" + "01" + "00000064" + "016b" + "016b");
        assertLayout(
                new ListRegisters(
                        0x102, EPOCH, "b", keyBytes, 100, new Start(new PartitionId(63), null)),
                "23" + HEADER + "003f" + "0162" + "00" + "00000064" + "016b");
        assertLayout(
                new ListRegisters.Listed(
                        0x102,
                        EPOCH,
                        List.of(
                                new PartitionPage.Entry(keyBytes, BALLOT, true),
                                new PartitionPage.Entry(keyBytes, BALLOT, false)),
                        true),
                "b3" + HEADER + "01" + "02" + "016b01" + BALLOT_BYTES + "016b00" + BALLOT_BYTES);
        assertLayout(
                new ListRegisters.Listed(0x102, EPOCH, List.of(), false), "b3" + HEADER + "0000");
    }

    @Test
    void emptyListingPageWithHasMoreIsRejected() {
        byte[] frame = HexFormat.of().parseHex("b3" + HEADER + "0100");
        assertThatThrownBy(() -> CODEC.decode(frame, 0, frame.length))
                .isInstanceOf(MalformedException.class);
    }

    @Test
    void encodesBallotComparisons() {
        assertLayout(
                new RegisterRequest.Compare(
                        0x102, EPOCH, new PartitionId(63), new TreeMap<>(Map.of(KEY, BALLOT))),
                "24" + HEADER + "003f" + "01" + KEY_BYTES + BALLOT_BYTES);
        assertLayout(
                new RegisterReply.StaleKeys(0x102, EPOCH, List.of(KEY)),
                "b4" + HEADER + "01" + KEY_BYTES);
    }

    @Test
    void encodesDigestQueries() {
        assertLayout(
                new RegisterRequest.TreeNode(0x102, EPOCH, new PartitionId(63), 2, 17),
                "25" + HEADER + "003f" + "02" + "00000011");
        assertLayout(
                new RegisterRequest.Segments(0x102, EPOCH, new PartitionId(63), List.of(KEY)),
                "26" + HEADER + "003f" + "01" + KEY_BYTES);
        assertLayout(
                new RegisterReply.Digests(
                        0x102, EPOCH, true, Arrays.asList(null, new VersionDigest(1, 2))),
                "b5"
                        + HEADER
                        + "01"
                        + "02"
                        + "00"
                        + "01"
                        + "0000000000000001"
                        + "0000000000000002");
    }

    @Test
    void encodesReceipts() {
        Receipts.Receipt receipt =
                new Receipts.Receipt(
                        new RequestId(1, 2, 3), BALLOT, new RegisterResult.Written(VERSION));
        RegisterState state =
                new RegisterState(
                        VERSION,
                        CONTENT,
                        TOKEN,
                        STATE.recentWrites(),
                        new Receipts(List.of(receipt), BALLOT),
                        null);
        String id = "0000000000000001" + "0000000000000002" + "0000000000000003";
        assertLayout(
                new RegisterReply.AcceptorResponse(
                        0x102, EPOCH, new AcceptorReply.CurrentState(BALLOT, true, true, state), 0),
                ("b0" + HEADER + "0003" + BALLOT_BYTES)
                        + ("05" + STATE_BYTES.substring(2))
                        + (BALLOT_BYTES + "01" + "03" + id + BALLOT_BYTES + VERSION_BYTES));
    }

    @Test
    void encodesTransactionSteps() {
        Intent intent = new Intent("i", VERSION, CONTENT);
        String intentBytes = "0169" + VERSION_BYTES + "01" + CONTENT_BYTES;
        Map<StrongRequest.Action, String> steps =
                Map.of(
                        new StrongRequest.PlaceIntent(intent, Condition.Absent.ABSENT),
                        "02" + intentBytes + "02",
                        new StrongRequest.ResolveIntent(VERSION, true),
                        "03" + VERSION_BYTES + "01",
                        StrongRequest.Inspect.INSPECT,
                        "04");
        steps.forEach((step, bytes) ->
                assertLayout(
                        new RegisterRequest.Propose(0x102, EPOCH, KEY, step, null, 1_000, false),
                        "21" + HEADER + KEY_BYTES + "000003e8" + bytes + "00" + "00"));
        RegisterState stateWithIntent =
                new RegisterState(
                        VERSION, CONTENT, TOKEN, STATE.recentWrites(), Receipts.NONE, intent);
        assertLayout(
                new RegisterReply.ProposeReply(
                        0x102, EPOCH, new StrongOutcome.RawRegister(stateWithIntent, EPOCH)),
                "b1" + HEADER + "07" + "09" + STATE_BYTES.substring(2) + intentBytes + "05");
    }
}
