package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.metadata.Command;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When changed bucket properties are in force, and when the earlier n is cleared. */
class BucketChangeTest {

    private static final Command.OnBucket SET_N =
            new Command.PatchBucket(
                    Set.of(BucketProperties.Name.N),
                    new Command.SetBucket(
                            KEY.bucket(),
                            new BucketProperties(
                                    1,
                                    ReplicaCount.Symbolic.ONE,
                                    ReplicaCount.Symbolic.ONE,
                                    Quorum.Kind.STRICT,
                                    BucketProperties.Conflict.SIBLINGS)));

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);

    /** Returns whether the result is partial. */
    private boolean setN() {
        return (Boolean)
                cluster.sendAndAwait(listener ->
                        cluster.node(0)
                                .changeBucket(
                                        SET_N,
                                        TIMEOUT_NANOS,
                                        (result, isPartial) -> {
                                            assertThat(result)
                                                    .isInstanceOf(ProposalResult.Committed.class);
                                            listener.accept(isPartial);
                                        }));
    }

    private void awaitEnd() {
        for (int step = 0; step < 3_000 && propertiesOn(0).quorumChange().isInProgress(); step++) {
            cluster.advanceMillis(10);
        }
        assertThat(propertiesOn(0).earlierN().values()).isEmpty();
    }

    private BucketProperties propertiesOn(int node) {
        return cluster.node(node).metadata().bucket(KEY.bucket());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aChangeWaitsForAMemberThatMissedIt(int node) {
        long healedAt = cluster.simulation.scheduler().now() + 500 * Scenario.MILLIS;
        cluster.interceptor.dropFilter =
                (to, message) ->
                        message instanceof ConsensusMessage
                                && to.equals(cluster.machines.get(node).id())
                                && cluster.simulation.scheduler().now() < healedAt;

        assertThat(setN()).isFalse();

        assertThat(propertiesOn(node).n()).isEqualTo(1);
        assertThat(propertiesOn(node).earlierN().values()).isEmpty();
    }

    @Test
    void withAMemberDownAChangeIsPartialAndEndsOnlyAfterItsReturn() {
        cluster.machines.get(3).crash();
        cluster.advanceMillis(6_000);

        assertThat(setN()).isTrue();
        cluster.advanceMillis(30_000);
        assertThat(propertiesOn(0).earlierN().values()).containsExactly(3);

        cluster.machines.get(3).start();
        awaitEnd();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordThatTheRemainingReplicaLacksKeepsTheEarlierNUntilItIsCopied(boolean isDeleted) {
        cluster.dropWritesTo(0);
        CausalContext context = cluster.put(1, NamedValues.create("a", 0), null, 2);
        if (isDeleted) {
            cluster.put(1, Tombstone.TOMBSTONE, context, 2);
        }

        cluster.interceptor.dropFilter = (_, message) -> message instanceof RepairRequest;
        assertThat(setN()).isFalse();
        cluster.advanceMillis(30_000);
        assertThat(propertiesOn(0).earlierN().values()).containsExactly(3);

        cluster.dropWritesTo();
        awaitEnd();
        assertThat(cluster.storedSiblings(0)).isEqualTo(cluster.storedSiblings(1));
    }

    @Test
    void aWriteInFlightKeepsTheEarlierN() {
        List<Runnable> delayed = new ArrayList<>();
        cluster.interceptor.dropFilter =
                (to, message) ->
                        message instanceof WriteRequest.ForwardWrite
                                && delayed.add(() ->
                                        Objects.requireNonNull(
                                                        cluster.simulation.machine(to).process())
                                                .node()
                                                .peerListener()
                                                .onMessage(cluster.machines.get(3).id(), message));
        List<WriteOutcome> outcomes = new ArrayList<>();
        cluster.node(3)
                .ordinaryKeys()
                .put(
                        new PutRequest(
                                KEY,
                                NamedValues.create("a", 0),
                                null,
                                null,
                                null,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        outcomes::add);
        cluster.simulation
                .scheduler()
                .after(1_000 * Scenario.MILLIS, "late delivery", () -> delayed.getLast().run());

        assertThat(setN()).isFalse();
        cluster.advanceMillis(2_000);

        assertThat(outcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(propertiesOn(0).earlierN().values()).containsExactly(3);
    }

    @Test
    void aChangeEndsAlthoughSlowRequestsAreAlwaysInFlight() {
        cluster.put(1, NamedValues.create("a", 0), null, 3);
        cluster.interceptor.dropFilter = (_, message) -> message instanceof ReplicaRead;
        keepReading();

        assertThat(setN()).isFalse();
        awaitEnd();
    }

    private void keepReading() {
        cluster.node(3)
                .ordinaryKeys()
                .get(
                        new GetRequest(KEY, null, null, null, Quorum.Kind.STRICT, TIMEOUT_NANOS),
                        _ -> {});
        cluster.simulation
                .scheduler()
                .after(500 * Scenario.MILLIS, "another read", this::keepReading);
    }
}
