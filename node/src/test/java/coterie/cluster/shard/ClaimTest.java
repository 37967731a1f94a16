package coterie.cluster.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Command.Damaged.SingleCopies;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.shard.Claim.Damage;
import coterie.cluster.shard.Claim.Evidence;
import coterie.cluster.testkit.TestMetadata;
import coterie.cluster.testkit.TestRings;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.Replicas;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tries every order of damage, reports, comparisons, a ring change, a raise of n and an acceptance,
 * for one record whose key nobody knows. The metadata and the claims are the real ones.
 */
class ClaimTest {
    private static final String BUCKET = "b";
    private static final Ring RING = TestRings.ringOf(3, 4);
    private static final Member JOINER = Member.of(new NodeId("n4"));

    enum Change {
        JOIN,
        REPLACE_FIRST,
        REPLACE_DEAD_FIRST,
        REPLACE_DEAD_SECOND,
        RAISE_N
    }

    enum Fault {
        NONE,
        COMPARES_BEFORE_REPORT,
        KEEPS_COMPARISONS_OF_EARLIER_EPOCHS,
        UNDECIDED_READS_AS_ABSENT
    }

    /** The first node needs a comparison with the second. */
    private record Pair(NodeId node, NodeId peer) {}

    private static final class State {
        ClusterMetadata metadata;
        Set<NodeId> holders;
        Set<NodeId> unreported = Set.of();
        Set<NodeId> everDamaged = Set.of();
        Set<Pair> comparisons = Set.of();
        Set<NodeId> sources = Set.of();
        int replicaCount;
        int damages;
        boolean hasChanged;
        boolean isExcused;
        String history = "";

        State(ClusterMetadata metadata, Set<NodeId> holders, int replicaCount) {
            this.metadata = metadata;
            this.holders = holders;
            this.replicaCount = replicaCount;
        }

        State after(String step) {
            State next = new State(metadata, holders, replicaCount);
            next.unreported = unreported;
            next.everDamaged = everDamaged;
            next.comparisons = comparisons;
            next.sources = sources;
            next.damages = damages;
            next.hasChanged = hasChanged;
            next.isExcused = isExcused;
            next.history = history + step + "; ";
            return next;
        }

        /** The epoch's number and the history make no difference to the future. */
        List<Object> identity() {
            PendingRingChange change = metadata.membership().pendingChange();
            return Arrays.asList(
                    metadata.losses(),
                    metadata.buckets(),
                    change == null ? null : change.step(),
                    holders,
                    unreported,
                    everDamaged,
                    comparisons,
                    sources,
                    damages,
                    hasChanged,
                    isExcused);
        }
    }

    private static final class Search {
        private final int n;
        private final Change change;
        private final Fault fault;
        private final int maxDamages;
        private final PartitionId partition;
        private final @Nullable RingChange ringChange;
        private int lostStates;

        Search(int n, Change change, int maxDamages, Fault fault) {
            this.n = n;
            this.change = change;
            this.maxDamages = maxDamages;
            this.fault = fault;
            Ring joined = new RingChange.Join(JOINER).appliedTo(RING);
            this.partition =
                    RING.partitioner().all().stream()
                            .filter(id -> joined.replicas(id).first().equals(JOINER.id()))
                            .findFirst()
                            .orElseThrow();
            List<NodeId> nodes = RING.replicas(partition).nodes();
            this.ringChange =
                    switch (change) {
                        case JOIN -> new RingChange.Join(JOINER);
                        case REPLACE_FIRST -> new RingChange.Replace(nodes.get(0), JOINER, false);
                        case REPLACE_DEAD_FIRST ->
                                new RingChange.Replace(nodes.get(0), JOINER, true);
                        case REPLACE_DEAD_SECOND ->
                                new RingChange.Replace(nodes.get(1), JOINER, true);
                        case RAISE_N -> null;
                    };
        }

