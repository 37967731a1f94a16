package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.Command;
import coterie.replication.repair.IsCopied;
import coterie.storage.ShardMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QuorumChangeDriverTest {

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);

    private boolean isChanging() {
        return cluster.node(0).metadata().bucket("b").quorumChange().isInProgress();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aChangeOfNWaitsForEveryShardOfEveryMember(int silentShard) {
        Machine member =
                cluster.machines.stream()
                        .filter(machine -> machine.shardCount() == 2)
                        .filter(machine ->
                                !machine.id().equals(cluster.node(0).metadataLog().leader()))
                        .findFirst()
                        .orElseThrow();
        cluster.interceptor.dropFilter =
                (to, message) ->
                        to.equals(member.id())
                                && message instanceof IsCopied query
                                && new ShardMap(2).shardOf(query.partition()) == silentShard;
        BucketProperties old = BucketProperties.DEFAULT;
        Command change =
                new Command.SetBucket(
                        "b", new BucketProperties(4, old.r(), old.w(), old.kind(), old.conflict()));

        cluster.sendAndAwait(
                listener -> cluster.node(0).propose(change, TIMEOUT_NANOS, listener::accept));
        cluster.advanceMillis(30_000);
        assertThat(isChanging()).isTrue();

        cluster.interceptor.dropFilter = (_, _) -> false;
        cluster.advanceMillis(5_000);
        assertThat(isChanging()).isFalse();
    }
}
