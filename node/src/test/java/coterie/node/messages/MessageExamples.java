package coterie.node.messages;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.Rumour;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.paxos.PaxosExamples;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.Version;
import coterie.consensus.LogSlot;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.PartitionPage;
import coterie.features.scan.RangeFetch;
import coterie.features.scan.RangePage;
import coterie.features.scan.RangeRow;
import coterie.features.scan.ReadRange;
import coterie.node.report.ReportRequest;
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
import coterie.ring.property.Gen;
import coterie.storage.ShardMap;
import coterie.storage.map.SeenCounters;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.Stamp;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.update.Change;
import coterie.storage.update.Observation;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.KeptExpiry;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Receipt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/** Generates random messages for property tests. */
final class MessageExamples {

    private static final Gen<NodeId> NODES =
            Gen.texts("abc09-", 1, NodeId.MAX_LENGTH).map(NodeId::new);

    private static final RequestTrace.Step STEP =
            new RequestTrace.Step(new NodeId("a"), new NodeId("b"), "read", 1, 2, "ok");
    private static final Gen<String> BUCKETS = Gen.texts("aZ09._-", 1, Key.MAX_BUCKET_LENGTH);

    private static final Gen<byte[]> KEYS = Gen.bytes(1, 40);

    private static final Gen<String> TEXTS = Gen.texts("aü€ /;", 0, 20);

    private static final Gen<Actor> ACTORS =
            Gen.ints(1, 4)
                    .flatMap(incarnation ->
                            Gen.ints(1, 3)
                                    .map(firstCounter ->
                                            new Actor(
                                                    incarnation * 0x5555_5555_5555_5555L,
                                                    firstCounter)));

    private static final Gen<Dot> DOTS =
            ACTORS.flatMap(actor ->
                    Gen.ints(0, 1_000)
                            .map(offset -> new Dot(actor, actor.firstCounter() + offset)));

    private static final Gen<CausalContext> CONTEXTS =
            Gen.lists(DOTS, 0, 5)
                    .flatMap(vector ->
                            Gen.lists(DOTS, 0, 5)
                                    .map(singleDots -> CausalContext.of(vector, singleDots)));

    private static final Gen<Value> VALUES =
            Gen.ints(0, 4)
                    .flatMap(kind ->
                            kind == 0
                                    ? random -> Tombstone.TOMBSTONE
                                    : TEXTS.flatMap(type ->
                                            Gen.bytes(0, 300)
                                                    .map(bytes -> new Content(type, bytes))));

    private MessageExamples() {}

    static final Gen<Message> ALL = MessageExamples::message;

    private static Message message(SplittableGenerator random) {
        long id = random.nextLong();
        Epoch epoch = new Epoch(random.nextLong(1, Long.MAX_VALUE));
        return switch (random.nextInt(12)) {
            case 11 -> NodeExamples.feed(id, epoch, random);
            case 10 -> NodeExamples.message(id, epoch, random);
            case 9 -> RegisterExamples.message(id, epoch, random);
            case 8 ->
                    random.nextBoolean()
                            ? new PositionReport(epoch, id, random.nextLong(), random.nextLong())
                            : new WitnessRequest(
                                    epoch,
                                    id,
                                    random.nextLong(),
                                    random.nextLong(),
                                    random.nextLong(),
                                    new PurgeReport(random.nextLong(), random.nextLong()));
            case 7 ->
                    new WitnessReply(
                            epoch,
                            id,
                            random.nextLong(),
                            random.nextLong(),
                            random.nextLong(),
                            new PurgeReport(random.nextLong(), random.nextLong()),
                            random.nextLong());
            case 6 ->
                    new RingReport(
                            id, transfers(epoch, TransferStatus.MAX_LISTED_TRANSFERS, random));
            case 5 ->
                    new LeaseGrant(
                            id,
                            random.nextBoolean(),
                            new Epoch(random.nextLong(1, Long.MAX_VALUE)),
                            new LogSlot(random.nextLong(Long.MAX_VALUE)),
                            transfers(epoch, LeaseGrant.MAX_LISTED_TRANSFERS, random));
            case 4 -> new ConsensusMessage(epoch, PaxosExamples.MESSAGES.generate(random));
            case 0 -> request(id, epoch, random);
            case 1 -> gossip(id, epoch, random);
            default -> reply(id, epoch, random);
        };
    }

