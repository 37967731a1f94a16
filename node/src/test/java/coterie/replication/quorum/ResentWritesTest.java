package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.Event;
import coterie.cluster.message.WriteRequest;
import coterie.cluster.metadata.Command;
import coterie.node.ShardFixture;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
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
            ScriptedCluster.primaries(cluster.membership().ring(), KEY, 4).stream()
                    .map(NodeId::value)
                    .toList();

    enum Ignoring {
        DELETE,
        TOUCH,
        OVERWRITE,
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
    void resendReplacesEarlierAttemptsAndRejectsLateOnes() {
        send(request(PUT, 7, 1));
        send(request(PUT, 8, 1));

        WriteOutcome.Written resent = (WriteOutcome.Written) send(request(PUT, 7, 3));

        assertThat(new Attempt(7, 2).isCancelledIn(resent.context())).isTrue();
        assertThat(send(request(PUT, 7, 2)))
                .isEqualTo(new WriteOutcome.Rejected(Change.Cancelled.CANCELLED));
        assertThat(stored().values())
                .extracting(Sibling::tag)
                .containsExactlyInAnyOrder(new Attempt(8, 1), new Attempt(7, 3));
    }

    @ParameterizedTest
    @EnumSource
    void otherWritesIgnoreTheAttempt(Ignoring write) {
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
        } else if (write == Ignoring.TOUCH) {
            send(request(PUT, 1, 1).withOptions(WriteOptions.DEFAULT));
        }
        KeyWrite action =
                switch (write) {
                    case DELETE -> KeyWrite.Store.DELETE;
                    case TOUCH -> new KeyWrite.Touch(Value.MAX_EXPIRY_MILLIS);
                    case INCREMENT ->
                            adding(List.of(MapEntry.flag("f"), MapEntry.counter("n", "", 1)));
                    case REMOVAL ->
                            new KeyWrite.UpdateMap(
                                    new MapUpdate(List.of(), List.of(), List.of("f"), 1 << 20));
                    case OVERWRITE, LAST_WRITE_WINS -> PUT;
                };

        assertThat(send(request(action, 7, 2).withOverwrite(write == Ignoring.OVERWRITE)))
                .isInstanceOf(WriteOutcome.Written.class);

        assertThat(new Attempt(7, 1).isCancelledIn(stored().context())).isFalse();
        assertThat(stored().values()).extracting(Sibling::tag).containsOnlyNulls();
    }

    @Test
    void fullContextTakesNoNewCancellationButExtendsOneThatItHas() {
        for (int id = 1; id <= 100; id++) {
            assertThat(send(request(PUT, -id, 2).withContext(stored().context(), null)))
                    .isInstanceOf(WriteOutcome.Written.class);
        }
        send(request(PUT, -1, 3));

        long cancellations =
                stored().context().vector().stream()
                        .map(dot -> dot.actor().incarnation())
                        .filter(id -> id < 0 && id >= -100)
                        .count();
        assertThat(cancellations)
                .isBetween(Attempt.MAX_CONTEXT_ENTRIES - 3L, Attempt.MAX_CONTEXT_ENTRIES - 1L);
        assertThat(cluster.count(Event.CANCELLATION_OMITTED)).isEqualTo(100 - cancellations);
        assertThat(new Attempt(-1, 2).isCancelledIn(stored().context())).isTrue();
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
