package coterie.node.messages;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.message.Message;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Count;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Intent;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.RequestId;
import coterie.cluster.register.Version;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.PartitionPage;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Generates random messages about strong keys. */
final class RegisterExamples {

    private static final Gen<Key> KEYS =
            Gen.texts("aZ09._-", 1, Key.MAX_BUCKET_LENGTH - 1)
                    .flatMap(name -> Gen.oneOf(List.of(name, Key.INTERNAL_BUCKET_PREFIX + name)))
                    .flatMap(bucket -> Gen.bytes(1, 40).map(bytes -> Key.of(bucket, bytes)));

    private static final Gen<byte[]> BYTES = Gen.bytes(0, 300);

    private static final Gen<String> NAMES = Gen.texts("aZ09._-", 1, 64);

    private RegisterExamples() {}

    private static long nonNegative(SplittableGenerator random) {
        return random.nextLong() >>> random.nextInt(1, Long.SIZE);
    }

    private static Ballot ballot(SplittableGenerator random) {
        return new Ballot(nonNegative(random), nonNegative(random), nonNegative(random));
    }

    private static Version version(SplittableGenerator random) {
        return new Version(random.nextLong(), random.nextLong());
    }

    private static Content content(SplittableGenerator random) {
        return new Content(
                "text/plain",
                BYTES.generate(random),
                random.nextBoolean() ? Value.NEVER : random.nextLong(Value.MAX_EXPIRY_MILLIS));
    }

    private static @Nullable Content optionalContent(SplittableGenerator random) {
        return random.nextBoolean() ? content(random) : null;
    }

    private static @Nullable FencingToken optionalFencingToken(SplittableGenerator random) {
        return random.nextBoolean()
                ? new FencingToken(NAMES.generate(random), nonNegative(random))
                : null;
    }

    private static RegisterState state(SplittableGenerator random) {
        List<RecentWrites.VersionRange> ranges =
                Stream.generate(() ->
                                new RecentWrites.VersionRange(
                                        ballot(random),
                                        random.nextLong(),
                                        nonNegative(random),
                                        nonNegative(random)))
                        .limit(random.nextInt(5))
                        .toList();
        return new RegisterState(
                random.nextBoolean() ? version(random) : null,
                optionalContent(random),
                optionalFencingToken(random),
                new RecentWrites(ranges, ballot(random)),
                random.nextBoolean() ? Receipts.NONE : receipts(random),
                random.nextBoolean() ? null : intent(random));
    }

    private static Intent intent(SplittableGenerator random) {
        return new Intent(
                NAMES.generate(random),
                version(random),
                random.nextInt(3) == 0 ? Tombstone.TOMBSTONE : optionalContent(random));
    }

    private static Receipts receipts(SplittableGenerator random) {
        RequestId id = new RequestId(random.nextLong(), random.nextLong(), random.nextLong());
        Version version = random.nextBoolean() ? version(random) : null;
        RegisterResult result =
                switch (random.nextInt(3)) {
                    case 0 -> new RegisterResult.Written(version, optionalCount(random));
                    case 1 -> new RegisterResult.ConditionFailed(version);
                    default -> new RegisterResult.NotIncremented(optionalCount(random));
                };
        return new Receipts(
                List.of(new Receipts.Receipt(id, ballot(random), result)), ballot(random));
    }

    private static @Nullable Count optionalCount(SplittableGenerator random) {
        return random.nextBoolean() ? new Count(random.nextLong(), random.nextLong()) : null;
    }

    private static AcceptorRequest request(SplittableGenerator random) {
        return switch (random.nextInt(6)) {
            case 0 ->
                    random.nextBoolean()
                            ? AcceptorRequest.Read.READ
                            : AcceptorRequest.Read.WITHOUT_VALUE;
            case 1 -> new AcceptorRequest.Prepare(ballot(random));
            case 2 -> new AcceptorRequest.Copy(ballot(random), state(random));
            case 3 -> new AcceptorRequest.CheckTombstone(ballot(random));
            case 4 -> new AcceptorRequest.PurgeTombstone(ballot(random));
            default -> new AcceptorRequest.Accept(ballot(random), state(random), ballot(random));
        };
    }

    private static AcceptorReply reply(SplittableGenerator random) {
        return switch (random.nextInt(4)) {
            case 0 -> new AcceptorReply.Voted(random.nextBoolean());
            case 1 -> new AcceptorReply.Refused(ballot(random));
            case 2 -> new AcceptorReply.Confirmation(random.nextBoolean());
            default ->
                    new AcceptorReply.CurrentState(
                            ballot(random),
                            random.nextBoolean(),
                            random.nextBoolean(),
                            state(random));
        };
    }