        /** Returns the shortest history that ends in a silent or a false loss. */
        Optional<String> run() {
            ClusterMetadata metadata = TestMetadata.of(RING).apply(setN(n, true)).state();
            Deque<State> queue = new ArrayDeque<>();
            queue.add(new State(metadata, Set.copyOf(RING.replicas(partition).nodes(n)), n));
            Set<List<Object>> seen = new HashSet<>();
            while (!queue.isEmpty()) {
                State state = queue.remove();
                if (state.holders.isEmpty() && !state.isExcused && readsAsAbsent(state)) {
                    return Optional.of("silent loss: " + state.history);
                }
                if (isLost(state)) {
                    lostStates++;
                    if (state.everDamaged.isEmpty() || hasOnlyWholeHistory(state)) {
                        return Optional.of("false loss: " + state.history);
                    }
                }
                steps(
                        state,
                        next -> {
                            if (seen.add(next.identity())) {
                                queue.add(next);
                            }
                        });
            }
            return Optional.empty();
        }

        /** Whether both rings have had a replica of the record throughout that was never hit. */
        private boolean hasOnlyWholeHistory(State state) {
            return Stream.of(RING.replicas(partition), replicas(state))
                    .allMatch(replicas ->
                            replicas.nodes(n).stream()
                                    .anyMatch(node ->
                                            !state.everDamaged.contains(node)
                                                    && isAlive(state, node)));
        }

        private void steps(State state, Consumer<State> next) {
            for (NodeId node : state.metadata.membership().states().keySet()) {
                if (!isAlive(state, node)) {
                    continue;
                }
                if (state.damages < maxDamages) {
                    next.accept(damage(state, node));
                }
                if (state.unreported.contains(node)) {
                    State reported = state.after("report " + node);
                    reported.unreported = without(state.unreported, node);
                    SingleCopies copies = n == 1 ? SingleCopies.SOME : SingleCopies.NONE;
                    next.accept(
                            commit(reported, new Command.Damaged(node, Set.of(partition), copies)));
                } else if (isReported(state, node) && uncompared(state, node).isEmpty()) {
                    next.accept(
                            commit(
                                    state.after("compared " + node),
                                    new Command.Compared(
                                            node,
                                            Set.of(partition),
                                            state.metadata.membership().epoch())));
                }
            }
            for (Pair pair : state.comparisons) {
                if (isAlive(state, pair.node()) && responds(state, pair.peer())) {
                    State compared = state.after("compare " + pair);
                    compared.comparisons = without(state.comparisons, pair);
                    next.accept(merge(compared, pair.node(), pair.peer()));
                }
            }
            if (!state.metadata.losses().lost().isEmpty()) {
                State accepted = state.after("accept");
                accepted.isExcused |=
                        replicas(state).nodes(state.replicaCount).stream()
                                .noneMatch(state.holders::contains);
                next.accept(
                        commit(
                                accepted,
                                new Command.AcceptLostRanges(
                                        state.metadata.membership().epoch(), null)));
            }
            if (ringChange == null) {
                stepsOfRaise(state, next);
            } else {
                stepsOfRingChange(state, ringChange, next);
            }
        }

        private State damage(State state, NodeId node) {
            State next = state.after("damage " + node);
            next.holders = without(state.holders, node);
            next.unreported = with(state.unreported, List.of(node));
            next.everDamaged = with(state.everDamaged, List.of(node));
            next.comparisons = with(state.comparisons, pairsOf(state, node));
            next.damages++;
            return next;
        }

        private void stepsOfRaise(State state, Consumer<State> next) {
            List<NodeId> replicas = replicas(state).nodes(n + 1);
            if (!state.hasChanged) {
                State raised = state.after("raise n");
                raised.hasChanged = true;
                next.accept(commit(raised, setN(n + 1, false)));
            } else if (state.replicaCount == n
                    && replicas.stream()
                            .allMatch(node -> responds(state, node) && !isReported(state, node))) {
                State copied = state.after("end the raise");
                copied.replicaCount++;
                copied.holders = state.holders.isEmpty() ? Set.of() : Set.copyOf(replicas);
                next.accept(commit(copied, setN(n + 1, true)));
            }
        }

