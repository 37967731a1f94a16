package coterie.simulator.cluster;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.testkit.VersionPlan;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.simulator.cluster.PlainOperator.Action;
import coterie.simulator.consensus.LogProtocol;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one seed of the {@link PlainWorkload} chooses before it starts.
 *
 * @param bystanderN the n of a second bucket, which runs with damage use and never change
 * @param lowersW whether some writes name W = 1
 * @param addsKeys whether the client keeps creating keys, whose repair also repairs older ones
 * @param scans whether it sends requests for many keys, which repair them too
 */
record PlainDraw(
        Scenario scenario,
        BucketProperties bucket,
        int bystanderN,
        Set<Action> actions,
        boolean lowersW,
        boolean addsKeys,
        boolean scans) {
    static final String BUCKET = "plain";
    static final String BYSTANDER = "bystander";

    /** Followed by the N that all requests to this unconfigured bucket name. */
    private static final String OWN_N = "own-n-";

    static final long DAY_MILLIS = 86_400_000;

    private static final int MAX_NODES = 6;
    private static final long TOMBSTONE_MIN_AGE_MILLIS = 15_000;

    /** Stands for a large bucket: copying a few keys takes seconds. */
    private static final long LOW_BUDGET_BYTES_PER_SECOND = 64 << 10;

    static PlainDraw of(long seed) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x91A1);
        Set<Action> actions = EnumSet.allOf(Action.class);
        // A second stream, so that appending an action changes no seed's cluster or bucket.
        SplittableRandom extra = new SplittableRandom(~seed);
        Set<Action> basic = EnumSet.range(Action.CRASH, Action.CHANGE_TTL);
        actions.removeIf(action ->
                (basic.contains(action) ? random : extra).nextInt(100) >= action.percentOfSeeds);

        Scenario scenario = scenario(seed, actions, random);

        if (actions.stream().noneMatch(Action::isDamage)) {
            actions.remove(Action.ACCEPT_LOSS);
        }
        BucketProperties bucket =
                random.nextInt(6) < 2
                        ? BucketProperties.DEFAULT
                        : properties(drawN(random), random);
        return new PlainDraw(
                scenario,
                bucket,
                pick(extra, Stream.of(1, 2, 3).filter(n -> n != bucket.n()).toList()),
                actions,
                random.nextInt(5) == 0,
                random.nextBoolean(),
                random.nextInt(3) > 0);
    }

    static int drawN(SplittableRandom random) {
        return pick(random, List.of(1, 1, 1, 2, 2, 3, 3, 3, 4, 5, 9));
    }

    static BucketProperties properties(int n, SplittableRandom random) {
        return new BucketProperties(
                        n,
                        random.nextInt(4) == 0 ? ReplicaCount.Symbolic.ONE : count(n, random),
                        count(n, random),
                        pick(
                                random,
                                List.of(
                                        Quorum.Kind.SLOPPY,
                                        Quorum.Kind.SLOPPY,
                                        Quorum.Kind.STRICT,
                                        Quorum.Kind.LOCAL)),
                        random.nextInt(3) == 0 ? Conflict.LAST_WRITE_WINS : Conflict.SIBLINGS)
                .withTtl(
                        pick(
                                random,
                                List.of(0L, 0L, 0L, DAY_MILLIS, random.nextLong(5_000, 20_000))));
    }

    private static ReplicaCount count(int n, SplittableRandom random) {
        return switch (random.nextInt(3)) {
            case 0 -> ReplicaCount.Symbolic.QUORUM;
            case 1 -> pick(random, List.of(ReplicaCount.Symbolic.values()));
            default -> new ReplicaCount.Exactly(random.nextInt(1, n + 1));
        };
    }

    private static Scenario scenario(long seed, Set<Action> actions, SplittableRandom random) {
        int nodes = pick(random, List.of(1, 2, 3, 3, 3, 3, 4, 4, 4, 5, 5, MAX_NODES));
        int zones = random.nextInt(1, 4);
        List<Member> members =
                IntStream.rangeClosed(1, nodes)
                        .mapToObj(i -> new Member(new NodeId("n" + i), "zone-" + i % zones, 1))
                        .toList();
        long repairIntervalMillis =
                random.nextInt(3) == 0 ? random.nextLong(5_000, 15_000) : 1_000 * DAY_MILLIS;
        Scenario.RepairConfig hints =
                random.nextInt(3) == 0
                        ? Scenario.RepairConfig.WITHOUT_HINTS
                        : Scenario.RepairConfig.DEFAULT;
        return new Scenario(
                seed,
                Ring.initial(members, pick(random, List.of(4, 4, 8))),
                members.stream().map(_ -> pick(random, List.of(1, 1, 2, 4))).toList(),
                List.of(),
                0,
                0,
                0,
                4_096,
                100,
                new Scenario.NetworkFaults(
                        random.nextLong(Scenario.MILLIS / 5, 4 * Scenario.MILLIS),
                        0,
                        0,
                        random.nextInt(5) == 0 ? 0.01 : 0,
                        0),
                Scenario.NodeFailures.NONE,
                LatencyModel.VARIED,
                new Scenario.RepairConfig(
                        hints.hints(),
                        hints.maxHintBytes(),
                        new RepairSettings(true, repairIntervalMillis, TOMBSTONE_MIN_AGE_MILLIS),
                        random.nextBoolean() ? LOW_BUDGET_BYTES_PER_SECOND : 0),
                new MembershipChurn(
                        true,
                        false,
                        actions.contains(Action.CHANGE_RING) ? random.nextInt(1, 4) : 0,
                        MAX_NODES,
                        2_000 * Scenario.MILLIS,
                        pick(random, List.of(3, 5)),
                        pick(random, List.of(MembershipChurn.SHORT_LEASES, RingSettings.DEFAULT))
                                .leaseNanos(),
                        MembershipChurn.MAX_DRIFT_PPM,
                        false,
                        LogProtocol.PAXOS,
                        VersionPlan.of(seed)),
                PlantedFault.NONE);
    }

    static <T> T pick(SplittableRandom random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Whether the run has a second half, after its tombstones were purged. */
    boolean awaitsPurge() {
        return (scenario.seed() % 3 == 0
                        || actions.contains(Action.START_OLD_DIRECTORY)
                        || actions.contains(Action.ROLL_BACK))
                && scenario.repairConfig().repair().intervalMillis() < DAY_MILLIS;
    }

    boolean hasBystander() {
        return actions.stream().anyMatch(Action::isDamage);
    }

    /**
     * The bystander, or a bucket whose requests lower their N to the bystander's n. A lost range is
     * noticed only for an N that some bucket has.
     */
    String otherBucket(SplittableRandom random) {
        return bystanderN < BucketProperties.DEFAULT.n()
                        && bystanderN <= scenario.ring().members().size()
                        && random.nextInt(3) == 0
                ? OWN_N + bystanderN
                : BYSTANDER;
    }

    static @Nullable Integer ownN(String bucket) {
        return bucket.startsWith(OWN_N) ? Integer.valueOf(bucket.substring(OWN_N.length())) : null;
    }

    /** The bucket's properties, with the N that its requests name. */
    static BucketProperties inEffect(ClusterMetadata state, String bucket) {
        Integer n = ownN(bucket);
        BucketProperties stored = state.bucketInEffect(bucket);
        return n == null
                ? stored
                : new BucketProperties(n, stored.r(), stored.w(), stored.kind(), stored.conflict());
    }

    /** A bucket with last-write-wins rejects maps. */
    boolean allowsMaps() {
        return bucket.conflict() == Conflict.SIBLINGS && !actions.contains(Action.CHANGE_CONFLICT);
    }

    static String describe(BucketProperties bucket) {
        return "n %s, r %s, w %s, %s, %s, ttl %s ms, earlier w by n %s"
                .formatted(
                        bucket.n(),
                        bucket.r(),
                        bucket.w(),
                        bucket.kind(),
                        bucket.conflict(),
                        bucket.ttlMillis(),
                        bucket.quorumChange().earlierW());
    }

    @Override
    public String toString() {
        return "%s%n%s%nzones %s, shards %s, %s partitions, lease %s ms, %s%n%s%n%s"
                .formatted(
                        describe(bucket)
                                + (hasBystander() ? "; bystander with n " + bystanderN : ""),
                        actions,
                        scenario.ring().members().stream().map(Member::zone).toList(),
                        scenario.shards(),
                        scenario.ring().partitioner().partitions(),
                        scenario.churn().leaseNanos() / Scenario.MILLIS,
                        scenario.churn().versions(),
                        scenario.networkFaults(),
                        scenario.repairConfig());
    }
}
