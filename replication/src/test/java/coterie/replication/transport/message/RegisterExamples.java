package coterie.replication.transport.message;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.FencingToken;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.Receipts;
import coterie.replication.strong.register.RecentWrites;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.RequestId;
import coterie.replication.strong.register.Version;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Messages about strong keys, made of randomness. */
final class RegisterExamples {

    private static final Gen<Key> KEYS =
            Gen.texts("aZ09._-", 1, Key.MAX_BUCKET_LENGTH - 1)
                    .flatMap(name -> Gen.oneOf(List.of(name, Key.OWN_BUCKET + name)))
                    .flatMap(bucket -> Gen.bytes(1, 40).map(bytes -> Key.of(bucket, bytes)));

    private static final Gen<byte[]> BYTES = Gen.bytes(0, 300);

    private static final Gen<String> LOCKS = Gen.texts("aZ09._-", 1, 64);

    private RegisterExamples() {}

    private static long positive(SplittableGenerator random) {
        return random.nextLong() >>> random.nextInt(1, Long.SIZE);
    }

    private static Ballot ballot(SplittableGenerator random) {
        return new Ballot(positive(random), positive(random), positive(random));
    }

    private static Version version(SplittableGenerator random) {
        return new Version(random.nextLong(), random.nextLong());
    }

    private static Content content(SplittableGenerator random) {
        return new Content(
                "text/plain",
                BYTES.from(random),
                random.nextBoolean() ? Value.NEVER : random.nextLong(Value.MAX_EXPIRY_MILLIS));
    }

    private static @Nullable Content maybe(SplittableGenerator random) {
        return random.nextBoolean() ? content(random) : null;
    }

    private static @Nullable FencingToken fence(SplittableGenerator random) {
        return random.nextBoolean() ? new FencingToken(LOCKS.from(random), positive(random)) : null;
    }

    private static RegisterState state(SplittableGenerator random) {
        List<RecentWrites.Run> runs =
                Stream.generate(() ->
                                new RecentWrites.Run(
                                        ballot(random),
                                        random.nextLong(),
                                        positive(random),
                                        positive(random)))
                        .limit(random.nextInt(5))
                        .toList();
        return new RegisterState(
                random.nextBoolean() ? version(random) : null,
                maybe(random),
                fence(random),
                new RecentWrites(runs, ballot(random)),
                random.nextBoolean() ? Receipts.NONE : receipts(random),
                random.nextBoolean() ? null : intent(random));
    }

    private static Intent intent(SplittableGenerator random) {
        return new Intent(
                LOCKS.from(random),
                version(random),
                random.nextInt(3) == 0 ? Tombstone.TOMBSTONE : maybe(random));
    }

    private static Receipts receipts(SplittableGenerator random) {
        RequestId id = new RequestId(random.nextLong(), random.nextLong(), random.nextLong());
        Version version = random.nextBoolean() ? version(random) : null;
        return new Receipts(
                List.of(new Receipts.Receipt(id, ballot(random), random.nextBoolean(), version)),
                ballot(random));
    }

    private static AcceptorRequest request(SplittableGenerator random) {
        return switch (random.nextInt(6)) {
            case 0 ->
                    random.nextBoolean() ? AcceptorRequest.Read.READ : AcceptorRequest.Read.OUTLINE;
            case 1 -> new AcceptorRequest.Prepare(ballot(random));
            case 2 -> new AcceptorRequest.Copy(ballot(random), state(random));
            case 3 -> new AcceptorRequest.Hold(ballot(random));
            case 4 -> new AcceptorRequest.Drop(ballot(random));
            default -> new AcceptorRequest.Accept(ballot(random), state(random), ballot(random));
        };
    }