        private void stepsOfRingChange(State state, RingChange ringChange, Consumer<State> next) {
            PendingRingChange pending = state.metadata.membership().pendingChange();
            if (!state.hasChanged) {
                State begun = state.after("begin " + change);
                begun.hasChanged = true;
                begun.holders =
                        Set.copyOf(
                                state.holders.stream()
                                        .filter(node -> isAlive(begun, node))
                                        .toList());
                // Removing the only replica is the operator's own decision.
                begun.isExcused |=
                        replicas(state).nodes(n).stream().noneMatch(node -> isAlive(begun, node))
                                && !isLost(state);
                next.accept(commit(begun, new Command.Begin(ringChange, null)));
            } else if (pending != null && state.sources.isEmpty()) {
                State advanced = state.after("end " + pending.step());
                if (pending.step() == PendingRingChange.Step.SWITCH && !state.holders.isEmpty()) {
                    advanced.holders = Set.copyOf(replicas(state).nodes(n)); // the handover
                }
                next.accept(
                        commit(advanced, new Command.Advance(state.metadata.membership().epoch())));
            }
            for (NodeId source : state.sources) {
                if (responds(state, source)) {
                    State fetched = state.after("fetch from " + source);
                    fetched.sources = without(state.sources, source);
                    next.accept(merge(fetched, JOINER.id(), source));
                }
            }
        }

        /** A new epoch voids the comparisons and the transfer. */
        private State commit(State state, Command command) {
            CommandResult result = state.metadata.apply(command);
            assertThat(result.rejection()).isNull();
            boolean isNewEpoch =
                    !result.state()
                            .membership()
                            .epoch()
                            .equals(state.metadata.membership().epoch());
            state.metadata = result.state();
            if (!isNewEpoch
                    || (fault == Fault.KEEPS_COMPARISONS_OF_EARLIER_EPOCHS
                            && command instanceof Command.Damaged)) {
                return state;
            }
            PendingRingChange pending = state.metadata.membership().pendingChange();
            state.sources =
                    pending == null || pending.step() != PendingRingChange.Step.BEGIN
                            ? Set.of()
                            : Set.copyOf(
                                    replicas(state).nodes().stream()
                                            .filter(node -> isAlive(state, node))
                                            .toList());
            state.comparisons =
                    Set.copyOf(
                            state.metadata.membership().states().keySet().stream()
                                    .filter(node ->
                                            state.unreported.contains(node)
                                                    || isReported(state, node))
                                    .flatMap(node -> pairsOf(state, node).stream())
                                    .toList());
            return state;
        }

        private State merge(State state, NodeId node, NodeId peer) {
            if (state.holders.contains(node) || state.holders.contains(peer)) {
                List<NodeId> both = List.of(node, peer);
                if (both.stream()
                        .allMatch(each -> ringOf(state, each).contains(each, state.replicaCount))) {
                    state.holders = with(state.holders, both);
                }
            }
            return state;
        }

        /** What a read does that hears from all primaries. */
        private boolean readsAsAbsent(State state) {
            BucketProperties bucket = state.metadata.bucket(BUCKET);
            List<Claim> claims = claims(state, bucket.n());
            return !claims.isEmpty()
                    && !claims.contains(Claim.LOST)
                    && (!claims.contains(Claim.UNDECIDED)
                            || fault == Fault.UNDECIDED_READS_AS_ABSENT
                            || claims(state, bucket.lowestN()).contains(Claim.COMPLETE));
        }

        private List<Claim> claims(State state, int count) {
            List<Claim> claims = new ArrayList<>();
            for (NodeId node : replicas(state).nodes(count)) {
                if (isAlive(state, node)) {
                    Damage damage =
                            state.unreported.contains(node)
                                    ? Damage.UNREPORTED
                                    : isReported(state, node) ? Damage.REPORTED : Damage.NONE;
                    int bucketN = state.metadata.bucket(BUCKET).n();
                    claims.add(
                            new Evidence(
                                            isLost(state),
                                            damage,
                                            uncompared(state, node),
                                            bucketN,
                                            1,
                                            false)
                                    .claim());
                }
            }
            return claims;
        }

        private List<Integer> uncompared(State state, NodeId node) {
            return state.comparisons.stream()
                    .filter(pair -> pair.node().equals(node))
                    .map(pair -> replicas(state).position(pair.peer()))
                    .sorted()
                    .toList();
        }

        private List<Pair> pairsOf(State state, NodeId node) {
            Replicas replicas = ringOf(state, node);
            return replicas.nodes().stream()
                    .filter(peer -> replicas.contains(node) && !peer.equals(node))
                    .map(peer -> new Pair(node, peer))
                    .toList();
        }

