package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.cluster.membership.JoinResponse.Reason;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.consensus.Bytes;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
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
    private static final JoinRequest MINIMAL_REQUEST =
            JoinRequests.of(
                    new Member(new NodeId("n4"), "a", 1),
                    new MemberAddress(new HostPort("h", 1), new HostPort("h", 2)),
                    null,
                    null,
                    new JoinRequest.Formats(1, 2, 3));
    private static final JoinRequest FULL_REQUEST =
            JoinRequests.of(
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

    private static void assertMalformed(byte[] request, String expectedMessage) {
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> JoinCodec.decodeRequest(request))
                .withMessageContaining(expectedMessage);
    }

    @Test
    void requestsAndResponsesRoundTrip() throws MalformedException {
        for (JoinRequest request : List.of(MINIMAL_REQUEST, FULL_REQUEST)) {
            byte[] bytes = JoinCodec.encode(request);
            assertThat(JoinCodec.decodeRequest(bytes)).isEqualTo(request);
            assertThat(JoinCodec.decodeRequest(Arrays.copyOf(bytes, bytes.length + 3)))
                    .as("trailing bytes from a later version are ignored")
                    .isEqualTo(request);
        }
        assertThat(JoinCodec.decodeResponse(JoinCodec.encode(JOINED))).isEqualTo(JOINED);
        for (Reason reason : Reason.values()) {
            JoinResponse rejected = new JoinResponse.Rejected(reason, "no");
            assertThat(JoinCodec.decodeResponse(JoinCodec.encode(rejected))).isEqualTo(rejected);
        }
    }

    @Test
    void encodingMatchesGoldenBytes() {
        assertThat(HexFormat.of().formatHex(JoinCodec.encode(MINIMAL_REQUEST)))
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
                                + "0d");
        assertThat(
                        HexFormat.of()
                                .formatHex(
                                        JoinCodec.encode(
                                                new JoinResponse.Rejected(Reason.ID_IN_USE, "no"))))
                .isEqualTo("01" + "02" + "04" + "026e6f");
        assertThat(HexFormat.of().formatHex(JoinCodec.encode(JOINED)))
                .startsWith("01" + "01" + "10" + "30313233343536373839616263646566" + "01" + "0d");
    }

    @Test
    void unknownReasonDecodesAsOther() throws MalformedException {
        assertThat(JoinCodec.decodeResponse(HexFormat.of().parseHex("0102ff026e6f")))
                .isEqualTo(new JoinResponse.Rejected(Reason.OTHER, "no"));
    }

    @Test
    void rejectionDetailIsTruncatedAtLimit() throws MalformedException {
        String longest = "x".repeat(JoinCodec.MAX_DETAIL_LENGTH);
        JoinResponse rejected = new JoinResponse.Rejected(Reason.OTHER, longest);
        assertThat(JoinCodec.decodeResponse(JoinCodec.encode(rejected))).isEqualTo(rejected);
        assertThat(
                        JoinCodec.decodeResponse(
                                JoinCodec.encode(
                                        new JoinResponse.Rejected(Reason.OTHER, longest + "y"))))
                .isEqualTo(rejected);
    }

    @Test
    void malformedRequestIsRejected() {
        byte[] encoded = JoinCodec.encode(MINIMAL_REQUEST);

        for (int length = 0; length < encoded.length; length++) {
            byte[] truncated = Arrays.copyOf(encoded, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> JoinCodec.decodeRequest(truncated));
        }
        byte[] newerFormat = encoded.clone();
        newerFormat[0] = 3;
        assertMalformed(newerFormat, "format 3; this version supports 2");
        byte[] upperCaseId = encoded.clone();
        upperCaseId[2] = 'N';
        assertMalformed(upperCaseId, "N4");
        byte[] invalidWeight = encoded.clone();
        invalidWeight[6] = (byte) 0xFF;
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> JoinCodec.decodeRequest(invalidWeight));
    }

    @Test
    void malformedResponseIsRejected() {
        byte[] encoded = JoinCodec.encode(JOINED);
        for (int length = 0; length < encoded.length; length++) {
            byte[] truncated = Arrays.copyOf(encoded, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> JoinCodec.decodeResponse(truncated));
        }
        byte[] unknownKind = encoded.clone();
        unknownKind[1] = 9;
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> JoinCodec.decodeResponse(unknownKind))
                .withMessageContaining("unknown join response kind 9");
    }

    @Test
    void theDirectoryFollowsAnEmptyRegion() throws MalformedException {
        byte[] bytes =
                HexFormat.of()
                        .parseHex(
                                HexFormat.of().formatHex(JoinCodec.encode(MINIMAL_REQUEST))
                                        + "00"
                                        + "01"
                                        + "0000000000000007");
        JoinRequest request = JoinCodec.decodeRequest(bytes);
        assertThat(request.directory()).isEqualTo(new DirectoryId(7, false));
        assertThat(request.namesRegion()).isFalse();
        assertThat(JoinCodec.encode(request)).isEqualTo(bytes);
    }
}
