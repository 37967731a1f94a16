package coterie.node.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.Outcome;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage.ClockMessage;
import coterie.cluster.message.NodeMessage.HealthMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.Rumour;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.register.Ballot;
import coterie.cluster.status.Health;
import coterie.cluster.status.SlowRequest;
import coterie.consensus.LogSlot;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.PartitionPage;
import coterie.features.scan.RangeFetch;
import coterie.features.scan.RangePage;
import coterie.features.scan.RangeRow;
import coterie.features.scan.ReadRange;
import coterie.node.PeerProtocols;
import coterie.node.report.ReportRequest;
import coterie.replication.repair.AcceptLoss;
import coterie.replication.repair.IsCopied;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.replication.rollback.RollbackMessage.PurgeReport;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Target;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.Stamp;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.update.Change;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Receipt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Golden tests of the wire format. It must stay stable, because nodes of different versions
 * communicate during an upgrade. {@code cluster/WIRE-FORMAT.md} explains the bytes.
 */
class MessageLayoutTest {

    private static final long ID = 0x0102;
    private static final Epoch EPOCH = new Epoch(5);
    private static final String HEADER = "0000000000000102" + "0000000000000005";
    private static final Key KEY = Key.of("cities", "ö".getBytes(UTF_8));
    private static final String KEY_BYTES = "06" + "636974696573" + "02" + "c3b6";
    private static final Dot DOT = new Dot(new Actor(0xA1, 3), 7);
    private static final CausalContext CONTEXT = CausalContext.of(List.of(DOT), List.of());
    private static final String CONTEXT_BYTES =
            "01" + "00000000000000a1" + "03" + "01" + "00" + "04" + "00";
    private static final Siblings SIBLINGS =
            Siblings.of(
                    CONTEXT,
                    List.of(new Sibling(DOT, 1_000, new Content("t", "v".getBytes(UTF_8)))));
    private static final String SIBLINGS_BYTES =
            CONTEXT_BYTES
                    + "01"
                    + "00"
                    + "04"
                    + "00000000000003e8"
                    + "01"
                    + "01"
                    + "74"
                    + "01"
                    + "76";
    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");

    private static void assertLayout(Message message, String hex) {
        Output out = new Output();
        PeerProtocols.CODEC.encode(message, out);
        assertThat(HexFormat.of().formatHex(out.toBytes())).isEqualTo(hex);
    }

    private static void assertLayout(WriteOutcome outcome, String hex) {
        assertLayout(new WriteRequest.ForwardReply(ID, EPOCH, outcome), "83" + HEADER + hex);
    }

    @Test
    void encodesReadAndReplicateRequests() {
        assertLayout(
                new ReplicaRead(ID, EPOCH, KEY, 3, 2, false),
                "01" + HEADER + KEY_BYTES + "03" + "02" + "00");
        assertLayout(
                new ReplicaRead(ID, EPOCH, KEY, 1, 1, true),
                "01" + HEADER + KEY_BYTES + "01" + "01" + "01");
        assertLayout(
                new ReplicaRead(ID, EPOCH, KEY, 3, 2, false, null, EntrySelection.ONLY_MARKERS),
                "01" + HEADER + KEY_BYTES + "03" + "02" + "04");
        assertLayout(
                new ReplicaRead(
                        ID,
                        EPOCH,
                        KEY,
                        3,
                        2,
                        false,
                        null,
                        new EntrySelection(List.of(5), new Receipt(6, 7))),
                "01"
                        + HEADER
                        + KEY_BYTES
                        + "03"
                        + "02"
                        + "1c"
                        + "0100000005"
                        + "000000000000000600000007");
        assertLayout(
                new WriteRequest.Replicate(
                        ID, EPOCH, KEY, new ReplicatedRecord(SIBLINGS, 3), null, 2_000),
                "02" + HEADER + KEY_BYTES + "03" + "000007d0" + "00" + SIBLINGS_BYTES);
        assertLayout(
                new WriteRequest.Replicate(
                        ID, EPOCH, KEY, new ReplicatedRecord(SIBLINGS, 3), N2, 2_000),
                "02" + HEADER + KEY_BYTES + "03" + "000007d0" + "01" + "026e32" + SIBLINGS_BYTES);
        assertLayout(
                new WriteRequest.ReplicateDelta(
                        ID,
                        EPOCH,
                        KEY,
                        new SiblingsDelta(SIBLINGS, BitSet.valueOf(new byte[] {1})),
                        3,
                        2_000),
                "0b" + HEADER + KEY_BYTES + "03" + "000007d0" + "0101" + SIBLINGS_BYTES);
        assertLayout(
                new WriteRequest.ReplicateGroup(
                        ID,
                        EPOCH,
                        List.of(
                                new WriteRequest.ReplicateGroup.KeyedRecord(
                                        KEY, new ReplicatedRecord(SIBLINGS, 3))),
                        2_000),
                "0e" + HEADER + "000007d0" + "01" + KEY_BYTES + "03" + SIBLINGS_BYTES);
        assertLayout(
                new WriteRequest.ReplicatePatch(
                        ID,
                        EPOCH,
                        KEY,
                        new MapPatch(CausalContext.EMPTY, List.of(), SIBLINGS),
                        3,
                        2_000),
                "0f" + HEADER + KEY_BYTES + "03" + "000007d0" + "000000" + "00" + SIBLINGS_BYTES);
    }