    private static StrongRequest.Action action(SplittableGenerator random) {
        Condition condition =
                switch (random.nextInt(4)) {
                    case 0 -> Condition.Always.ALWAYS;
                    case 1 -> Condition.Absent.ABSENT;
                    case 2 -> new Condition.Unchanged(version(random));
                    default -> null;
                };
        String id = random.nextBoolean() ? NAMES.generate(random) : null;
        if (condition == null) {
            return random.nextBoolean() ? StrongRequest.Read.READ : StrongRequest.Inspect.INSPECT;
        }
        Increment increment =
                new Increment(random.nextLong(), random.nextLong(), random.nextLong());
        return switch (random.nextInt(5)) {
            case 3 -> new Change(condition, content(random), id, "30m", increment);
            case 4 ->
                    new StrongRequest.PlaceIntent(
                            intent(random).withValue(content(random)),
                            condition,
                            random.nextBoolean(),
                            increment);
            case 0 -> new StrongRequest.PlaceIntent(intent(random), condition);
            case 1 -> new StrongRequest.ResolveIntent(version(random), random.nextBoolean());
            default ->
                    new Change(
                            condition,
                            Objects.requireNonNullElse(
                                    optionalContent(random), Tombstone.TOMBSTONE),
                            id,
                            "30m");
        };
    }

    private static StrongOutcome outcome(SplittableGenerator random) {
        return switch (random.nextInt(9)) {
            case 7 -> new StrongOutcome.NotIncremented(optionalCount(random));
            case 0 -> new StrongOutcome.Found(version(random), content(random));
            case 1 ->
                    random.nextBoolean()
                            ? StrongOutcome.Absent.ABSENT
                            : StrongOutcome.IdInUse.ID_IN_USE;
            case 2 ->
                    new StrongOutcome.Changed(
                            random.nextBoolean() ? version(random) : null, optionalCount(random));
            case 3 ->
                    new StrongOutcome.ConditionFailed(
                            random.nextBoolean() ? version(random) : null);
            case 4 ->
                    new StrongOutcome.Fenced(
                            new FencingToken(NAMES.generate(random), nonNegative(random)));
            case 5 ->
                    new StrongOutcome.RawRegister(
                            state(random), new Epoch(1 + random.nextInt(1_000)));
            case 6 -> new Failure.Contended(KEYS.generate(random));
            default -> new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.NOTHING_DONE);
        };
    }

    static Message message(long id, Epoch epoch, SplittableGenerator random) {
        int timeoutMillis = random.nextInt(Integer.MAX_VALUE);
        return switch (random.nextInt(13)) {
            case 10, 11, 12 -> treeMessage(id, epoch, random);
            case 8 ->
                    new RegisterRequest.Compare(
                            id,
                            epoch,
                            PartitionId.of(7),
                            new TreeMap<>(Map.of(KEYS.generate(random), ballot(random))));
            case 9 -> new RegisterReply.StaleKeys(id, epoch, List.of(KEYS.generate(random)));
            case 6 ->
                    new ListRegisters(
                            id,
                            epoch,
                            KEYS.generate(random).bucket(),
                            BYTES.generate(random),
                            random.nextInt(Integer.MAX_VALUE),
                            new ListPartitions.Start(
                                    PartitionId.of(random.nextInt(4_096)),
                                    random.nextBoolean() ? BYTES.generate(random) : null));
            case 7 -> {
                List<PartitionPage.Entry> entries =
                        Stream.generate(() ->
                                        new PartitionPage.Entry(
                                                KEYS.generate(random).bytes(),
                                                ballot(random),
                                                random.nextBoolean()))
                                .limit(random.nextInt(5))
                                .toList();
                boolean hasMore = !entries.isEmpty() && random.nextBoolean();
                yield new ListRegisters.Listed(id, epoch, entries, hasMore);
            }
            case 4 ->
                    new RegisterRequest.Fetch(
                            id,
                            epoch,
                            PartitionId.of(random.nextInt(4_096)),
                            random.nextBoolean() ? KEYS.generate(random) : null,
                            random.nextBoolean());
            case 5 ->
                    new RegisterReply.Registers(
                            id,
                            epoch,
                            List.of(
                                    new RegisterReply.Registers.RegisterCopy(
                                            KEYS.generate(random),
                                            new AcceptorRequest.Copy(
                                                    ballot(random), state(random)))),
                            random.nextBoolean() ? KEYS.generate(random) : null);
            case 0 ->
                    new RegisterRequest.AcceptorCall(
                            id, epoch, KEYS.generate(random), request(random), timeoutMillis);
            case 1 ->
                    new RegisterRequest.Propose(
                            id,
                            epoch,
                            KEYS.generate(random),
                            action(random),
                            optionalFencingToken(random),
                            timeoutMillis,
                            random.nextBoolean());
            case 2 -> new RegisterReply.AcceptorResponse(id, epoch, reply(random), 0);
            default -> new RegisterReply.ProposeReply(id, epoch, outcome(random));
        };
    }

    private static Message treeMessage(long id, Epoch epoch, SplittableGenerator random) {
        return switch (random.nextInt(3)) {
            case 0 ->
                    new RegisterRequest.TreeNode(
                            id,
                            epoch,
                            PartitionId.of(7),
                            random.nextInt(10),
                            random.nextInt(1 << 24));
            case 1 ->
                    new RegisterRequest.Segments(
                            id,
                            epoch,
                            PartitionId.of(7),
                            List.of(KEYS.generate(random), KEYS.generate(random)));
            default ->
                    new RegisterReply.Digests(
                            id,
                            epoch,
                            random.nextBoolean(),
                            Arrays.asList(
                                    null, new VersionDigest(random.nextLong(), random.nextLong())));
        };
    }
}
