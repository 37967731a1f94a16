package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.Event;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import coterie.storage.update.Observation;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.FinishedWrites;
import coterie.storage.version.Receipt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Which writes a resend cancels. They go through a node that is no replica, and must forward them.
 */
class ResentWritesTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final KeyWrite PUT = new KeyWrite.Store(new Content("a/b", new byte[] {1}));
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private final ScriptedCluster cluster = new ScriptedCluster(4, 4);
    private final List<String> nodes =
            TestRings.primaries(cluster.membership().ring(), KEY, 4).stream()
                    .map(NodeId::value)
                    .toList();

    enum Ignoring {
        LAST_WRITE_WINS,
        INCREMENT,
        REMOVAL
    }

    @BeforeEach
    void awaitStartup() {
        cluster.advanceMillis(10_000);
    }

    private static KeyWrite adding(List<MapEntry> entries) {
        return new KeyWrite.UpdateMap(new MapUpdate(entries, List.of(), List.of(), 1 << 20));
    }

    private static PutRequest request(KeyWrite action, long id, int number) {
        return new PutRequest(
                KEY,
                action,
                null,
                null,
                WriteOptions.DEFAULT.withAttempt(new Attempt(id, number)),
                TIMEOUT_NANOS,
                null);
    }

    private WriteOutcome send(PutRequest request) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        cluster.node(nodes.getLast()).ordinaryKeys().put(request, outcomes::add);
        cluster.advanceMillis(100);
        return outcomes.getFirst();
    }

    private Siblings stored() {
        return cluster.readLocal(nodes.get(1), KEY).siblings();
    }

    @Test
    void resendRejectsEarlierAttemptsThatArriveLate() {
        send(request(PUT, 8, 1));

        WriteOutcome.Written resent = (WriteOutcome.Written) send(request(PUT, 7, 3));

        assertThat(new Attempt(7, 2).isCancelledIn(resent.context())).isTrue();
        assertThat(send(request(PUT, 7, 2)))
                .isEqualTo(new WriteOutcome.Rejected(Change.Cancelled.CANCELLED));
        assertThat(stored().values())
                .extracting(sibling -> String.valueOf(sibling.tag()))
                .containsExactlyInAnyOrder(
                        new Attempt(8, 1).toString(), new Attempt(7, 3).toString());
    }

    @Test
    void resendFindsAnAttemptThatItsCoordinatorHasMissed() {
        cluster.isolate(nodes.getFirst());
        cluster.advanceMillis(3_000);
        cluster.setMessageFilter((_, message) ->
                !(message instanceof WriteRequest.DeliverHint
                        || message instanceof RepairRequest<?>));
        send(request(PUT, 7, 1));
        send(request(KeyWrite.Store.DELETE, 8, 1));
        cluster.reconnect(nodes.getFirst());
        cluster.advanceMillis(3_000);
        assertThat(cluster.readLocal(nodes.getFirst(), KEY).siblings().hasNoWrite()).isTrue();

        cluster.node(nodes.getFirst()).ordinaryKeys().put(request(PUT, 7, 2), _ -> {});
        cluster.advanceMillis(100);

        assertThat(cluster.readLocal(nodes.getFirst(), KEY).siblings()).isEqualTo(stored());
        assertThat(stored().isAbsent()).isTrue();
    }

    @Test
    void resendFailsIfTheKeyMayHaveForgottenItsFirstAttempt() {
        for (int id = 1; id <= FinishedWrites.MAX_WRITES + 2; id++) {
            send(request(PUT, id, 1).withOverwrite(true));
        }
        Siblings before = stored();

        assertThat(send(aged(request(PUT, 1, 2).withOverwrite(true), 2_000)))
                .isEqualTo(ResendRules.UNSAFE);
        assertThat(send(aged(request(PUT, 2, 2).withOverwrite(true), 2_000)))
                .isInstanceOf(WriteOutcome.Written.class);
        assertThat(stored()).isEqualTo(before);
        // This one's context shows that it follows every forgotten write.
        assertThat(
                        send(
                                aged(request(PUT, 99, 2), 2_000)
                                        .withContext(before.context(), null)
                                        .withObserved(Observation.of(before))))
                .isInstanceOf(WriteOutcome.Written.class);
        cluster.advanceMillis(5_000);
        assertThat(send(aged(request(PUT, 100, 2).withOverwrite(true), 100)))
                .isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void heartbeatsLeaveFewCopiesAndEachCanBeResentAfterADelete() {
        KeyWrite heartbeat =
                new KeyWrite.Store(new Content("a/b", new byte[] {1}, Value.MAX_EXPIRY_MILLIS));
        for (int id = 1; id <= 10; id++) {
            send(request(heartbeat, id, 1));
            assertThat(stored().values()).hasSizeBetween(1, 3);
        }
        send(request(KeyWrite.Store.DELETE, 11, 1));

        for (int id = 1; id <= 10; id++) {
            assertThat(send(request(heartbeat, id, 2))).isInstanceOf(WriteOutcome.Written.class);
        }
        assertThat(stored().isAbsent()).isTrue();
    }

    private static PutRequest aged(PutRequest request, long ageMillis) {
        return request.withOptions(
                request.options().withAttempt(request.options().attempt(), ageMillis));
    }

    @Test
    void clusterOfTheLastReleaseStoresNothingNewAndRejectsAResendThatWouldNeedIt() {
        ScriptedCluster held = new ScriptedCluster(3, 4, ClusterVersion.PREVIOUS);
        held.advanceMillis(10_000);
        List<WriteOutcome> outcomes = new ArrayList<>();
        for (PutRequest request :
                List.of(
                        aged(request(PUT, 7, 2), 1),
                        request(KeyWrite.Store.DELETE, 8, 1),
                        aged(request(KeyWrite.Store.DELETE, 8, 2), 1),
                        request(
                                new KeyWrite.UpdateMap(
                                        new MapUpdate(
                                                        List.of(MapEntry.flag("f")),
                                                        List.of(),
                                                        List.of(),
                                                        1 << 20)
                                                .withReceipt(new Receipt(1, 1))),
                                9,
                                1))) {
            held.node("n1").ordinaryKeys().put(request, outcomes::add);
            held.advanceMillis(100);
        }
        Siblings stored = held.readLocal("n2", KEY).siblings();

        assertThat(((WriteOutcome.Written) outcomes.getFirst()).observed().isEmpty()).isTrue();
        assertThat(outcomes.get(2)).isEqualTo(ResendRules.UNSAFE);
        assertThat(stored.finished().isEmpty()).isTrue();
        assertThat(stored.values()).extracting(Sibling::tag).containsExactly(new Attempt(9, 1));
    }

    @ParameterizedTest
    @EnumSource
    void otherWritesIgnoreTheAttemptUnlessItStatesItsAge(Ignoring write) {
        BucketProperties defaults = BucketProperties.DEFAULT;
        if (write == Ignoring.LAST_WRITE_WINS) {
            cluster.applyMetadata(
                    new Command.SetBucket(
                            "b",
                            new BucketProperties(
                                    3,
                                    defaults.r(),
                                    defaults.w(),
                                    defaults.kind(),
                                    BucketProperties.Conflict.LAST_WRITE_WINS),
                            true));
            cluster.advanceMillis(1);
        }
        KeyWrite action =
                switch (write) {
                    case INCREMENT ->
                            adding(List.of(MapEntry.flag("f"), MapEntry.counter("n", "", 1)));
                    case REMOVAL ->
                            new KeyWrite.UpdateMap(
                                    new MapUpdate(List.of(), List.of(), List.of("f"), 1 << 20));
                    case LAST_WRITE_WINS -> PUT;
                };

        assertThat(send(aged(request(action, 7, 2), 1))).isEqualTo(ResendRules.UNSAFE);
        assertThat(send(request(action, 7, 2))).isInstanceOf(WriteOutcome.Written.class);

        assertThat(new Attempt(7, 1).isCancelledIn(stored().context())).isFalse();
        assertThat(stored().values()).extracting(Sibling::tag).containsOnlyNulls();
    }

    @Test
    void fullContextTakesNoNewCancellation() {
        for (int id = 1; id <= 100; id++) {
            assertThat(
                            send(
                                    request(PUT, -id, 2)
                                            .withContext(stored().context(), null)
                                            .withObserved(Observation.of(stored()))))
                    .isInstanceOf(WriteOutcome.Written.class);
        }

        long cancellations =
                stored().context().vector().stream()
                        .map(dot -> dot.actor().incarnation())
                        .filter(id -> id < 0 && id >= -100)
                        .count();
        assertThat(cancellations)
                .isBetween(Attempt.MAX_CONTEXT_ENTRIES - 3L, Attempt.MAX_CONTEXT_ENTRIES - 1L);
        assertThat(cluster.count(Event.CANCELLATION_OMITTED)).isEqualTo(100 - cancellations);
        assertThat(new Attempt(-1, 1).isCancelledIn(stored().context())).isTrue();
        assertThat(send(aged(request(PUT, 101, 2), 1).withObserved(Observation.of(stored()))))
                .isEqualTo(ResendRules.UNSAFE);
    }

    @Test
    void tagsOfAFullMapSurviveACrashAndItsResendNeedsNoRoom() {
        send(
                request(
                        adding(
                                IntStream.range(1, MapUpdate.MAX_ENTRIES)
                                        .mapToObj(i -> MapEntry.element("set", "e" + i))
                                        .toList()),
                        6,
                        1));
        KeyWrite last = adding(List.of(MapEntry.flag("last")));
        send(request(last, 7, 1));
        cluster.clearSentMessages();

        assertThat(send(request(last, 7, 2))).isInstanceOf(WriteOutcome.Written.class);
        cluster.crash(nodes.get(1));
        cluster.start(nodes.get(1));

        assertThat(nodes)
                .allSatisfy(node ->
                        assertThat(cluster.sentBy(node, WriteRequest.ReplicatePatch.class))
                                .isEmpty());
        assertThat(stored().values().stream().map(Sibling::tag).distinct())
                .containsExactlyInAnyOrder(new Attempt(6, 1), new Attempt(7, 2));
        assertThat(stored().values()).hasSize(MapUpdate.MAX_ENTRIES);
    }

    @Test
    void deleteCoversWhatARecordWithoutSiblingsHasReplaced() {
        CausalContext replaced = ShardFixture.siblingsWithCounter(1, Tombstone.TOMBSTONE).context();

        nodes.subList(0, 3)
                .forEach(node -> cluster.store(node, KEY, Siblings.of(replaced, List.of()), 3));

        cluster.node(nodes.getLast())
                .ordinaryKeys()
                .put(request(KeyWrite.Store.DELETE, 7, 1), _ -> {});
        cluster.advanceMillis(100);

        assertThat(cluster.sentBy(nodes.getLast(), WriteRequest.ForwardWrite.class))
                .extracting(WriteRequest.ForwardWrite::context)
                .containsExactly(replaced);
    }

    @Test
    void resendToALargeMapSendsNoPatchEvenIfItsFirstAttemptNeverArrived() {
        send(
                request(
                        adding(
                                IntStream.range(0, 100)
                                        .mapToObj(i -> MapEntry.flag("f" + i))
                                        .toList()),
                        6,
                        1));

        send(request(adding(List.of(MapEntry.flag("resent"))), 7, 2));

        assertThat(stored().values()).hasSize(101);
        assertThat(nodes)
                .flatMap(node -> cluster.sentBy(node, WriteRequest.ReplicatePatch.class))
                .isEmpty();
    }
}