    private static TransferStatus transfers(
            Epoch epoch, int maxRunning, SplittableGenerator random) {
        return new TransferStatus(
                epoch,
                random.nextInt(Integer.MAX_VALUE),
                random.nextInt(Integer.MAX_VALUE),
                random.nextInt(Integer.MAX_VALUE),
                random.nextLong(),
                random.nextLong(),
                Gen.lists(MessageExamples::runningTransfer, 0, maxRunning).generate(random));
    }

    private static TransferStatus.RunningTransfer runningTransfer(SplittableGenerator random) {
        return new TransferStatus.RunningTransfer(
                PartitionId.of(random.nextInt(4_096)),
                NODES.generate(random),
                NODES.generate(random),
                random.nextLong(),
                random.nextLong());
    }

    private static PeerRequest<?> request(long id, Epoch epoch, SplittableGenerator random) {
        Key key = Key.of(BUCKETS.generate(random), KEYS.generate(random));
        int replicaCount = random.nextInt(1, 10);
        int timeoutMillis = random.nextInt(Integer.MAX_VALUE);
        return switch (random.nextInt(12)) {
            case 10 -> range(id, epoch, random);
            case 5, 6 -> RepairExamples.request(id, epoch, random);
            case 7 ->
                    random.nextBoolean()
                            ? new PeerRequest.Probe(
                                    id, epoch, PartitionId.of(random.nextInt(4_096)))
                            : new ReportRequest(id, epoch, "load");
            case 4 ->
                    new WriteRequest.DeliverHint(
                            id,
                            epoch,
                            key,
                            new ReplicatedRecord(siblings(random), replicaCount),
                            timeoutMillis);
            case 0 -> {
                int r = random.nextInt(1, replicaCount + 1);
                yield new ReplicaRead(
                        id,
                        epoch,
                        key,
                        replicaCount,
                        r,
                        random.nextBoolean(),
                        random.nextBoolean()
                                ? null
                                : new VersionDigest(random.nextLong(), random.nextLong()),
                        random.nextBoolean() ? null : selection(replicaCount),
                        id % 2 == 0
                                ? List.of()
                                : List.of(
                                        new ReplicaRead.OtherKey(key, null),
                                        new ReplicaRead.OtherKey(key, new VersionDigest(id, 1))));
            }
            case 1 ->
                    new WriteRequest.Replicate(
                            id,
                            epoch,
                            key,
                            new ReplicatedRecord(siblings(random), replicaCount),
                            random.nextBoolean() ? NODES.generate(random) : null,
                            timeoutMillis);
            case 9 -> partialWrite(id, epoch, key, replicaCount, timeoutMillis, random);
            case 2 ->
                    new WriteRequest.ForwardWrite(
                            id,
                            epoch,
                            key,
                            random.nextBoolean() ? CONTEXTS.generate(random) : null,
                            random.nextBoolean() ? random.nextLong() : null,
                            new KeyWrite.Store(VALUES.generate(random)),
                            quorumSpec(replicaCount, random),
                            timeoutMillis,
                            random.nextBoolean(),
                            writeOptions(replicaCount, random),
                            0);
            default -> listing(id, epoch, random);
        };
    }

    /** Few different keys, because a repeated one has an encoding of its own. */
    private static byte @Nullable [] position(SplittableGenerator random) {
        return random.nextBoolean() ? null : new byte[random.nextInt(3)];
    }