    @Test
    void encodesForwardedWritesAndHintDeliveries() {
        assertLayout(
                new WriteRequest.ForwardWrite(
                        ID,
                        EPOCH,
                        KEY,
                        CONTEXT,
                        Tombstone.TOMBSTONE,
                        new QuorumSpec(3, new ReplicaCount.Exactly(2), Quorum.Kind.SLOPPY),
                        2_000),
                "03" + HEADER + KEY_BYTES + "03" + "03" + "02" + "000007d0" + CONTEXT_BYTES + "00");
        assertLayout(
                new WriteRequest.ForwardWrite(
                        ID,
                        EPOCH,
                        KEY,
                        null,
                        Tombstone.TOMBSTONE,
                        new QuorumSpec(3, ReplicaCount.Symbolic.QUORUM, Quorum.Kind.STRICT),
                        2_000),
                "03" + HEADER + KEY_BYTES + "00" + "03" + "81" + "000007d0" + "00");
        assertLayout(
                new WriteRequest.ForwardWrite(
                        ID,
                        EPOCH,
                        KEY,
                        null,
                        new Content("t", new byte[] {9}),
                        new QuorumSpec(3, new ReplicaCount.Exactly(2), Quorum.Kind.STRICT),
                        2_000),
                "03"
                        + HEADER
                        + KEY_BYTES
                        + "00"
                        + "03"
                        + "02"
                        + "000007d0"
                        + "01"
                        + "01"
                        + "74"
                        + "01"
                        + "09");
        assertLayout(
                new WriteRequest.ForwardWrite(
                        ID,
                        EPOCH,
                        KEY,
                        null,
                        -1L,
                        KeyWrite.Store.DELETE,
                        new QuorumSpec(3, new ReplicaCount.Exactly(2), Quorum.Kind.STRICT),
                        2_000,
                        false,
                        WriteOptions.DEFAULT,
                        0),
                "03"
                        + HEADER
                        + KEY_BYTES
                        + "04"
                        + "03"
                        + "02"
                        + "000007d0"
                        + "00"
                        + "ff".repeat(8));
        assertLayout(
                new WriteRequest.DeliverHint(
                        ID, EPOCH, KEY, new ReplicatedRecord(SIBLINGS, 3), 2_000),
                "06" + HEADER + KEY_BYTES + "03" + "000007d0" + SIBLINGS_BYTES);
    }

