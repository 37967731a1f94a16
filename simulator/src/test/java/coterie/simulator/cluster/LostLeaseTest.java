package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.Quorum;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.metadata.Command;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.RepairRequest;
import coterie.storage.KeyRange;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests through a node whose ring lease has expired. */
class LostLeaseTest {

    @ParameterizedTest
    @EnumSource(names = {"SLOPPY", "STRICT"})
    void aRangeReadNeedsALeaseOnlyInAStrictBucket(Quorum.Kind kind) {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        Command setBucket =
                new Command.SetBucket(
                        KEY.bucket(),
                        new BucketProperties(
                                3,
                                ReplicaCount.Symbolic.ALL,
                                ReplicaCount.Symbolic.ALL,
                                kind,
                                BucketProperties.Conflict.SIBLINGS));
        cluster.sendAndAwait(
                listener -> cluster.node(0).propose(setBucket, TIMEOUT_NANOS, listener::accept));
        // The replicas differ, so the range read also needs a single-key read with read repair.
        cluster.dropWritesTo(2);
        cluster.put(0, NamedValues.create("a", 0), null, 2);
        cluster.interceptor.dropFilter =
                (_, message) -> message instanceof LeaseGrant || message instanceof RepairRequest;
        cluster.advanceMillis(15_000);
        assertThat(cluster.storedSiblings(2).isAbsent()).isTrue();
        KeyRange range =
                new KeyRange(
                        KEY.bucket(),
                        cluster.simulation.partitioner().of(KEY),
                        new byte[0],
                        null,
                        null,
                        false);

        Object outcome =
                cluster.sendAndAwait(listener ->
                        cluster.node(0)
                                .ordinaryKeys()
                                .range(
                                        new RangeRequest(range, 9, 999, null, TIMEOUT_NANOS),
                                        listener::accept));

        if (kind == Quorum.Kind.STRICT) {
            assertThat(outcome).isInstanceOf(Failure.NoLease.class);
        } else {
            assertThat(outcome)
                    .isInstanceOfSatisfying(
                            RangeOutcome.Page.class, page -> assertThat(page.entries()).hasSize(1));
        }
    }
}
