package coterie.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What a command leaves for the shards to do in a cluster with the most buckets. */
class BucketTableTest {

    private static final BucketProperties SINGLE_COPY =
            new BucketProperties(
                    1,
                    ReplicaCount.Symbolic.QUORUM,
                    ReplicaCount.Symbolic.QUORUM,
                    Quorum.Kind.STRICT,
                    BucketProperties.Conflict.SIBLINGS);

    private ClusterMetadata state = withMostBuckets();

    private static ClusterMetadata withMostBuckets() {
        TreeMap<String, BucketProperties> buckets = new TreeMap<>();
        for (int i = 1; i < ClusterMetadata.MAX_BUCKETS; i++) {
            buckets.put("b" + i, BucketProperties.DEFAULT);
        }
        Ring ring = Ring.initial(List.of(Member.of(new NodeId("n1"))), 8);
        return ClusterMetadata.initial(ring)
                .changed(copy -> copy.buckets = BucketTable.of(buckets))
                .upgradedTo(ClusterVersion.LATEST);
    }

    private void apply(Command.OnBucket command, String... changing) {
        BucketTable before = state.buckets();
        state = state.apply(command).state();
        BucketTable after = state.buckets();
        BucketTable rebuilt = BucketTable.of(after);

        assertThat(after.onlyChangeSince(before)).isEqualTo(command.bucket());
        assertThat(after.changing().keySet()).containsExactly(changing);
        assertThat(after.changing()).isEqualTo(rebuilt.changing());
        assertThat(after).isEqualTo(rebuilt).hasSameHashCodeAs(rebuilt).isNotEqualTo(before);
    }

    @Test
    void eachStepOfABucketsLifeNamesOnlyThatBucket() {
        apply(new Command.SetBucket("b", SINGLE_COPY, false), "b");
        apply(new Command.BeginQuorumCheck("b", 7), "b");
        apply(new Command.EndQuorumChange("b", 7, Epoch.FIRST));
        apply(new Command.RemoveBucket("b", false), "b");
        apply(new Command.BeginQuorumCheck("b", 9), "b");
        apply(new Command.EndQuorumChange("b", 9, Epoch.FIRST));

        assertThat(state.buckets().containsKey("b")).isFalse();
    }

    @Test
    void twoChangesAreNotMistakenForOne() {
        BucketTable before = state.buckets();

        BucketTable after = before.with("b1", null).with("b2", null);

        assertThat(after.onlyChangeSince(before)).isNull();
        assertThat(after).isNotEqualTo(before.with("b3", null).with("b2", null));
    }

    @Test
    void otherCommandsDoNotCopyTheBuckets() {
        assertThat(state.apply(new Command.BeginEpoch()).state().buckets())
                .isSameAs(state.buckets());
    }
}
