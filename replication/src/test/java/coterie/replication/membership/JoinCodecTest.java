package coterie.replication.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.consensus.Bytes;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.replication.membership.JoinResponse.Reason;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class JoinCodecTest {

    private static final ClusterId CLUSTER = new ClusterId("0123456789abcdef");
    private static final JoinRequest PLAIN =
            new JoinRequest(
                    new Member(new NodeId("n4"), "a", 1),
                    new MemberAddress(new HostPort("h", 1), new HostPort("h", 2)),
                    null,
                    null,
                    new JoinRequest.Formats(1, 2, 3));
    private static final JoinRequest FULL =
            new JoinRequest(
                    new Member(new NodeId("n4"), "a", 0),
                    new MemberAddress(new HostPort("h", 1), null),
                    new NodeId("n2"),
                    CLUSTER,
                    JoinCodec.formats());
    private static final JoinResponse JOINED =
            new JoinResponse.Joined(
                    CLUSTER,
                    new Snapshot(
                            Generation.FIRST,
                            new LogSlot(7),
                            Voters.initial(List.of(new NodeId("n1"))),
                            List.of(),
                            Bytes.copyOf(new byte[] {1, 2})));

    private static void assertMalformed(byte[] request, String why) {
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> JoinCodec.decodeRequest(request))
                .withMessageContaining(why);
    }

    @Test
    void whatIsAskedAndAnsweredSurvivesItsBytes() throws MalformedException {
        for (JoinRequest request : List.of(PLAIN, FULL)) {
            byte[] bytes = JoinCodec.encode(request);
            assertThat(JoinCodec.decodeRequest(bytes)).isEqualTo(request);
            assertThat(JoinCodec.decodeRequest(Arrays.copyOf(bytes, bytes.length + 3)))
                    .as("with what a later version appends")
                    .isEqualTo(request);
        }
        assertThat(JoinCodec.decodeAnswer(JoinCodec.encode(JOINED))).isEqualTo(JOINED);
        for (Reason reason : Reason.values()) {
            JoinResponse rejected = new JoinResponse.Refused(reason, "no");
            assertThat(JoinCodec.decodeAnswer(JoinCodec.encode(rejected))).isEqualTo(rejected);
        }
    }

    @Test
    void theLayoutStaysAsItIs() {
        assertThat(HexFormat.of().formatHex(JoinCodec.encode(PLAIN)))
                .isEqualTo(
                        "01"
                                + "026e34"
                                + "0161"
                                + "01"
                                + "03683a31"
                                + "03683a32"
                                + "00"
                                + "00"
                                + "010203"
                                + "06");
        assertThat(
                        HexFormat.of()
                                .formatHex(
                                        JoinCodec.encode(
                                                new JoinResponse.Refused(Reason.ID_IN_USE, "no"))))
                .isEqualTo("01" + "02" + "04" + "026e6f");
        assertThat(HexFormat.of().formatHex(JoinCodec.encode(JOINED)))
                .startsWith("01" + "01" + "10" + "30313233343536373839616263646566" + "01" + "0d");
    }

    @Test
    void aReasonOfALaterVersionIsSomeReason() throws MalformedException {
        assertThat(JoinCodec.decodeAnswer(HexFormat.of().parseHex("0102ff026e6f")))
                .isEqualTo(new JoinResponse.Refused(Reason.OTHER, "no"));
    }

    @Test
    void aRejectionIsCutAtItsLimit() throws MalformedException {
        String longest = "x".repeat(JoinCodec.MAX_DETAIL_LENGTH);
        JoinResponse rejected = new JoinResponse.Refused(Reason.OTHER, longest);
        assertThat(JoinCodec.decodeAnswer(JoinCodec.encode(rejected))).isEqualTo(rejected);
        assertThat(
                        JoinCodec.decodeAnswer(
                                JoinCodec.encode(
                                        new JoinResponse.Refused(Reason.OTHER, longest + "y"))))
                .isEqualTo(rejected);
    }

    @Test
    void whatIsNoRequestIsRejected() throws MalformedException {
        byte[] whole = JoinCodec.encode(PLAIN);
        byte[] ofFirstVersion = Arrays.copyOf(whole, whole.length - 1);
        assertThat(JoinCodec.decodeRequest(ofFirstVersion).newestState()).isEqualTo(1);
        for (int length = 0; length < ofFirstVersion.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> JoinCodec.decodeRequest(cut));
        }
        byte[] newer = whole.clone();
        newer[0] = 2;
        assertMalformed(newer, "format 2; this version supports 1");
        byte[] shouting = whole.clone();
        shouting[2] = 'N';
        assertMalformed(shouting, "N4");
        byte[] heavy = whole.clone();
        heavy[6] = (byte) 0xFF;
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> JoinCodec.decodeRequest(heavy));
    }

    @Test
    void whatIsNoAnswerIsRejected() {
        byte[] whole = JoinCodec.encode(JOINED);
        for (int length = 0; length < whole.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> JoinCodec.decodeAnswer(cut));
        }
        byte[] unknown = whole.clone();
        unknown[1] = 9;
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> JoinCodec.decodeAnswer(unknown))
                .withMessageContaining("answer 9");
    }
}
