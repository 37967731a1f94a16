package coterie.replication.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.strong.register.Linearizability.Wanted;
import coterie.replication.strong.register.RegisterFault.Profile;
import coterie.replication.testkit.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** Strong keys stay linearizable whatever happens, and would not with any of the mistakes. */
class RegisterSimulationTest {

    private static final Seeds SEEDS = new Seeds(0, 49);
    private static final Seeds CI_SEEDS = SEEDS.followingUpTo(999);
    private static final int MANY_SEEDS = 8_000;

    /** As many seeds find each of the mistakes. */
    private static final int MAX_SEEDS = 200_000;

    private static void run(Profile profile, Seeds seeds) {
        long answered = 0;
        for (int copies : new int[] {3, 5}) {
            for (long seed : seeds) {
                RegisterSchedule schedule = new RegisterSchedule(seed, copies, profile, null);
                assertThat(schedule.run())
                        .as("seed %d of %s with %d copies", seed, profile, copies)
                        .isEmpty();
                answered += schedule.cluster.clients.answered();
            }
        }
        assertThat(answered).as("requests that were answered").isGreaterThan(8 * seeds.count());
    }

    @ParameterizedTest
    @EnumSource(Profile.class)
    void everyHistoryIsExplainedByAnOrder(Profile profile) {
        run(profile, SEEDS);
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(Profile.class)
    void everyHistoryOfTheRemainingSeedsIsExplainedByAnOrder(Profile profile) {
        run(profile, CI_SEEDS);
    }

    @Tag("long")
    @Tag("strong-keys")
    @ParameterizedTest
    @EnumSource(Profile.class)
    void everyHistoryIsExplainedByAnOrderForLong(Profile profile) {
        run(profile, Seeds.ofLongRun(MANY_SEEDS));
    }

    private static boolean isFound(RegisterFault fault, long seed) {
        return !new RegisterSchedule(seed, 3, fault.profile(), fault).run().isEmpty();
    }

    @ParameterizedTest
    @EnumSource(value = RegisterFault.class, names = "DEPARTED_SOURCE", mode = Mode.EXCLUDE)
    void everyMistakeIsFound(RegisterFault fault) {
        assertThat(isFound(fault, fault.seed()))
                .as("%s; after a change of the schedules its seed is another one", fault)
                .isTrue();
    }

    @Tag("long")
    @Tag("strong-keys")
    @ParameterizedTest
    @EnumSource(value = RegisterFault.class, names = "DEPARTED_SOURCE", mode = Mode.EXCLUDE)
    void everyMistakeIsFoundBySomeSeed(RegisterFault fault) {
        assertThat(LongStream.range(0, MAX_SEEDS).filter(seed -> isFound(fault, seed)).findFirst())
                .as("the first seed that finds that %s is not %d", fault, fault.seed())
                .hasValue(fault.seed());
    }

    /**
     * A has left with the value, which is deleted then, and its tombstone forgotten. A newcomer
     * that took a copy from A would bring the value back. No random schedule is known to do this.
     */
    private static boolean bringsADeletedValueBack(@Nullable RegisterFault fault) {
        RegisterCluster cluster =
                new RegisterCluster(List.of(0, 1, 2), new int[5], new int[] {1, 1, 1, 1, 1}, fault);
        Hand hand = new Hand(cluster);
        hand.ask(1, 4, Wanted.PutIfAbsent.PUT_IF_ABSENT, Set.of(0, 1, 2));
        hand.change(List.of(1, 2, 3), Map.of(3, List.of(1, 2), 1, List.of(2)));
        hand.ask(2, 1, Wanted.Delete.DELETE, Set.of(1, 2, 3));
        hand.deliverAll(() -> cluster.nodes.get(1).collect("x"));
        cluster.begin(List.of(1, 2, 4));
        hand.learn();
        hand.deliverAll(() -> cluster.nodes.get(0).copy(4, "x"));
        hand.ask(3, 3, Wanted.Read.READ, Set.of(1, 3, 4));
        assertThat(cluster.clients.isAnswered(3)).isTrue();
        return !Linearizability.holds(cluster.clients.history("x"));
    }

    @Test
    void aReplicaThatHasLeftSendsNoCopies() {
        assertThat(bringsADeletedValueBack(RegisterFault.DEPARTED_SOURCE)).isTrue();
        assertThat(bringsADeletedValueBack(null)).isFalse();
    }

    /** Plays a schedule step by step. */
    private record Hand(RegisterCluster cluster) {

        void ask(long name, int at, Wanted wanted, Set<Integer> among) {
            cluster.askAmong(name, at, "x", wanted, among, false);
            cluster.outgoing();
        }

        void deliverAll(Runnable action) {
            action.run();
            for (List<Letter> letters = cluster.outgoing();
                    !letters.isEmpty();
                    letters = cluster.outgoing()) {
                letters.forEach(cluster::deliver);
            }
        }

        void learn() {
            for (int node = 0; node < cluster.nodes.size(); node++) {
                while (cluster.learn(node)) {
                    cluster.outgoing();
                }
            }
        }

        void change(List<Integer> next, Map<Integer, List<Integer>> sources) {
            cluster.begin(next);
            learn();
            sources.forEach((node, all) ->
                    all.forEach(from -> deliverAll(() -> cluster.fetch(node, from))));
            for (int i = 0; i < 2; i++) {
                assertThat(cluster.step()).isTrue();
                learn();
            }
        }
    }

    @Test
    void theSameSeedMakesTheSameSchedule() {
        RegisterSchedule one = new RegisterSchedule(7, 3, Profile.MESS, null);
        RegisterSchedule other = new RegisterSchedule(7, 3, Profile.MESS, null);
        one.run();
        other.run();

        assertThat(one.cluster.clients.history("x"))
                .isEqualTo(other.cluster.clients.history("x"))
                .isNotEmpty();
    }
}
