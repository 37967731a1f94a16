package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.Command;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletes, overwrites and touches through n1, which has missed the value that n2 and n3 store. */
class ReadBeforeWriteTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final Content OLD = new Content("a/b", new byte[] {1});
    private static final Content NEW = new Content("a/b", new byte[] {2});

    private final ScriptedCluster cluster = new ScriptedCluster(3, 4);

    @BeforeEach
    void storeOldValue() {
        cluster.advanceMillis(10_000);
        List.of("n2", "n3")
                .forEach(node ->
                        cluster.store(node, KEY, ShardFixture.siblingsWithCounter(1, OLD), 3));
    }

    private static PutRequest put(Value value) {
        return new PutRequest(
                KEY, value, null, null, ReplicaCount.Symbolic.ONE, null, 1_000_000_000L);
    }

    private WriteOutcome.Written write(PutRequest request) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        cluster.node("n1").ordinaryKeys().put(request, outcomes::add);
        cluster.advanceMillis(1_100);
        assertThat(outcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
        return (WriteOutcome.Written) outcomes.getFirst();
    }

    private List<Value> storedValues() {
        return cluster.readLocal("n2", KEY).siblings().values().stream()
                .map(Sibling::value)
                .toList();
    }

    @Test
    void deleteRemovesWhatItsCoordinatorLacks() {
        assertThat(write(put(Tombstone.TOMBSTONE)).isPartial()).isFalse();

        assertThat(storedValues()).containsExactly(Tombstone.TOMBSTONE);
        // The second read tells the replica whether it removes counts that it has missed.
        assertThat(cluster.sentBy("n1", ReplicaRead.class)).hasSize(2);
        assertThat(cluster.sentBy("n1", WriteRequest.Replicate.class)).hasSize(2);
    }

    @Test
    void writeWithAContextReadsNothingAndReplacesOnlyThat() {
        write(put(NEW));

        assertThat(
                        write(
                                        put(Tombstone.TOMBSTONE)
                                                .withContext(CausalContext.EMPTY, null)
                                                .withOverwrite(true))
                                .siblingCount())
                .isEqualTo(2);
        assertThat(cluster.sentBy("n1", ReplicaRead.class)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sloppyOverwriteThatMissesRReplacesWhatItFoundAndSaysSo(boolean isSilent) {
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                3,
                                ReplicaCount.Symbolic.ALL,
                                ReplicaCount.Symbolic.ONE,
                                Quorum.Kind.SLOPPY,
                                BucketProperties.Conflict.SIBLINGS)));
        if (isSilent) {
            cluster.setMessageFilter((to, _) -> !to.value().equals("n3"));
        } else {
            cluster.crash("n3");
        }

        assertThat(write(put(NEW).withOverwrite(true)).partialRead())
                .isEqualTo(PartialRead.NO_QUORUM);
        assertThat(storedValues()).containsExactly(NEW);
    }

    @Test
    void concurrentOverwritesBecomeSiblings() {
        Content other = new Content("a/b", new byte[] {3});
        cluster.node("n2").ordinaryKeys().put(put(other).withOverwrite(true), _ -> {});

        write(put(NEW).withOverwrite(true));

        assertThat(storedValues()).containsExactlyInAnyOrder(NEW, other);
    }

    @Test
    void touchKeepsTheDot() {

        write(put(OLD).withAction(new KeyWrite.Touch(Value.MAX_EXPIRY_MILLIS)));

        assertThat(storedValues()).containsExactly(OLD.expiringAt(Value.MAX_EXPIRY_MILLIS));
        assertThat(cluster.readLocal("n2", KEY).siblings().values().getFirst().isTouched())
                .isTrue();
    }

    @Test
    void touchRenewsEverySiblingAndItsContextReplacesNone() {
        write(put(NEW));
        long expiry = Value.MAX_EXPIRY_MILLIS;

        CausalContext context = write(put(OLD).withAction(new KeyWrite.Touch(expiry))).context();

        assertThat(storedValues())
                .containsExactlyInAnyOrder(OLD.expiringAt(expiry), NEW.expiringAt(expiry));
        write(put(Tombstone.TOMBSTONE).withContext(context, null));
        assertThat(storedValues()).hasSize(3);
    }

    @Test
    void touchOfSiblingsLosesToADeleteAfterItsRead() {
        write(put(NEW));
        List<Message> held = new ArrayList<>();
        cluster.setMessageFilter((to, message) ->
                !(message instanceof WriteRequest.Replicate
                        && (!to.value().equals("n2") || held.add(message))));
        write(put(OLD).withAction(new KeyWrite.Touch(Value.MAX_EXPIRY_MILLIS)));
        cluster.setMessageFilter((_, _) -> true);
        cluster.node("n3").ordinaryKeys().put(put(Tombstone.TOMBSTONE), _ -> {});
        cluster.advanceMillis(100);

        assertThat(held)
                .isNotEmpty()
                .allSatisfy(message ->
                        cluster.node("n2")
                                .peerListener()
                                .onMessage(ScriptedCluster.id("n1"), message));
        cluster.advanceMillis(100);

        assertThat(storedValues()).containsExactly(Tombstone.TOMBSTONE);
    }

    @Test
    void deleteAtACurrentReplicaNeedsOneRead() {
        cluster.store("n1", KEY, ShardFixture.siblingsWithCounter(1, OLD), 3);

        write(put(Tombstone.TOMBSTONE));

        assertThat(storedValues()).containsExactly(Tombstone.TOMBSTONE);
        assertThat(cluster.sentBy("n1", ReplicaRead.class)).hasSize(1);
    }
}
