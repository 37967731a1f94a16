package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.testkit.TestRings;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the rules with every set of nodes that could respond, for random series of settings. */
class QuorumRulesTest {

    /**
     * @param settings each includes the change from those before it
     */
    private record Series(int members, List<BucketProperties> settings) {

        static Series draw(RandomGenerator random) {
            List<BucketProperties> settings = new ArrayList<>();
            for (int remaining = random.nextInt(1, 5); remaining > 0; remaining--) {
                int n = random.nextInt(1, 8);
                BucketProperties next =
                        new BucketProperties(
                                n,
                                count(n, random),
                                count(n, random),
                                Quorum.Kind.STRICT,
                                BucketProperties.Conflict.SIBLINGS);
                settings.add(
                        settings.isEmpty()
                                ? next
                                : next.withQuorumChange(
                                        QuorumChange.between(settings.getLast(), next)));
            }
            return new Series(random.nextInt(1, 7), settings);
        }

        static ReplicaCount count(int n, RandomGenerator random) {
            return random.nextBoolean()
                    ? new ReplicaCount.Exactly(random.nextInt(1, n + 1))
                    : List.of(ReplicaCount.Symbolic.values()).get(random.nextInt(3));
        }

        QuorumRules rules(BucketProperties bucket) {
            return new QuorumRules(bucket, members, false);
        }

        /** The sets of nodes, as bits, with whose responses the request succeeds. */
        List<Integer> successes(QuorumSpec quorum, boolean mayBePartial) {
            PreferenceList list =
                    TestRings.ringOf(members, 8)
                            .preferenceList(PartitionId.of(0), quorum.primaryCount());
            List<Integer> sets = new ArrayList<>();
            for (int set = 0; set < 1 << members; set++) {
                Round round = Round.of(List.of(list), quorum);
                for (int i = 0; i < members; i++) {
                    round =
                            round.withState(
                                    Target.primary(list.all().get(i)),
                                    (set & (1 << i)) != 0
                                            ? ReplicaState.OK
                                            : ReplicaState.UNREACHABLE);
                }
                if (round.progress() == QuorumProgress.MET
                        && (mayBePartial || round.uncoveredSets().isEmpty())) {
                    sets.add(set);
                }
            }
            assertThat(sets).isNotEmpty();
            return sets;
        }

        boolean isCurrent(BucketProperties bucket) {
            return intersect(successes(read(bucket), true), successes(write(bucket), true));
        }
    }

    private static QuorumSpec read(BucketProperties bucket) {
        return new QuorumSpec(bucket.n(), bucket.r(), bucket.kind());
    }

    private static QuorumSpec write(BucketProperties bucket) {
        return new QuorumSpec(bucket.n(), bucket.w(), bucket.kind());
    }

    private static boolean intersect(List<Integer> reads, List<Integer> writes) {
        return reads.stream()
                .allMatch(read -> writes.stream().allMatch(write -> (read & write) != 0));
    }

    @Test
    void precedingReadThatIsNotPartialFindsTheWritesOfAllSettings() {
        Property.forAll(
                3_000,
                Series::draw,
                series -> {
                    BucketProperties last = series.settings.getLast();
                    List<Integer> reads =
                            series.successes(
                                    series.rules(last).forPrecedingRead(write(last), null), false);
                    assertThat(series.settings)
                            .allMatch(bucket ->
                                    intersect(reads, series.successes(write(bucket), true)));
                });
    }

    /** Fallbacks can have given all acknowledgements beyond those of the primaries. */
    @Test
    void higherWNeverWeakensTheReadBeforeASloppyWrite() {
        Property.forAll(
                3_000,
                Series::draw,
                series -> {
                    BucketProperties last = series.settings.getLast();
                    QuorumSpec write = new QuorumSpec(last.n(), last.w(), Quorum.Kind.SLOPPY);
                    List<Integer> reads =
                            series.successes(
                                    series.rules(last).forPrecedingRead(write, null), false);
                    for (BucketProperties bucket : series.settings) {
                        QuorumSpec majority =
                                new QuorumSpec(
                                        bucket.n(),
                                        ReplicaCount.Symbolic.QUORUM,
                                        Quorum.Kind.STRICT);
                        assertThat(intersect(reads, series.successes(majority, true))).isTrue();
                    }
                });
    }

    @Test
    void strictRequestsOverlapThoseOfANodeWithTheEarlierN() {
        Property.forAll(
                3_000,
                Series::draw,
                series -> {
                    BucketProperties before = series.settings.getFirst();
                    BucketProperties after =
                            series.settings.get(Math.min(1, series.settings.size() - 1));
                    QuorumRules rules = series.rules(after);
                    if (before.n() != after.n() && series.isCurrent(after)) {
                        assertThat(
                                        intersect(
                                                series.successes(rules.forRead(read(after)), true),
                                                series.successes(write(before), true)))
                                .isTrue();
                    }
                    int size = Math.min(before.n(), series.members);
                    boolean lowersHighW =
                            Math.min(size, before.w().resolve(size))
                                    > Math.max(size / 2 + 1, after.w().resolve(size));
                    if (before.n() != after.n() && series.isCurrent(before)) {
                        assertThat(
                                        intersect(
                                                series.successes(read(before), true),
                                                series.successes(
                                                        rules.forWrite(write(after)),
                                                        !lowersHighW)))
                                .isTrue();
                    }
                });
    }

    @Test
    void onlyStrictRequestsDuringAChangeOfNNeedMoreNodes() {
        Property.forAll(
                3_000,
                Series::draw,
                series -> {
                    BucketProperties last = series.settings.getLast();
                    QuorumRules rules = series.rules(last);
                    Quorum.Kind kind =
                            last.earlierN().isEmpty() ? Quorum.Kind.STRICT : Quorum.Kind.SLOPPY;
                    QuorumSpec own = new QuorumSpec(last.n(), last.r(), kind);
                    assertThat(
                                    List.of(
                                            rules.forRead(own),
                                            rules.forReplacingRead(own, false),
                                            rules.forWrite(own)))
                            .map(quorum -> series.successes(quorum, true))
                            .containsOnly(series.successes(own, true));
                });
    }

    @ParameterizedTest
    @CsvSource({
        "3, 1, 2, 3, , SLOPPY, 2",
        "3, 1, 1, 3, , SLOPPY, 3",
        "3, 3, 2, 3, , SLOPPY, 3",
        "3, 1, 3, 3, , SLOPPY, 1",
        "3, 1, 3, 3, , SESSION, 2",
        "5, 1, 2, 3, , SLOPPY, 2",
        "3, 2, 2, 3, 1, SLOPPY, 1"
    })
    void onlyAnOverlappingListingRequiresTheOverlap(
            int n,
            int r,
            int w,
            int members,
            @Nullable Integer requestedN,
            Quorum.Kind kind,
            int required) {
        BucketProperties bucket =
                new BucketProperties(
                        n,
                        new ReplicaCount.Exactly(r),
                        new ReplicaCount.Exactly(w),
                        Quorum.Kind.SLOPPY,
                        BucketProperties.Conflict.SIBLINGS);
        QuorumRules rules = new QuorumRules(bucket, members, requestedN != null);
        ListRequest listing = new ListRequest("b", new byte[0], null, 1, requestedN, null, kind, 1);

        assertThat(rules.minR(listing).isOne()).isTrue();
        assertThat(rules.minR(listing.overlapping()).resolve(n)).isEqualTo(required);
    }
}