    @Test
    void encodesRangeReads() {
        KeyRange keys =
                new KeyRange(
                        "b@",
                        new PartitionId(63),
                        new byte[] {1},
                        new byte[] {2},
                        new byte[] {3},
                        true);
        assertLayout(
                new ReadRange(ID, EPOCH, new RangeFetch(keys, true, false, 100, 256, 3, 2, 0)),
                "0c" + HEADER + "1d" + "026240" + "003f" + "010101020103" + "0064000001000302");
        assertLayout(
                new ReadRange(ID, EPOCH, new RangeFetch(keys, true, false, 100, 256, 3, 2, 9)),
                "0c" + HEADER + "3d026240003f010101020103" + "0064000001000302" + "00000009");
        RangeRow run =
                new RangeRow(
                        new byte[] {7},
                        null,
                        null,
                        null,
                        new DeletedRun(9, new VersionDigest(0, -1)));
        assertLayout(
                new RangePage(ID, EPOCH, List.of(run), false, true),
                "8c" + HEADER + "02010107" + "08" + "00000009" + "00".repeat(8) + "ff".repeat(8));
        RangeRow row = new RangeRow(new byte[] {7}, Stamp.NONE, SIBLINGS, null);
        assertLayout(
                new RangePage(ID, EPOCH, List.of(row), false, true),
                "8c" + HEADER + "02" + "01" + "0107" + "03" + "00".repeat(24) + SIBLINGS_BYTES);
    }

    @Test
    void encodesListingsOfSeveralPartitions() {
        byte[] key = {7};
        List<ListPartitions.Start> starts =
                List.of(
                        new ListPartitions.Start(new PartitionId(1), key),
                        new ListPartitions.Start(new PartitionId(2), null),
                        new ListPartitions.Start(new PartitionId(3), key));
        assertLayout(
                new ListPartitions(ID, EPOCH, true, "b", new byte[0], 11, starts),
                "0d"
                        + HEADER
                        + "01"
                        + "0162"
                        + "00"
                        + "0000000b"
                        + "03"
                        + "0001020107"
                        + "000200"
                        + "000301");
        List<PartitionPage> pages =
                List.of(
                        new PartitionPage(
                                List.of(new PartitionPage.Entry(key, Ballot.NONE, true)),
                                key,
                                true,
                                null),
                        PartitionPage.rejected(PeerReply.Reason.OVERLOADED),
                        new PartitionPage(List.of(), key, false, null));
        assertLayout(
                new ListPartitions.Pages(ID, EPOCH, 4, true, pages),
                "8d" + HEADER + "03" + "01" + "03" + "01020107" + "01010701" + "0202" + "000100");
    }

    @Test
    void encodesRepliesProbesAndReports() {
        assertLayout(
                new ReadReply(ID, EPOCH, new ReplicatedRecord(SIBLINGS, 3), true),
                "81" + HEADER + "01" + "03" + SIBLINGS_BYTES);
        assertLayout(
                new ReadReply(ID, EPOCH, new ReplicatedRecord(Siblings.NONE, 0), false),
                "81" + HEADER + "00" + "00" + "00000000");
        assertLayout(new PeerReply.Stored(ID, EPOCH), "82" + HEADER);
        assertLayout(new WriteRequest.HintDelivered(ID, EPOCH, 7), "87" + HEADER + "00000007");
        assertLayout(new PeerRequest.Probe(ID, EPOCH, new PartitionId(63)), "09" + HEADER + "003f");
        assertLayout(new PeerReply.Ack(ID, EPOCH), "8a" + HEADER);
        assertLayout(new ReportRequest(ID, EPOCH, "ab"), "0a" + HEADER + "026162");
        assertLayout(new ReportRequest.ReportReply(ID, EPOCH, "{}"), "8b" + HEADER + "027b7d");
    }

    @Test
    void encodesLosses() {
        PartitionId partition = new PartitionId(63);
        assertLayout(new AcceptLoss(ID, EPOCH, partition, null), "1e" + HEADER + "003f");
        assertLayout(new AcceptLoss(ID, EPOCH, partition, "b"), "1e" + HEADER + "003f0162");

        ReplicatedRecord lost = new ReplicatedRecord(Siblings.LOST, 3);
        assertLayout(
                new ReadReply(ID, EPOCH, lost, false, false, true, true),
                "81" + HEADER + "0c03" + "01000000004c4f535402" + "010000" + "00" + "00");

        assertLayout(
                new AcceptLoss.LossAccepted(ID, EPOCH, 3, true, false, true),
                "9e" + HEADER + "0205");
    }

