package coterie.simulator.cluster;

import static coterie.simulator.cluster.ExpiringCluster.KEY;
import static coterie.simulator.cluster.ExpiringCluster.TIMEOUT_NANOS;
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
        ExpiringCluster nodes = new ExpiringCluster(ExpiryFault.NONE);
        Command set =
                new Command.SetBucket(
                        KEY.bucket(),
                        new BucketProperties(
                                3,
                                ReplicaCount.Word.ALL,
                                ReplicaCount.Word.ALL,
                                kind,
                                BucketProperties.Conflict.SIBLINGS));
        nodes.ask(listener -> nodes.node(0).propose(set, TIMEOUT_NANOS, listener::accept));
        // The replicas differ, so the key is also read alone and written back.
        nodes.missWrites(2);
        nodes.put(0, NamedValues.named("a", 0), null, 2);
        nodes.interceptor.loses =
                (_, message) -> message instanceof LeaseGrant || message instanceof RepairRequest;
        nodes.pass(15_000);
        assertThat(nodes.stored(2).isAbsent()).isTrue();
        KeyRange all =
                new KeyRange(
                        KEY.bucket(),
                        nodes.cluster.partitioner().of(KEY),
                        new byte[0],
                        null,
                        null,
                        false);

        Object outcome =
                nodes.ask(listener ->
                        nodes.node(0)
                                .ordinaryKeys()
                                .range(
                                        new RangeRequest(all, 9, 999, null, TIMEOUT_NANOS),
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