    private static ListPartitions listing(long id, Epoch epoch, SplittableGenerator random) {
        Gen<ListPartitions.Start> starts =
                each ->
                        new ListPartitions.Start(
                                PartitionId.of(each.nextInt(4_096)), position(each));
        return new ListPartitions(
                id,
                epoch,
                random.nextBoolean(),
                BUCKETS.generate(random),
                Gen.bytes(0, 9).generate(random),
                random.nextInt(Integer.MAX_VALUE),
                Gen.lists(starts, 1, 9).generate(random),
                Gen.oneOf(List.of(ListPartitions.Detail.values())).generate(random));
    }

    private static PeerReply pages(long id, Epoch epoch, SplittableGenerator random) {
        Gen<PartitionPage.Entry> entries =
                each ->
                        new PartitionPage.Entry(
                                KEYS.generate(each),
                                each.nextBoolean() ? Ballot.NONE : Ballot.startOf(7),
                                each.nextBoolean(),
                                each.nextBoolean()
                                        ? null
                                        : new VersionDigest(each.nextLong(), each.nextLong()),
                                each.nextBoolean() ? null : siblings(each));
        Gen<PartitionPage> pages =
                each ->
                        each.nextInt(4) == 0
                                ? PartitionPage.rejected(PeerReply.Reason.DATA_LOST)
                                : new PartitionPage(
                                        Gen.lists(entries, 0, 3).generate(each),
                                        position(each),
                                        each.nextBoolean(),
                                        null);
        return new ListPartitions.Pages(
                id,
                epoch,
                random.nextInt(1, 257),
                random.nextBoolean(),
                Gen.lists(pages, 0, 9).generate(random));
    }

    private static QuorumSpec quorumSpec(int replicaCount, SplittableGenerator random) {
        return new QuorumSpec(
                replicaCount,
                quorumSize(replicaCount, random),
                Gen.oneOf(List.of(Quorum.Kind.values())).generate(random));
    }

    private static PeerReply reply(long id, Epoch epoch, SplittableGenerator random) {
        return switch (random.nextInt(14)) {
            case 13 -> pages(id, epoch, random);
            case 12 -> rangePage(id, epoch, random);
            case 6, 7 -> RepairExamples.reply(id, epoch, random);
            case 11 ->
                    random.nextBoolean()
                            ? new PeerReply.Ack(id, epoch)
                            : new PeerReply.TraceSteps(id, epoch, List.of(STEP));
            case 5 ->
                    random.nextBoolean()
                            ? new WriteRequest.HintDelivered(
                                    id, epoch, random.nextInt(Integer.MAX_VALUE))
                            : new ReportRequest.ReportReply(id, epoch, "{}");
            case 0 ->
                    new ReadReply(
                            id,
                            epoch,
                            new ReplicatedRecord(siblings(random), random.nextInt(10)),
                            random.nextBoolean(),
                            random.nextBoolean(),
                            random.nextBoolean(),
                            false,
                            id % 2 == 0
                                    ? null
                                    : new ReadReply.Others(
                                            new ShardMap(ShardMap.MAX_SHARDS),
                                            List.of(
                                                    new ReadReply(
                                                                    id,
                                                                    epoch,
                                                                    new ReplicatedRecord(
                                                                            Siblings.NONE, 0),
                                                                    true)
                                                            .asDigestMatch())));
            case 1 ->
                    new PeerReply.Stored(
                            id, epoch, id % 2 == 0 ? null : new PositionReport(epoch, id, 8, 9));
            case 3 ->
                    new PeerReply.Refused(
                            id,
                            epoch,
                            Gen.oneOf(List.of(PeerReply.Reason.values())).generate(random));
            default -> new WriteRequest.ForwardReply(id, epoch, outcome(random));
        };
    }