    @Test
    void encodesGossip() {
        List<Rumour> rumours =
                List.of(
                        Rumour.alive(N1, 200),
                        new Rumour(N1, Rumour.State.SUSPECT, 1, N2),
                        new Rumour(N1, Rumour.State.DEAD, 0, N2));
        String rumourBytes =
                "03"
                        + ("00" + "026e31" + "c801")
                        + ("01" + "026e31" + "01" + "026e32")
                        + ("02" + "026e31" + "00" + "026e32");
        assertLayout(new Gossip.Ping(ID, EPOCH, rumours), "05" + HEADER + "00" + rumourBytes);
        assertLayout(
                new Gossip.PingRequest(ID, EPOCH, N2, rumours),
                "07" + HEADER + "026e32" + rumourBytes);
        assertLayout(
                new Gossip.PushPull(ID, EPOCH, 0xD1, rumours),
                "08" + HEADER + "00000000000000d1" + rumourBytes);
        assertLayout(
                new Gossip.Pong(ID, EPOCH, 9, rumours),
                "85" + HEADER + "00" + "0000000000000009" + rumourBytes);
        assertLayout(
                new Gossip.Pong(ID, EPOCH, Gossip.Pong.NO_HINT, List.of()),
                "85" + HEADER + "00" + "ffffffffffffffff" + "00");
        assertLayout(
                new Gossip.PingResult(ID, EPOCH, true, rumours),
                "88" + HEADER + "01" + rumourBytes);
        assertLayout(
                new Gossip.PingResult(ID, EPOCH, false, List.of()), "88" + HEADER + "00" + "00");
        assertLayout(
                new Gossip.PushPullReply(ID, EPOCH, 0xD1, rumours),
                "89" + HEADER + "00000000000000d1" + rumourBytes);
    }

    @Test
    void encodesRingReportsAndLeaseGrants() {
        String header = "0000000000000000" + "0000000000000005";
        String running = "002a" + "026e31" + "026e32" + "03" + "c801";
        TransferStatus transfers =
                new TransferStatus(
                        EPOCH,
                        4,
                        3,
                        2,
                        9,
                        1_000,
                        List.of(
                                new TransferStatus.RunningTransfer(
                                        new PartitionId(42), N1, N2, 3, 200)));
        String body =
                "00000004"
                        + "00000003"
                        + "00000002"
                        + "0000000000000009"
                        + "00000000000003e8"
                        + "01"
                        + running;
        assertLayout(new RingReport(0xAB, transfers), "a1" + header + "00000000000000ab" + body);
        assertLayout(
                new RingReport(0xAB, transfers).withUnreachableNewcomers(Set.of(new NodeId("n4"))),
                "a1"
                        + header
                        + "00000000000000ab"
                        + body
                        + "8000000000000000".repeat(2)
                        + "0101026e34");
        assertLayout(
                new RingReport(0xAB, transfers, 1L << 40, Value.NO_TIME),
                "a1" + header + "00000000000000ab" + body + "0000010000000000");
        assertLayout(
                new RingReport(0xAB, transfers, Value.NO_TIME, 1L << 40),
                "a1"
                        + header
                        + "00000000000000ab"
                        + body
                        + "8000000000000000"
                        + "0000010000000000");
        assertLayout(
                new LeaseGrant(0xAB, true, new Epoch(4), new LogSlot(7), transfers),
                "a2"
                        + header
                        + "00000000000000ab"
                        + "01"
                        + "0000000000000004"
                        + "0000000000000007"
                        + body);
        assertLayout(
                new LeaseGrant(0xAB, false, EPOCH, new LogSlot(7), TransferStatus.idle(EPOCH)),
                "a2"
                        + header
                        + "00000000000000ab"
                        + "00"
                        + "0000000000000005"
                        + "0000000000000007"
                        + "00".repeat(3 * 4 + 2 * 8 + 1));
    }

    @Test
    void encodesRollbackMessages() {
        String header = "0000000000000000" + "0000000000000005" + "00000000000000ab";
        String checkpoint = "0000000000000007";
        String progress = "0000000000000008" + "0000000000000009";
        String watermark = "000000000000000a";
        String now = "000000000000000b";
        assertLayout(
                new WitnessRequest(EPOCH, 0xAB, 7, 8, 9, new PurgeReport(11, 10)),
                "a3" + header + checkpoint + progress + now + watermark);
        assertLayout(
                new WitnessReply(EPOCH, 0xAB, 7, 8, 9, new PurgeReport(11, 10), 12),
                "a4" + header + checkpoint + progress + watermark + now + "000000000000000c");
        assertLayout(new PositionReport(EPOCH, 0xAB, 8, 9), "a5" + header + progress);
        assertLayout(
                new PeerReply.Stored(ID, EPOCH, new PositionReport(EPOCH, 0xAB, 8, 9)),
                "82" + HEADER + "00000000000000ab" + progress);
    }

