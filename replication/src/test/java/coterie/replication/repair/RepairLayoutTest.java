package coterie.replication.repair;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Siblings;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Golden tests of the wire format of repair messages. */
class RepairLayoutTest {

    private static final MessageCodec CODEC = new MessageCodec(RepairRequest.messages());

    private static final long ID = 0x0102;
    private static final Epoch EPOCH = new Epoch(5);
    private static final String HEADER = "0000000000000102" + "0000000000000005";
    private static final PartitionId PARTITION = new PartitionId(63);
    private static final Key KEY = Key.of("cities", "ö".getBytes(UTF_8));
    private static final String KEY_BYTES = "06" + "636974696573" + "02" + "c3b6";
    private static final VersionDigest DIGEST = new VersionDigest(0xA, 0xB);
    private static final String DIGEST_BYTES = "000000000000000a" + "000000000000000b";
    private static final String NO_SIBLINGS = "00000000";
    private static final ExpectedVersion VERSION = new ExpectedVersion(KEY, DIGEST);

    private static final CausalContext PRUNABLE =
            CausalContext.of(List.of(new Dot(new Actor(0xC, 2), 5)), List.of());
    private static final String PRUNABLE_BYTES =
            "01" + "000000000000000c" + "02" + "01" + "0003" + "00";

    private static void assertLayout(Message message, String hex) {
        Output out = new Output();
        CODEC.encode(message, out);
        assertThat(HexFormat.of().formatHex(out.toBytes())).isEqualTo(hex);
    }

    @Test
    void encodesSegments() {
        assertLayout(
                new RepairRequest.Segments(
                        ID, EPOCH, PARTITION, new SegmentQuery.Between(2, List.of(KEY))),
                "1c" + HEADER + "003f" + "02" + "01" + KEY_BYTES);
        assertLayout(
                new RepairReply.SegmentDigests(ID, EPOCH, Arrays.asList(null, DIGEST)),
                "99" + HEADER + "02" + "00" + "01" + DIGEST_BYTES);
    }

    @Test
    void encodesRequests() {
        assertLayout(
                new RepairRequest.TreeNode(ID, EPOCH, PARTITION, 2, 3, 4_095),
                "10" + HEADER + "003f" + "02" + "03" + "0fff");
        assertLayout(
                new RepairRequest.LeafVersions(
                        ID, EPOCH, PARTITION, 2, new LeafSpan(0, 7, 9), KEY, 512),
                "11" + HEADER + "003f" + "02" + "0007" + "0009" + "0200" + "01" + KEY_BYTES);
        assertLayout(
                new RepairRequest.LeafVersions(
                        ID, EPOCH, PARTITION, 2, new LeafSpan(0, 7, 9), null, 1),
                "11" + HEADER + "003f" + "02" + "0007" + "0009" + "0001" + "00");
        assertLayout(
                new RepairRequest.RehashLeaves(ID, EPOCH, PARTITION, new LeafSpan(0, 7, 9)),
                "12" + HEADER + "003f" + "0007" + "0009");
        assertLayout(
                new RepairRequest.CollectTombstones(
                        ID,
                        EPOCH,
                        PARTITION,
                        RepairRequest.Phase.AGREE,
                        List.of(new Purge(VERSION)),
                        List.of()),
                "13" + HEADER + "003f" + "00" + "00" + "01" + KEY_BYTES + DIGEST_BYTES);
        assertLayout(
                new RepairRequest.CollectTombstones(
                        ID, EPOCH, PARTITION, RepairRequest.Phase.DROP, List.of(), List.of()),
                "13" + HEADER + "003f" + "01" + "00" + "00");
        assertLayout(
                new RepairRequest.VerifiedWithAll(ID, EPOCH, PARTITION, 3_000),
                "14" + HEADER + "003f" + "00000bb8");
        assertLayout(
                new RepairRequest.FetchRecords(ID, EPOCH, PARTITION, 2, 9, KEY),
                "15" + HEADER + "003f" + "02" + "09" + "01" + KEY_BYTES);
        assertLayout(
                new RepairRequest.FindMissing(ID, EPOCH, PARTITION, List.of(VERSION)),
                "16" + HEADER + "003f" + "01" + KEY_BYTES + DIGEST_BYTES);
    }

    @Test
    void skipsTheKeyThatRelease090SendsBeforeTombstones() {
        byte[] bytes =
                HexFormat.of()
                        .parseHex(
                                "13"
                                        + HEADER
                                        + "003f"
                                        + "01"
                                        + "01"
                                        + KEY_BYTES
                                        + "01"
                                        + KEY_BYTES
                                        + DIGEST_BYTES);

        assertThat(CODEC.fromBytes(bytes))
                .isEqualTo(
                        new RepairRequest.CollectTombstones(
                                ID,
                                EPOCH,
                                PARTITION,
                                RepairRequest.Phase.DROP,
                                List.of(new Purge(VERSION)),
                                List.of()));
    }

    @Test
    void encodesSplitLeaves() {
        LeafSpan leaves = new LeafSpan(3, 7, 0x10000);
        String leavesHex = "03" + "00000007" + "00010000";
        assertLayout(
                new RepairRequest.TreeNode(ID, EPOCH, PARTITION, 2, 6, 0x10000),
                "19" + HEADER + "003f" + "02" + "06" + "00010000");
        assertLayout(
                new RepairRequest.LeafVersions(ID, EPOCH, PARTITION, 2, leaves, null, 1),
                "1a" + HEADER + "003f" + "02" + leavesHex + "0001" + "00");
        assertLayout(
                new RepairRequest.RehashLeaves(ID, EPOCH, PARTITION, leaves),
                "1b" + HEADER + "003f" + leavesHex);
    }

