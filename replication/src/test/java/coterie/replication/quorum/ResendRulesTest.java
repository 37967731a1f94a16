package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.shard.ShardContext;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.storage.MapReplica;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.FinishedWrites;
import coterie.storage.version.Receipt;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResendRulesTest {

    private static final Content VALUE = new Content("t", new byte[1]);
    private static final Attempt RESEND = new Attempt(7, 2);
    private static final Receipt RECEIPT = new Receipt(1, 2);
    private static final MapUpdate FLAG = MapReplica.adding(MapEntry.flag("f"));
    private static final MapUpdate COUNT = MapReplica.adding(MapEntry.counter("c", "", 1));
    private static final MapUpdate CLEAR = MapReplica.clearing("f");

    private @Nullable CausalContext context = CausalContext.EMPTY;
    private BucketProperties.Conflict conflict = BucketProperties.Conflict.SIBLINGS;
    private boolean storesReceipts = true;

    private @Nullable PutRequest prepare(KeyWrite action, @Nullable Attempt attempt, long age) {
        ReplicaCount two = ReplicaCount.Symbolic.QUORUM;
        WriteOptions options = WriteOptions.DEFAULT.withOverwrite(true).withAttempt(attempt, age);
        return ResendRules.prepare(
                new PutRequest(ShardFixture.key(1), action, context, null, options, 1, null),
                new BucketProperties(3, two, two, Quorum.Kind.STRICT, conflict),
                storesReceipts);
    }

    private static KeyWrite action(String name) {
        return switch (name) {
            case "put" -> new KeyWrite.Store(VALUE);
            case "delete" -> KeyWrite.Store.DELETE;
            case "touch" -> new KeyWrite.Touch(1);
            case "flag" -> new KeyWrite.UpdateMap(FLAG);
            case "count" -> new KeyWrite.UpdateMap(COUNT);
            case "count with receipt" -> new KeyWrite.UpdateMap(COUNT.withReceipt(RECEIPT));
            case "clear with receipt" -> new KeyWrite.UpdateMap(CLEAR.withReceipt(RECEIPT));
            default -> throw new IllegalArgumentException(name);
        };
    }

    @ParameterizedTest
    @CsvSource({
        // action, has a context, conflicts, cluster version 0.11, result
        "put, true, SIBLINGS, true, described",
        "put, false, SIBLINGS, true, described",
        "put, true, SIBLINGS, false, cancels",
        "put, false, SIBLINGS, false, rejected",
        "put, true, LAST_WRITE_WINS, true, rejected",
        "delete, true, SIBLINGS, false, untagged",
        "delete, false, SIBLINGS, false, rejected",
        "delete, true, LAST_WRITE_WINS, false, rejected",
        "touch, true, SIBLINGS, true, described",
        "touch, true, SIBLINGS, false, rejected",
        "flag, false, SIBLINGS, true, cancels",
        "count, true, SIBLINGS, true, rejected",
        "count with receipt, false, SIBLINGS, false, untagged",
        "clear with receipt, false, SIBLINGS, true, untagged",
        "clear with receipt, true, SIBLINGS, false, untagged",
        "clear with receipt, false, SIBLINGS, false, rejected"
    })
    void resendIsRejectedUnlessSomethingProtectsIt(
            String name,
            boolean hasContext,
            BucketProperties.Conflict conflicts,
            boolean isCurrent,
            String expected) {
        context = hasContext ? CausalContext.EMPTY : null;
        conflict = conflicts;
        storesReceipts = isCurrent;

        PutRequest prepared = prepare(action(name), RESEND, 1);

        if (expected.equals("rejected")) {
            assertThat(prepared).isNull();
        } else if (expected.equals("described")) {
            assertThat(prepared.options().attempt().hasDigest()).isTrue();
        } else {
            assertThat(prepared.options().attempt())
                    .isEqualTo(expected.equals("cancels") ? RESEND : null);
        }
    }

    @Test
    void protectionEndsWithTheRetryWindow() {
        long window = CounterFolding.RETRY_WINDOW_MILLIS;

        assertThat(prepare(action("put"), RESEND, window)).isNotNull();
        assertThat(prepare(action("put"), RESEND, window + 1)).isNull();
    }

    @Test
    void firstAttemptOrAResendOfUnknownAgeNeedsNoProtection() {
        assertThat(prepare(action("count"), new Attempt(7, 1), 1)).isNotNull();
        assertThat(prepare(action("count"), RESEND, WriteOptions.UNKNOWN_AGE)).isNotNull();
    }

    @Test
    void receiptIsDroppedUntilTheClusterCanStoreIt() {
        KeyWrite withReceipt = action("count with receipt");
        assertThat(prepare(withReceipt, null, 0).action()).isEqualTo(withReceipt);

        storesReceipts = false;

        assertThat(prepare(withReceipt, null, 0).action()).isEqualTo(action("count"));
    }

    @Test
    void resendIsUnsafeIfItsCancellationHasNoRoomAndItStatesAnAge() {
        ShardContext shard = new ShardFixture(2, 8).n1().context();
        List<Dot> dots =
                IntStream.range(100, 100 + Attempt.MAX_CONTEXT_ENTRIES)
                        .mapToObj(actor -> new Dot(new Actor(actor, 1), 1))
                        .toList();
        Siblings crowded = Siblings.of(CausalContext.of(dots, List.of()), List.of());
        WriteOptions aged = WriteOptions.DEFAULT.withAttempt(RESEND, 1);

        assertThat(ResendRules.isUnsafe(shard, aged, crowded)).isTrue();
        assertThat(ResendRules.isUnsafe(shard, aged, Siblings.NONE)).isFalse();
        assertThat(ResendRules.isUnsafe(shard, WriteOptions.DEFAULT.withAttempt(RESEND), crowded))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"1000, false", "20000, true", "-1, true"})
    void resendIsUnsafeIfTheKeyHasForgottenWritesSinceItsFirstAttempt(long age, boolean isUnsafe) {
        ShardFixture fixture = new ShardFixture(2, 8);
        List<Long> tooMany = LongStream.rangeClosed(0, FinishedWrites.MAX_WRITES).boxed().toList();
        Siblings busy =
                ShardFixture.siblingsWithCounter(1)
                        .withFinished(
                                FinishedWrites.NONE.plus(tooMany, fixture.wallMillis() - 10_000));
        WriteOptions options = WriteOptions.DEFAULT.withAttempt(RESEND, age);

        assertThat(ResendRules.isUnsafe(fixture.n1().context(), options, busy)).isEqualTo(isUnsafe);
    }

    @ParameterizedTest
    @CsvSource({"put, false", "count, true"})
    void requestThatNeedsNoChangeIsNotCopied(String name, boolean isCurrent) {
        Key key = ShardFixture.key(1);
        PutRequest request =
                new PutRequest(key, action(name), null, null, WriteOptions.DEFAULT, 1, null);

        assertThat(ResendRules.prepare(request, BucketProperties.DEFAULT, isCurrent))
                .isSameAs(request);
    }
}
