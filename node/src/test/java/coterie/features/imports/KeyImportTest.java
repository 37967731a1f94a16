package coterie.features.imports;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ImportOutcome;
import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.update.Change;
import coterie.storage.version.Attempt;
import coterie.storage.version.Content;
import coterie.storage.version.FinishedWrites;
import coterie.storage.version.Receipt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Imports of one key on four nodes, of which the last is no replica. */
class KeyImportTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final ImportOutcome UNSAFE =
            new ImportOutcome.Attempted(
                    new WriteOutcome.Rejected(Change.UnsafeResend.UNSAFE_RESEND));

    /** What a key can hold, and how a client sees it. */
    enum Kind {
        NOTHING("[]", Tombstone.TOMBSTONE),
        PLAIN("[a]", plain('a')),
        OTHER_PLAIN("[z]", plain('z')),
        SIBLINGS("[a, b, b]", plain('a'), plain('b'), plain('b')),
        MAP("[]{n=5}{s=[x]}", counter(5), MapEntry.element("s", "x").toContent()),
        OTHER_MAP("[]{n=7}{}", counter(7)),
        HUGE_COUNTER(
                "[]{n=18446744073709551616}{}",
                new MapEntry(MapEntry.Kind.COUNTER, "n", "", BigInteger.TWO.pow(64), 0)
                        .toContent()),
        MAP_BESIDE_PLAIN("[a]{n=5}{}", plain('a'), counter(5));

        final String text;

        @SuppressWarnings("ImmutableEnumChecker")
        final KeyWrite.Restore values;

        Kind(String text, Value... values) {
            this.text = text;
            this.values = new KeyWrite.Restore(List.of(values), Value.NEVER);
        }
    }

    private final ScriptedCluster cluster = new ScriptedCluster(4, 4);
    private final List<String> nodes =
            TestRings.primaries(cluster.membership().ring(), KEY, 4).stream()
                    .map(NodeId::value)
                    .toList();

    KeyImportTest() {
        cluster.advanceMillis(10_000);
        cluster.grantClusterTime();
    }

    private static Value plain(char letter) {
        return new Content("a/b", new byte[] {(byte) letter});
    }

    private static Value counter(long total) {
        return MapEntry.counter("n", "id" + total, total).toContent();
    }

    private static ImportRequest request(
            Kind kind, boolean keepsExisting, @Nullable Attempt attempt) {
        return new ImportRequest(
                KEY,
                kind.values,
                null,
                WriteOptions.DEFAULT.withAttempt(attempt),
                keepsExisting,
                false,
                TIMEOUT_NANOS);
    }

    private List<ImportOutcome> start(int node, ImportRequest request) {
        List<ImportOutcome> outcomes = new ArrayList<>();
        cluster.node(nodes.get(node)).ordinaryKeys().importKey(request, outcomes::add);
        return outcomes;
    }

    private ImportOutcome send(int node, ImportRequest request) {
        List<ImportOutcome> outcomes = start(node, request);
        cluster.advanceMillis(200);
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private ImportOutcome replaceWith(Kind kind) {
        return send(3, request(kind, false, null));
    }

    private static void assertStored(ImportOutcome outcome) {
        assertThat(((ImportOutcome.Attempted) outcome).outcome())
                .isInstanceOf(WriteOutcome.Written.class);
    }

    private String read() {
        List<ReadOutcome> outcomes = new ArrayList<>();
        cluster.node(nodes.getLast())
                .ordinaryKeys()
                .get(
                        new GetRequest(
                                KEY, null, null, ReplicaCount.Symbolic.ALL, null, TIMEOUT_NANOS),
                        outcomes::add);
        cluster.advanceMillis(200);
        Siblings siblings = ((ReadOutcome.Read) outcomes.getFirst()).siblings();
        List<String> letters =
                siblings.values().stream()
                        .map(Sibling::value)
                        .filter(value ->
                                value instanceof Content
                                        && !value.isMapEntry()
                                        && !value.outlivesMap())
                        .map(value -> Character.toString(((Content) value).bytes()[0]))
                        .sorted()
                        .toList();
        MapView map = MapView.of(siblings);
        return letters
                + (siblings.hasMapEntries() && !siblings.isAbsent()
                        ? "" + map.counters() + map.sets()
                        : "");
    }

    private void increment(String id) {
        KeyWrite update =
                new KeyWrite.UpdateMap(
                        new MapUpdate(
                                        List.of(MapEntry.counter("n", id, 2)),
                                        List.of(),
                                        List.of(),
                                        1 << 20)
                                .withReceipt(id.isEmpty() ? null : new Receipt(id.hashCode(), 1)));
        cluster.node(nodes.getFirst())
                .ordinaryKeys()
                .put(
                        new PutRequest(
                                KEY, update, null, null, WriteOptions.DEFAULT, TIMEOUT_NANOS, null),
                        _ -> {});
        cluster.advanceMillis(200);
    }

    @ParameterizedTest
    @EnumSource
    void anyKindReplacesAnyOtherInOneWrite(Kind from) {
        for (Kind to : Kind.values()) {
            replaceWith(from);
            assertThat(read()).isEqualTo(from.text);
            cluster.clearSentMessages();

            ImportOutcome outcome = replaceWith(to);

            assertThat(read()).as("%s to %s", from, to).isEqualTo(to.text);
            assertThat(outcome instanceof ImportOutcome.Unchanged).isEqualTo(from == to);
            assertThat(cluster.sentBy(nodes.getLast(), WriteRequest.ForwardWrite.class))
                    .hasSize(from == to ? 0 : 1);
        }
    }

    @Test
    void crashAtAnyMomentLeavesTheOldValuesOrTheNewOnes() {
        for (int millis = 0; millis < 14; millis++) {
            replaceWith(Kind.PLAIN);
            var _ = start(3, request(Kind.MAP, false, null));
            cluster.advanceMillis(millis);
            cluster.crash(nodes.getLast());
            cluster.start(nodes.getLast());
            cluster.advanceMillis(3_000);

            assertThat(read()).isIn(Kind.PLAIN.text, Kind.MAP.text);
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NOTHING", mode = EnumSource.Mode.EXCLUDE)
    void onlyAMissingKeyIsAddedOnRequest(Kind kind) {
        assertStored(send(0, request(kind, true, null)));

        for (Kind other : Kind.values()) {
            assertThat(send(1, request(other, true, null)))
                    .isInstanceOf(
                            other == kind
                                    ? ImportOutcome.Unchanged.class
                                    : ImportOutcome.Kept.class);
        }
        assertThat(read()).isEqualTo(kind.text);
    }

    @ParameterizedTest
    @EnumSource(names = "NOTHING", mode = EnumSource.Mode.EXCLUDE)
    void concurrentImportsStoreTheValuesOnce(Kind kind) {
        for (Kind before : Kind.values()) {
            replaceWith(before);

            List<List<ImportOutcome>> outcomes =
                    Stream.of(0, 1, 2, 3)
                            .map(node -> start(node, request(kind, false, null)))
                            .toList();
            cluster.advanceMillis(5_000);

            assertThat(outcomes)
                    .allSatisfy(one -> {
                        if (!(one.getFirst() instanceof ImportOutcome.Unchanged)) {
                            assertStored(one.getFirst());
                        }
                    });
            assertThat(read()).as("after %s", before).isEqualTo(kind.text);
        }
    }

    @ParameterizedTest
    @EnumSource
    void lateAttemptChangesNothingAfterItsResend(Kind kind) {
        long id = 0;
        for (Kind before : Kind.values()) {
            replaceWith(before);
            assertStored(send(3, request(kind, false, new Attempt(++id, 2))));
            replaceWith(Kind.OTHER_PLAIN);

            ImportOutcome late = send(0, request(kind, false, new Attempt(id, 1)));

            assertThat(late)
                    .isEqualTo(
                            new ImportOutcome.Attempted(
                                    new WriteOutcome.Rejected(Change.Cancelled.CANCELLED)));
            assertThat(read()).isEqualTo(Kind.OTHER_PLAIN.text);
        }
    }

    @Test
    void resendKeepsAnIncrementThatFollowedItsFirstAttempt() {
        assertStored(send(0, request(Kind.OTHER_MAP, false, new Attempt(7, 1))));
        increment("later");

        ImportOutcome resent = send(1, request(Kind.OTHER_MAP, false, new Attempt(7, 2)));

        assertThat(read()).isEqualTo("[]{n=9}{}");
        assertThat(resent).isInstanceOf(ImportOutcome.Unchanged.class);
    }

    @ParameterizedTest
    @EnumSource
    void resendKeepsWhateverFollowedItsFirstAttempt(Kind kind) {
        long id = 0;
        for (Kind before : List.of(Kind.OTHER_PLAIN, Kind.OTHER_MAP)) {
            for (Kind later : Kind.values()) {
                replaceWith(before == kind ? Kind.NOTHING : before);
                assertStored(send(0, request(kind, false, new Attempt(++id, 1))));
                replaceWith(later);

                ImportOutcome resent = resend(kind, id, 500);

                assertThat(read()).as("%s, then %s", before, later).isEqualTo(later.text);
                if (!(resent instanceof ImportOutcome.Unchanged)) {
                    assertStored(resent);
                }
            }
        }
    }

    @Test
    void resendFailsIfTheKeyHasForgottenThatItHadTheValue() {
        assertStored(send(0, request(Kind.PLAIN, false, new Attempt(7, 1))));
        for (int i = 0; i <= FinishedWrites.MAX_WRITES; i++) {
            Kind other = i % 2 == 0 ? Kind.OTHER_PLAIN : Kind.PLAIN;
            assertStored(send(0, request(other, false, new Attempt(100 + i, 1))));
        }
        replaceWith(Kind.MAP);

        assertThat(resend(Kind.PLAIN, 7, 5_000)).isEqualTo(UNSAFE);
        assertThat(read()).isEqualTo(Kind.MAP.text);
    }

    @Test
    void resendFailsIfTheContextHadNoRoomToRecordItsFirstAttempt() {
        for (int id = 100; id < 100 + Attempt.MAX_CONTEXT_ENTRIES; id++) {
            Kind other = id % 2 == 0 ? Kind.MAP : Kind.SIBLINGS;
            assertStored(send(0, request(other, false, new Attempt(id, 1))));
        }
        assertStored(send(0, request(Kind.OTHER_MAP, false, new Attempt(7, 1))));
        increment("later");

        assertThat(resend(Kind.OTHER_MAP, 7, 500)).isEqualTo(UNSAFE);
        assertThat(read()).isEqualTo("[]{n=9}{}");
    }

    @Test
    void resendFailsIfItsFirstAttemptIsTooOldToBeRemembered() {
        assertThat(resend(Kind.MAP, 7, CounterFolding.RETRY_WINDOW_MILLIS + 1)).isEqualTo(UNSAFE);
        assertThat(read()).isEqualTo("[]");
    }

    private ImportOutcome resend(Kind kind, long id, long ageMillis) {
        WriteOptions options = WriteOptions.DEFAULT.withAttempt(new Attempt(id, 2), ageMillis);
        return send(
                1, new ImportRequest(KEY, kind.values, null, options, false, false, TIMEOUT_NANOS));
    }

    @Test
    void concurrentImportsWithAttemptsCountOnce() {
        for (int node = 0; node < 4; node++) {
            var _ = start(node, request(Kind.MAP, false, new Attempt(node + 1, 1)));
        }
        cluster.advanceMillis(5_000);

        assertThat(read()).isEqualTo(Kind.MAP.text);
    }

    /** One replica misses each change between two imports. */
    @Test
    void counterHasTheImportedTotalWhateverCameBefore() {
        SplittableRandom random = new SplittableRandom(1);
        for (int step = 0; step < 200; step++) {
            String stale = nodes.get(random.nextInt(1, 3));
            replaceWith(Kind.MAP);
            assertThat(read()).as("step %s", step).isEqualTo(Kind.MAP.text);
            cluster.setMessageFilter((to, message) ->
                    !(to.value().equals(stale) && message instanceof WriteRequest));
            switch (random.nextInt(4)) {
                case 0 -> send(0, request(Kind.NOTHING, false, null));
                case 1 -> send(0, request(Kind.OTHER_MAP, false, null));
                default -> increment(random.nextBoolean() ? "" : "step" + step);
            }
            cluster.advanceMillis(2_000);
            cluster.setMessageFilter((_, _) -> true);
            if (random.nextInt(5) == 0) {
                cluster.jumpWallClocks(CounterFolding.RETRY_WINDOW_MILLIS);
                cluster.grantClusterTime();
                nodes.forEach(node -> cluster.node(node).repair().startRound(_ -> {}));
                cluster.advanceMillis(10_000);
            }
        }
    }

    @Test
    void addingAMissingMapKeepsAnIncrementThatArrivesMeanwhile() {
        for (int millis = 0; millis < 10; millis++) {
            replaceWith(Kind.NOTHING);

            List<ImportOutcome> outcomes = start(3, request(Kind.OTHER_MAP, true, null));
            cluster.advanceMillis(millis);
            increment("at" + millis);

            boolean isKept = outcomes.getFirst() instanceof ImportOutcome.Kept;
            assertThat(read()).isEqualTo(isKept ? "[]{n=2}{}" : "[]{n=9}{}");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "SIBLINGS", "MAP"})
    void lostKeyIsImportedOnlyIfNoReplicaCanStillHaveIt(Kind kind) {
        replaceWith(Kind.OTHER_PLAIN);
        nodes.subList(0, 3).forEach(node -> cluster.corrupt(node, KEY));
        cluster.isolate(nodes.get(2));
        List<ImportOutcome> outcomes = start(0, request(kind, true, new Attempt(7, 1)));
        cluster.advanceMillis(6_000);
        assertThat(((ImportOutcome.Attempted) outcomes.getFirst()).outcome())
                .isInstanceOf(Failure.class);

        cluster.reconnect(nodes.get(2));
        cluster.advanceMillis(20_000);
        var _ =
                start(
                        0,
                        request(
                                Kind.NOTHING,
                                true,
                                null)); // lets every replica find its corruption
        cluster.advanceMillis(20_000);

        assertStored(send(0, request(kind, true, new Attempt(8, 1))));
        assertThat(read()).isEqualTo(kind.text);
    }

    @Test
    void siblingsBeyondTheLimitNeedAWaiver() {
        KeyWrite.Restore values =
                new KeyWrite.Restore(Collections.nCopies(101, plain('a')), Value.NEVER);

        assertThat(
                        send(
                                0,
                                new ImportRequest(
                                        KEY,
                                        values,
                                        null,
                                        WriteOptions.DEFAULT,
                                        false,
                                        false,
                                        TIMEOUT_NANOS)))
                .isEqualTo(
                        new ImportOutcome.Attempted(
                                new WriteOutcome.Rejected(new Change.TooManySiblings(100))));
        assertThat(read()).isEqualTo("[]");
        assertStored(
                send(
                        0,
                        new ImportRequest(
                                KEY,
                                values,
                                null,
                                WriteOptions.DEFAULT,
                                false,
                                true,
                                TIMEOUT_NANOS)));
    }

    @Test
    void keyThatCannotBeReadIsNotWritten() {
        replaceWith(Kind.PLAIN);
        cluster.stop(nodes.get(1));
        cluster.stop(nodes.get(2));

        List<ImportOutcome> outcomes = start(0, request(Kind.MAP, false, null));
        cluster.advanceMillis(6_000);

        assertThat(((ImportOutcome.Attempted) outcomes.getFirst()).outcome())
                .isInstanceOf(Failure.class);
        assertThat(cluster.readLocal(nodes.getFirst(), KEY).siblings().hasMapEntries()).isFalse();
    }
}