    @Test
    void encodesAForwardedLocalWrite() {
        assertLayout(
                new WriteRequest.ForwardWrite(
                        ID,
                        EPOCH,
                        KEY,
                        null,
                        Tombstone.TOMBSTONE,
                        new QuorumSpec(3, ReplicaCount.Symbolic.QUORUM, Quorum.Kind.LOCAL),
                        2_000),
                "03" + HEADER + KEY_BYTES + "20" + "03" + "81" + "000007d0" + "00");
    }

    @Test
    void encodesHealthMessages() {
        String header = "0000000000000000" + "0000000000000005";
        assertLayout(
                new HealthMessage.HealthReport(EPOCH, Health.DISK_SLOW, 400),
                "a8" + header + "03" + "00000190");
        assertLayout(new HealthMessage.StopAcknowledged(EPOCH), "a9" + header);
        assertLayout(
                new HealthMessage.SlowRequestReport(EPOCH, new SlowRequest("c", "b", 9, true)),
                "aa" + header + "0163" + "0162" + "0000000000000009" + "01");
    }

    @Test
    void encodesClockMessages() {
        String header = "0000000000000000" + "0000000000000005" + "00000000000000ab";
        assertLayout(new ClockMessage.ReadClock(EPOCH, 0xAB), "a6" + header);
        assertLayout(
                new ClockMessage.ClockReading(EPOCH, 0xAB, 7, Value.NO_TIME, Value.NO_TIME),
                "a7" + header + "0000000000000007");
        assertLayout(
                new ClockMessage.ClockReading(EPOCH, 0xAB, 7, 8, 9),
                "a7" + header + "0000000000000007" + "0000000000000008" + "0000000000000009");
    }

    @Test
    void encodesRejections() {
        List<String> codes = List.of("00", "01", "02", "03", "04", "05", "06", "07", "08");
        List<PeerReply.Reason> reasons =
                List.of(
                        PeerReply.Reason.UNSUPPORTED,
                        PeerReply.Reason.NOT_READY,
                        PeerReply.Reason.OVERLOADED,
                        PeerReply.Reason.FULL,
                        PeerReply.Reason.EXPIRED,
                        PeerReply.Reason.STORAGE_FAILED,
                        PeerReply.Reason.MISDIRECTED,
                        PeerReply.Reason.OTHER_EPOCH,
                        PeerReply.Reason.DATA_LOST);
        assertThat(reasons).containsExactly(PeerReply.Reason.values());
        for (int i = 0; i < reasons.size(); i++) {
            assertLayout(
                    new PeerReply.Refused(ID, EPOCH, reasons.get(i)), "86" + HEADER + codes.get(i));
        }
    }

    @Test
    void encodesOutcomesOfForwardedWrites() {
        assertLayout(
                new WriteOutcome.Written(
                        CONTEXT,
                        new QuorumReceipt(
                                List.of(Target.primary(N1), new Target(N2, N1)), 2, N1, EPOCH)),
                "00"
                        + CONTEXT_BYTES
                        + "00000002"
                        + "02"
                        + "6e31"
                        + "0000000000000005"
                        + "02"
                        + "00026e31"
                        + "01026e32026e31"
                        + "00");
        assertLayout(
                new WriteOutcome.Written(
                        CONTEXT,
                        new QuorumReceipt(List.of(Target.primary(N1)), 1, N1, EPOCH),
                        1_000L,
                        3,
                        null),
                "0a"
                        + "00000000000003e8"
                        + CONTEXT_BYTES
                        + "00000001"
                        + "026e31"
                        + "0000000000000005"
                        + "01"
                        + "00026e31"
                        + "03");
        assertLayout(new WriteOutcome.Rejected(new Change.TooManySiblings(100)), "01" + "00000064");
        assertLayout(
                new WriteOutcome.Rejected(new Change.SiblingsTooLarge(1L << 33)),
                "02" + "0000000200000000");
        assertLayout(
                new WriteOutcome.Rejected(new Change.UnissuedDot(9)), "03" + "0000000000000009");
        assertLayout(
                new Failure.QuorumNotMet(
                        2,
                        1,
                        List.of(new ReplicaReport(Target.primary(N1), ReplicaState.TIMEOUT)),
                        Outcome.UNKNOWN),
                "04" + "01" + "00000002" + "00000001" + "01" + "00026e31" + "01");
        assertLayout(
                new Failure.InvalidQuorum(9, 2, 3),
                "05" + "01" + "00000009" + "00000002" + "00000003");
        assertLayout(
                new Failure.InvalidQuorum(9, null, 3),
                "05" + "00" + "00000009" + "00000000" + "00000003");
        assertLayout(Failure.Overloaded.OVERLOADED, "06");
        assertLayout(Failure.StorageFull.FULL, "07");
        assertLayout(new Failure.NotReady("no"), "08" + "02" + "6e6f");
        assertLayout(new Failure.UnknownMember(N2), "09" + "026e32");
        assertLayout(new Failure.NoLease(N2), "0b" + "026e32");
    }

