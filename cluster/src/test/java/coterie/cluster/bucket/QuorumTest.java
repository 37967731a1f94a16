package coterie.cluster.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuorumTest {

    private static final ReplicaCount QUORUM = ReplicaCount.Symbolic.QUORUM;

    private static final BucketProperties BUCKET =
            new BucketProperties(
                    3, QUORUM, QUORUM, Quorum.Kind.STRICT, BucketProperties.Conflict.SIBLINGS);

    private static Quorum strict(int n, int required) {
        return new Quorum(n, required, Quorum.Kind.STRICT);
    }

    private static @Nullable Quorum resolve(
            @Nullable Integer n,
            @Nullable ReplicaCount count,
            ReplicaCount defaultCount,
            int memberCount) {
        return resolve(n, count, null, defaultCount, BUCKET, memberCount);
    }

    private static @Nullable Quorum resolve(
            @Nullable Integer n,
            @Nullable ReplicaCount count,
            Quorum.@Nullable Kind kind,
            ReplicaCount defaultCount,
            BucketProperties bucket,
            int memberCount) {
        QuorumSpec quorum =
                QuorumSpec.fromRequest(n, count, kind, defaultCount, bucket, memberCount);
        return quorum == null ? null : quorum.resolve(memberCount);
    }

    @Test
    void quorumSpecResolvesForAnyMemberCount() {
        QuorumSpec quorum = new QuorumSpec(3, QUORUM, Quorum.Kind.STRICT);
        assertThat(QuorumSpec.fromRequest(null, null, null, QUORUM, BUCKET, 1)).isEqualTo(quorum);
        assertThat(quorum.resolve(1)).isEqualTo(strict(1, 1));
        assertThat(quorum.resolve(2)).isEqualTo(strict(2, 2));
        assertThat(quorum.resolve(9)).isEqualTo(strict(3, 2));
    }

    @ParameterizedTest
    @CsvSource({"1,1", "2,2", "3,2", "4,3", "5,3", "9,5"})
    void aQuorumIsTheSmallestMajority(int n, int majority) {
        assertThat(resolve(n, null, QUORUM, 9)).isEqualTo(strict(n, majority));
        assertThat(strict(n, majority).isStrictMajority()).isTrue();
        assertThat(majority == 1 || !strict(n, majority - 1).isStrictMajority()).isTrue();
    }

    @Test
    void defaultNIsCappedAtMemberCount() {
        assertThat(resolve(null, null, QUORUM, 2)).isEqualTo(strict(2, 2));
    }

    @Test
    void explicitNAboveMemberCountIsRejected() {
        assertThat(resolve(4, null, QUORUM, 3)).isNull();
        assertThat(resolve(0, null, QUORUM, 3)).isNull();
    }

    @Test
    void nAboveNineIsRejectedEvenInLargeCluster() {
        assertThat(resolve(9, null, QUORUM, 100)).isEqualTo(strict(9, 5));
        assertThat(resolve(10, null, QUORUM, 100)).isNull();
    }

    @Test
    void defaultCountIsCappedAtN() {
        assertThat(resolve(1, null, new ReplicaCount.Exactly(2), 3)).isEqualTo(strict(1, 1));
    }

    @Test
    void anExplicitCountAboveNIsRejected() {
        assertThat(resolve(2, new ReplicaCount.Exactly(3), QUORUM, 3)).isNull();
        assertThat(resolve(2, new ReplicaCount.Exactly(0), QUORUM, 3)).isNull();
        assertThat(resolve(2, ReplicaCount.Symbolic.ALL, QUORUM, 3)).isEqualTo(strict(2, 2));
        assertThat(resolve(2, ReplicaCount.Symbolic.ONE, QUORUM, 3)).isEqualTo(strict(2, 1));
    }

    @Test
    void quorumKindComesFromRequestAndDefaultsToBucket() {
        assertThat(resolve(3, null, Quorum.Kind.SLOPPY, QUORUM, BUCKET, 3))
                .isEqualTo(new Quorum(3, 2, Quorum.Kind.SLOPPY));
        assertThat(resolve(3, null, null, QUORUM, BucketProperties.DEFAULT, 3))
                .isEqualTo(new Quorum(3, 2, Quorum.Kind.STRICT));
    }

    @Test
    void sloppyQuorumIsNeverAStrictMajority() {
        assertThat(new Quorum(3, 3, Quorum.Kind.SLOPPY).isStrictMajority()).isFalse();
    }

    @Test
    void constructorRejectsOutOfRangeQuorum() {
        assertThatIllegalArgumentException().isThrownBy(() -> new Quorum(3, 4, Quorum.Kind.STRICT));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Quorum(10, 1, Quorum.Kind.STRICT));
    }
}