    private static Gossip gossip(long id, Epoch epoch, SplittableGenerator random) {
        List<Rumour> rumours = Gen.lists(MessageExamples::rumour, 0, 9).generate(random);
        return switch (random.nextInt(6)) {
            case 0 -> new Gossip.Ping(id, epoch, rumours);
            case 1 -> new Gossip.Pong(id, epoch, random.nextLong(-1, Long.MAX_VALUE), rumours);
            case 2 -> new Gossip.PingRequest(id, epoch, NODES.generate(random), rumours);
            case 3 -> new Gossip.PingResult(id, epoch, random.nextBoolean(), rumours);
            case 4 -> new Gossip.PushPull(id, epoch, random.nextLong(), rumours);
            default -> new Gossip.PushPullReply(id, epoch, random.nextLong(), rumours);
        };
    }

    private static Rumour rumour(SplittableGenerator random) {
        NodeId member = NODES.generate(random);
        Rumour.State state = Gen.oneOf(List.of(Rumour.State.values())).generate(random);
        NodeId reporter = state == Rumour.State.ALIVE ? member : NODES.generate(random);
        long incarnation = random.nextLong(1L << random.nextInt(1, 54));
        return new Rumour(member, state, incarnation, reporter);
    }

    private static WriteOutcome outcome(SplittableGenerator random) {
        int number = random.nextInt();
        return switch (random.nextInt(10)) {
            case 0 -> new WriteOutcome.Rejected(new Change.TooManySiblings(number));
            case 1 -> new WriteOutcome.Rejected(new Change.SiblingsTooLarge(random.nextLong()));
            case 2 -> new WriteOutcome.Rejected(new Change.UnissuedDot(random.nextLong()));
            case 3 ->
                    new Failure.QuorumNotMet(
                            number,
                            random.nextInt(),
                            Gen.lists(MessageExamples::report, 0, 9).generate(random),
                            Gen.oneOf(List.of(Failure.Outcome.values())).generate(random));
            case 4 ->
                    new Failure.InvalidQuorum(
                            number,
                            random.nextBoolean() ? random.nextInt() : null,
                            random.nextInt());
            case 5 -> Failure.Overloaded.OVERLOADED;
            case 6 -> Failure.StorageFull.FULL;
            case 7 -> new Failure.NotReady(TEXTS.generate(random));
            case 8 -> new Failure.UnknownMember(NODES.generate(random));
            default ->
                    new WriteOutcome.Written(
                                    CONTEXTS.generate(random),
                                    new QuorumReceipt(
                                            Gen.lists(MessageExamples::target, 0, 9)
                                                    .generate(random),
                                            number,
                                            NODES.generate(random),
                                            new Epoch(1 + random.nextInt(9))),
                                    random.nextBoolean() ? random.nextLong() : null,
                                    0,
                                    null,
                                    new Observation(List.of(), 5, null, SeenCounters.NONE))
                            .asPartial(Gen.oneOf(List.of(PartialRead.values())).generate(random));
        };
    }

    private static ReplicaReport report(SplittableGenerator random) {
        return new ReplicaReport(
                target(random), Gen.oneOf(List.of(ReplicaState.values())).generate(random));
    }

    private static Target target(SplittableGenerator random) {
        return new Target(
                NODES.generate(random), random.nextBoolean() ? NODES.generate(random) : null);
    }

    static Siblings siblings(SplittableGenerator random) {
        CausalContext context = CausalContext.EMPTY;
        List<Sibling> values = new ArrayList<>();
        for (Dot dot : Gen.lists(DOTS, 0, 5).generate(random)) {
            if (!context.covers(dot)) {
                values.add(new Sibling(dot, random.nextLong(), VALUES.generate(random)));
            }
            context = random.nextBoolean() ? context.withSingleDot(dot) : context.withAllUpTo(dot);
        }
        return Siblings.of(context.join(CONTEXTS.generate(random)), values);
    }

    private static ReplicaCount quorumSize(int n, SplittableGenerator random) {
        return random.nextBoolean()
                ? new ReplicaCount.Exactly(random.nextInt(1, n + 1))
                : Gen.oneOf(List.<ReplicaCount>of(ReplicaCount.Symbolic.values())).generate(random);
    }