    private static AcceptorReply answer(SplittableGenerator random) {
        return switch (random.nextInt(4)) {
            case 0 -> new AcceptorReply.Voted(random.nextBoolean());
            case 1 -> new AcceptorReply.Refused(ballot(random));
            case 2 -> new AcceptorReply.Holds(random.nextBoolean());
            default ->
                    new AcceptorReply.Known(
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
        String id = random.nextBoolean() ? LOCKS.from(random) : null;
        if (condition == null) {
            return random.nextBoolean() ? StrongRequest.Read.READ : StrongRequest.Inspect.INSPECT;
        }
        return switch (random.nextInt(3)) {
            case 0 -> new StrongRequest.Intend(intent(random), condition);
            case 1 -> new StrongRequest.Resolve(version(random), random.nextBoolean());
            default ->
                    new Change(
                            condition,
                            Objects.requireNonNullElse(maybe(random), Tombstone.TOMBSTONE),
                            id,
                            "30m");
        };
    }

    private static StrongOutcome outcome(SplittableGenerator random) {
        return switch (random.nextInt(8)) {
            case 0 -> new StrongOutcome.Found(version(random), content(random));
            case 1 ->
                    random.nextBoolean()
                            ? StrongOutcome.Absent.ABSENT
                            : StrongOutcome.IdInUse.ID_IN_USE;
            case 2 -> new StrongOutcome.Changed(random.nextBoolean() ? version(random) : null);
            case 3 ->
                    new StrongOutcome.ConditionFailed(
                            random.nextBoolean() ? version(random) : null);
            case 4 ->
                    new StrongOutcome.Fenced(
                            new FencingToken(LOCKS.from(random), positive(random)));
            case 5 ->
                    new StrongOutcome.Unresolved(
                            state(random), new Epoch(1 + random.nextInt(1_000)));
            case 6 -> new Failure.Contended(KEYS.from(random));
            default -> new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.NOTHING_DONE);
        };
    }

    static Message message(long id, Epoch epoch, SplittableGenerator random) {
        int timeoutMillis = random.nextInt(Integer.MAX_VALUE);
        return switch (random.nextInt(10)) {
            case 8 ->
                    new RegisterRequest.Compare(
                            id,
                            epoch,
                            PartitionId.of(7),
                            new TreeMap<>(Map.of(KEYS.from(random), ballot(random))));
            case 9 -> new RegisterReply.Behind(id, epoch, List.of(KEYS.from(random)));
            case 6 ->
                    new RegisterRequest.ListRegisters(
                            new PeerRequest.ListKeys(
                                    id,
                                    epoch,
                                    PartitionId.of(random.nextInt(4_096)),
                                    KEYS.from(random).bucket(),
                                    BYTES.from(random),
                                    random.nextBoolean() ? BYTES.from(random) : null,
                                    random.nextInt(Integer.MAX_VALUE)));
            case 7 -> {
                List<RegisterReply.Listed.Entry> entries =
                        Stream.generate(() ->
                                        new RegisterReply.Listed.Entry(
                                                KEYS.from(random).bytes(),
                                                ballot(random),
                                                random.nextBoolean()))
                                .limit(random.nextInt(5))
                                .toList();
                boolean hasMore = !entries.isEmpty() && random.nextBoolean();
                yield new RegisterReply.Listed(id, epoch, entries, hasMore);
            }
            case 4 ->
                    new RegisterRequest.Fetch(
                            id,
                            epoch,
                            PartitionId.of(random.nextInt(4_096)),
                            random.nextBoolean() ? KEYS.from(random) : null,
                            random.nextBoolean());
            case 5 ->
                    new RegisterReply.Registers(
                            id,
                            epoch,
                            List.of(
                                    new RegisterReply.Registers.Held(
                                            KEYS.from(random),
                                            new AcceptorRequest.Copy(
                                                    ballot(random), state(random)))),
                            random.nextBoolean() ? KEYS.from(random) : null);
            case 0 ->
                    new RegisterRequest.Ask(
                            id, epoch, KEYS.from(random), request(random), timeoutMillis);
            case 1 ->
                    new RegisterRequest.Propose(
                            id,
                            epoch,
                            KEYS.from(random),
                            action(random),
                            fence(random),
                            timeoutMillis,
                            random.nextBoolean());
            case 2 -> new RegisterReply.AcceptorResponse(id, epoch, answer(random));
            default -> new RegisterReply.ProposeReply(id, epoch, outcome(random));
        };
    }
}