    @Test
    void enumsEncodedByOrdinalKeepTheirOrder() {
        assertThat(ReplicaState.values())
                .containsExactly(
                        ReplicaState.OK,
                        ReplicaState.TIMEOUT,
                        ReplicaState.UNREACHABLE,
                        ReplicaState.UNVERIFIED,
                        ReplicaState.OVERLOADED,
                        ReplicaState.FULL,
                        ReplicaState.NOT_READY,
                        ReplicaState.FAILED,
                        ReplicaState.PENDING,
                        ReplicaState.NO_LEASE,
                        ReplicaState.DATA_LOST,
                        ReplicaState.UNDECIDED);
        assertThat(Rumour.State.values())
                .containsExactly(Rumour.State.ALIVE, Rumour.State.SUSPECT, Rumour.State.DEAD);
        assertThat(Outcome.values()).containsExactly(Outcome.NOTHING_DONE, Outcome.UNKNOWN);
    }

    @Test
    void encodesForwardedMapUpdateAsValueWithReservedContentType() {
        MapUpdate update =
                new MapUpdate(
                        List.of(
                                MapEntry.counter("c", "i", -2),
                                MapEntry.element("s", "a"),
                                MapEntry.element("s", "b")),
                        List.of(MapEntry.flag("f")),
                        List.of("x"),
                        256);
        QuorumSpec quorum = new QuorumSpec(3, new ReplicaCount.Exactly(2), Quorum.Kind.STRICT);
        String contentType = "07" + "00757064617465";
        String added = "03" + "0001630169fffffffffffffffe" + "0101730161" + "01000162";
        String content = "23" + "00000100" + added + "0103016600" + "010178";

        assertLayout(
                new WriteRequest.ForwardWrite(
                        ID,
                        EPOCH,
                        KEY,
                        null,
                        null,
                        new KeyWrite.UpdateMap(update),
                        quorum,
                        2_000,
                        false,
                        WriteOptions.DEFAULT,
                        0),
                "03" + HEADER + KEY_BYTES + "000302" + "000007d0" + "01" + contentType + content);
    }

    @Test
    void changesOfN() throws MalformedException {
        QuorumSpec joint =
                new QuorumSpec(3, new ReplicaCount.Exactly(2), Quorum.Kind.STRICT)
                        .with(ExtraQuorum.expected(1, new ReplicaCount.Exactly(1)))
                        .with(
                                ExtraQuorum.expected(5, new ReplicaCount.Exactly(4))
                                        .requiredIf(true));
        assertLayout(
                new WriteRequest.ForwardWrite(
                        ID, EPOCH, KEY, null, Tombstone.TOMBSTONE, joint, 2_000),
                "03" + HEADER + KEY_BYTES + "000302000007d000" + "02" + "010100" + "050401" + "00");
        assertLayout(
                new IsCopied(ID, EPOCH, PartitionId.of(63), "b", 7),
                "1d" + HEADER + "003f" + "0162" + "0000000000000007");
        assertLayout(new IsCopied.Copied(ID, EPOCH, 3, true), "9d" + HEADER + "0201");
    }
}