    private static WriteRequest<?> partialWrite(
            long id,
            Epoch epoch,
            Key key,
            int replicaCount,
            int timeoutMillis,
            SplittableGenerator random) {
        if (random.nextInt(3) == 0) {
            WriteRequest.ReplicateGroup.KeyedRecord record =
                    new WriteRequest.ReplicateGroup.KeyedRecord(
                            key, new ReplicatedRecord(siblings(random), replicaCount));
            return new WriteRequest.ReplicateGroup(
                    id, epoch, List.of(record, record), timeoutMillis);
        }
        return random.nextBoolean()
                ? new WriteRequest.ReplicatePatch(
                        id, epoch, key, patch(random), replicaCount, timeoutMillis)
                : new WriteRequest.ReplicateDelta(
                        id,
                        epoch,
                        key,
                        delta(siblings(random), random),
                        replicaCount,
                        timeoutMillis);
    }

    private static MapPatch patch(SplittableGenerator random) {
        Siblings base = siblings(random);
        return new MapPatch(base.context(), Siblings.dotsOf(base.values()), siblings(random));
    }

    private static SiblingsDelta delta(Siblings siblings, SplittableGenerator random) {
        BitSet omitted = new BitSet();
        for (int i = 0; i < siblings.values().size(); i++) {
            omitted.set(i, random.nextBoolean());
        }
        return new SiblingsDelta(siblings, omitted);
    }

    private static ReadRange range(long id, Epoch epoch, SplittableGenerator random) {
        KeyRange keys =
                new KeyRange(
                        "b@",
                        PartitionId.of(random.nextInt(4_096)),
                        Gen.bytes(0, 9).generate(random),
                        random.nextBoolean() ? KEYS.generate(random) : null,
                        random.nextBoolean() ? KEYS.generate(random) : null,
                        random.nextBoolean());
        return new ReadRange(
                id,
                epoch,
                new RangeFetch(
                        keys,
                        random.nextBoolean(),
                        random.nextBoolean(),
                        RangeFetch.MAX_ROWS,
                        RangeFetch.MAX_BYTES,
                        3,
                        2,
                        random.nextInt(3)));
    }

    private static PeerReply rangePage(long id, Epoch epoch, SplittableGenerator random) {
        RangeRow row =
                new RangeRow(
                        KEYS.generate(random),
                        random.nextBoolean() ? new Stamp(1, 2, random.nextLong()) : null,
                        random.nextBoolean() ? siblings(random) : null,
                        VALUES.generate(random) instanceof Content content
                                ? new StrongOutcome.Found(new Version(1, 2), content)
                                : null,
                        random.nextBoolean()
                                ? new DeletedRun(7, new VersionDigest(1, random.nextLong()))
                                : null);
        return new RangePage(
                id, epoch, List.of(row, row), random.nextBoolean(), random.nextBoolean());
    }

    /** Always has an R, so that the message has all its optional fields. */
    private static WriteOptions writeOptions(int replicaCount, SplittableGenerator random) {
        return new WriteOptions(
                null,
                null,
                null,
                quorumSize(replicaCount, random),
                random.nextBoolean(),
                replicaCount % 2 == 0
                        ? null
                        : new Attempt(-replicaCount, 100 * replicaCount, replicaCount, true),
                replicaCount % 2 == 0 ? WriteOptions.UNKNOWN_AGE : replicaCount,
                replicaCount > 2,
                replicaCount < 3
                        ? Observation.NONE
                        : new Observation(
                                List.of(-1L, 7L),
                                replicaCount,
                                new KeptExpiry(3, replicaCount - 3, 1_000),
                                new SeenCounters(
                                        new TreeMap<>(Map.of(5L, BigInteger.TEN.negate())), -2)));
    }

    private static EntrySelection selection(int number) {
        return number % 2 == 0
                ? EntrySelection.ONLY_MARKERS
                : new EntrySelection(List.of(number, -number), new Receipt(-number, number));
    }
}