        private Replicas replicas(State state) {
            return state.metadata.membership().topology().readRing().replicas(partition);
        }

        /** The replicas in the ring that makes the node one. */
        private Replicas ringOf(State state, NodeId node) {
            PendingRingChange pending = state.metadata.membership().pendingChange();
            return pending != null && node.equals(JOINER.id())
                    ? pending.targetRing().replicas(partition)
                    : replicas(state);
        }

        private boolean isLost(State state) {
            return state.metadata.losses().isLost(partition, BUCKET, Integer.MAX_VALUE);
        }

        private boolean isReported(State state, NodeId node) {
            return state.metadata.losses().damagedOn(node).contains(partition);
        }

        private boolean isAlive(State state, NodeId node) {
            return !(state.hasChanged
                    && ringChange != null
                    && ringChange.treatsDepartingAsDead()
                    && ringChange.departingMembers().contains(node));
        }

        private boolean responds(State state, NodeId node) {
            return isAlive(state, node)
                    && (fault == Fault.COMPARES_BEFORE_REPORT || !state.unreported.contains(node));
        }
    }

    private static Command setN(int n, boolean endsAtOnce) {
        BucketProperties defaults = BucketProperties.DEFAULT;
        return new Command.SetBucket(
                BUCKET,
                new BucketProperties(
                        n, defaults.r(), defaults.w(), defaults.kind(), defaults.conflict()),
                endsAtOnce);
    }

    private static <T> Set<T> with(Set<T> set, List<T> added) {
        return Set.copyOf(Stream.concat(set.stream(), added.stream()).toList());
    }

    private static <T> Set<T> without(Set<T> set, T removed) {
        return Set.copyOf(set.stream().filter(each -> !each.equals(removed)).toList());
    }

    private static void assertNoWrongClaim(int n, Change change, int maxDamages) {
        Search search = new Search(n, change, maxDamages, Fault.NONE);

        assertThat(search.run()).isEmpty();
        assertThat(search.lostStates).isPositive();
    }

    @ParameterizedTest
    @EnumSource
    void noLossIsSilentOrFalse(Change change) {
        assertNoWrongClaim(1, change, 2);
        assertNoWrongClaim(2, change, 2);
    }

    @Tag("long")
    @Tag("ordinary-seeds")
    @ParameterizedTest
    @EnumSource
    void noLossIsSilentOrFalseAfterThreeDamages(Change change) {
        for (int n = 1; n <= (change == Change.RAISE_N ? 2 : 3); n++) {
            assertNoWrongClaim(n, change, 3);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "COMPARES_BEFORE_REPORT, 1",
        "KEEPS_COMPARISONS_OF_EARLIER_EPOCHS, 1",
        "UNDECIDED_READS_AS_ABSENT, 2"
    })
    void eachPartOfTheRuleIsNeeded(Fault fault, int n) {
        assertThat(new Search(n, Change.REPLACE_FIRST, 2, fault).run())
                .hasValueSatisfying(history -> assertThat(history).startsWith("silent loss"));
    }

    @ParameterizedTest
    @CsvSource({
        // damage, uncompared position, R, claim
        "NONE, 2, 2, UNVERIFIED",
        "NONE, 3, 2, COMPLETE",
        "NONE, 3, 3, UNVERIFIED",
        "REPORTED, 2, 2, UNDECIDED",
        "REPORTED, 3, 2, COMPLETE",
        "REPORTED, 3, 3, UNVERIFIED",
        "UNREPORTED, 4, 1, UNDECIDED"
    })
    void onlyPrimariesMatterForAbsenceButLaterReplicasForLargeQuorums(
            Damage damage, int position, int r, Claim claim) {
        assertThat(new Evidence(false, damage, List.of(position), 3, r, false).claim())
                .isEqualTo(claim);
    }

    @Test
    void survivingRecordsOfALostRangeCountOnceTheReplicaIsCompared() {
        assertThat(
                        new Evidence(true, Damage.REPORTED, List.of(), 3, 2, false)
                                .countsForStrictRead())
                .isTrue();
        assertThat(
                        new Evidence(true, Damage.REPORTED, List.of(1), 3, 2, false)
                                .countsForStrictRead())
                .isFalse();
    }
}