    @Test
    void encodesContextPruning() {
        assertLayout(
                new RepairRequest.CollectTombstones(
                        ID,
                        EPOCH,
                        PARTITION,
                        RepairRequest.Phase.AGREE,
                        List.of(new Purge(VERSION, PRUNABLE)),
                        List.of()),
                "17"
                        + HEADER
                        + "003f"
                        + "00"
                        + "00"
                        + "01"
                        + KEY_BYTES
                        + DIGEST_BYTES
                        + "01"
                        + PRUNABLE_BYTES);
        BitSet indexes = new BitSet();
        indexes.set(1);
        assertLayout(
                new RepairReply.Collected(
                        ID, EPOCH, indexes, List.of(CausalContext.EMPTY, PRUNABLE)),
                "97" + HEADER + "01" + "02" + "02" + "000000" + PRUNABLE_BYTES);
    }

    @Test
    void encodesReplies() {
        assertLayout(
                new RepairReply.TreeDigests(ID, EPOCH, true, DIGEST, List.of()),
                "90" + HEADER + "01" + DIGEST_BYTES + "00");
        assertLayout(
                new RepairReply.TreeDigests(
                        ID, EPOCH, false, DIGEST, Collections.nCopies(16, DIGEST)),
                "90" + HEADER + "00" + DIGEST_BYTES + "10" + DIGEST_BYTES.repeat(16));
        assertLayout(
                new RepairReply.Versions(ID, EPOCH, List.of(VERSION), KEY),
                "91" + HEADER + "01" + KEY_BYTES + "01" + KEY_BYTES + DIGEST_BYTES);
        assertLayout(
                new RepairReply.Versions(ID, EPOCH, List.of(), null), "91" + HEADER + "00" + "00");
        assertLayout(new RepairReply.Rehashed(ID, EPOCH), "92" + HEADER);
        BitSet indexes = new BitSet();
        indexes.set(1);
        indexes.set(8);
        assertLayout(
                new RepairReply.Collected(ID, EPOCH, indexes, List.of()),
                "93" + HEADER + "02" + "0201");
        assertLayout(
                new RepairReply.Collected(ID, EPOCH, indexes, List.of(), List.of(7L)),
                "93" + HEADER + "02" + "0201" + "01" + "0000000000000007");
        assertLayout(new RepairReply.Verified(ID, EPOCH, true), "94" + HEADER + "01");
        assertLayout(new RepairReply.Verified(ID, EPOCH, false), "94" + HEADER + "00");
        assertLayout(
                new RepairReply.Records(
                        ID,
                        EPOCH,
                        List.of(
                                new RepairReply.RecordCopy(
                                        KEY, new ReplicatedRecord(Siblings.NONE, 3))),
                        KEY),
                "95" + HEADER + "01" + KEY_BYTES + "01" + KEY_BYTES + "03" + NO_SIBLINGS);
        assertLayout(new RepairReply.Missing(ID, EPOCH, indexes), "96" + HEADER + "02" + "0201");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                // A tree level and a node index that are out of range.
                "10" + HEADER + "003f" + "02" + "04" + "0000",
                "10" + HEADER + "003f" + "02" + "03" + "1000",
                // A replica count of zero, and one above the maximum.
                "10" + HEADER + "003f" + "00" + "00" + "0000",
                "10" + HEADER + "003f" + "0a" + "00" + "0000",
                // A partition that is out of range.
                "10" + HEADER + "1000" + "02" + "00" + "0000",
                // Leaf ranges that are reversed or out of range.
                "11" + HEADER + "003f" + "02" + "0009" + "0007" + "0001" + "00",
                "11" + HEADER + "003f" + "02" + "0009" + "1000" + "0001" + "00",
                "12" + HEADER + "003f" + "0009" + "0007",
                // A page size of zero, and one above the maximum.
                "11" + HEADER + "003f" + "02" + "0007" + "0009" + "0000" + "00",
                "11" + HEADER + "003f" + "02" + "0007" + "0009" + "0201" + "00",
                // An unknown phase, and a count without its entries.
                "13" + HEADER + "003f" + "02" + "00" + "00",
                "13" + HEADER + "003f" + "00" + "00" + "7f",
                // A negative duration.
                "14" + HEADER + "003f" + "80000000",
                // A replica count of zero, one above the limit, and a maximum below the minimum.
                "15" + HEADER + "003f" + "00" + "03" + "00",
                "15" + HEADER + "003f" + "02" + "0a" + "00",
                "15" + HEADER + "003f" + "03" + "02" + "00",
                // Counts without their entries.
                "16" + HEADER + "003f" + "7f",
                "95" + HEADER + "00" + "7f",
                // A tree node with an invalid number of children.
                "90" + HEADER + "01" + DIGEST_BYTES + "01" + DIGEST_BYTES,
                // More indexes than a request can have entries.
                "93"
                        + HEADER
                        + "21"
                        + "0000000000000000000000000000000000000000000000000000000000000000ff"
            })
    void messageWithInvalidFieldIsRejected(String hex) {
        byte[] bytes = HexFormat.of().parseHex(hex);

        assertThatThrownBy(() -> CODEC.decode(bytes, 0, bytes.length))
                .isInstanceOf(MalformedException.class);
    }

    @Test
    void thePhasesKeepTheirOrder() {
        assertThat(RepairRequest.Phase.values())
                .containsExactly(RepairRequest.Phase.AGREE, RepairRequest.Phase.DROP);
    }
}
