package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.node.admission.Work;
import coterie.simulator.cluster.SharedNode.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the work that callers get done on an overloaded node. */
class FairSharesSimulationTest {

    private static final Seeds SEEDS = Seeds.fromPropertyOrFirst(6);
    private static final long DURATION_NANOS = 10_000 * MILLIS;
    private static final List<Integer> WORKS = List.of(Work.REQUEST, 100, 1_000, 10_000);

    private static Client flood(
            SharedNode node, SplittableRandom random, String caller, String bucket) {
        int work = WORKS.get(random.nextInt(WORKS.size()));
        Client client = new Client(caller, bucket, work, MILLIS);
        node.connect(client, random.nextInt(200, 3_000), 0);
        return client;
    }

    private static long total(List<Client> clients) {
        return clients.stream().mapToLong(client -> client.completedWork).sum();
    }

    private static void assertWithinFactorOfTwo(long seed, List<List<Client>> groups) {
        LongSummaryStatistics works =
                groups.stream().mapToLong(FairSharesSimulationTest::total).summaryStatistics();
        assertThat(works.getMax()).as("seed %d: %s", seed, groups).isLessThan(2 * works.getMin());
    }

    @Test
    @Tag("ci")
    @Tag("properties")
    void callersGetEqualWorkWhateverTheirRequestsConnectionsAndBuckets() {
        for (long seed : SEEDS) {
            SplittableRandom random = new SplittableRandom(seed);
            SharedNode node = new SharedNode(random);
            List<List<Client>> callers = new ArrayList<>();
            for (int i = random.nextInt(2, 5); i > 0; i--) {
                String caller = "c" + i;
                callers.add(
                        IntStream.range(0, random.nextInt(1, 5))
                                .mapToObj(bucket -> flood(node, random, caller, "b" + bucket))
                                .toList());
            }

            node.count(DURATION_NANOS);

            assertWithinFactorOfTwo(seed, callers);
            callers.forEach(buckets ->
                    assertWithinFactorOfTwo(seed, buckets.stream().map(List::of).toList()));
        }
    }

    @Test
    void quietCallerOrBucketNeverWaitsAndOnlyTheFloodIsShed() {
        for (long seed : SEEDS) {
            SplittableRandom random = new SplittableRandom(seed);
            SharedNode node = new SharedNode(random);
            Client busy = new Client("busy", "b", WORKS.get(random.nextInt(2, 4)), MILLIS);
            node.connect(busy, 3_000, 0);
            Client quiet = new Client(seed % 2 == 0 ? "busy" : "quiet", "q", Work.REQUEST, MILLIS);
            node.connect(quiet, 2, 100 * MILLIS);

            long capacity = node.count(DURATION_NANOS);

            assertThat(quiet.shed).as("seed %d", seed).isZero();
            assertThat(quiet.longestWaitNanos).as("seed %d", seed).isZero();
            assertThat(busy.shed).as("seed %d", seed).isPositive();
            assertThat(busy.completedWork).as("seed %d", seed).isGreaterThan(capacity * 8 / 10);
        }
    }

    /** The times are simulated. They count the work that is ahead of a request at the replica. */
    @Test
    @Tag("ci")
    @Tag("properties")
    void floodMakesRoomForAQuietCallerAtAnotherCoordinator() {
        for (long seed : SEEDS) {
            SplittableRandom random = new SplittableRandom(seed);
            SharedNode node = new SharedNode(random);
            Client busy = new Client("busy", "b", WORKS.get(random.nextInt(2)), MILLIS);
            node.connect(busy, 3_000, 0);
            Client quiet = new Client("quiet", "q", Work.REQUEST, MILLIS).atOtherCoordinator();
            node.connect(quiet, 2, 100 * MILLIS);

            long capacity = node.count(DURATION_NANOS);

            assertThat(quiet.latencyNanos.getAverage()).as("seed %d", seed).isLessThan(15 * MILLIS);
            assertThat(busy.completedWork).as("seed %d", seed).isGreaterThan(capacity * 8 / 10);
        }
    }

    @Test
    @Tag("ci")
    void oneCallerGetsEverythingEvenFromDistantReplicas() {
        for (int work : WORKS) {
            SharedNode node = new SharedNode(new SplittableRandom(work));
            Client client = new Client("only", "b", work, 80 * MILLIS);
            node.connect(client, 3_000, 0);

            long capacity = node.count(DURATION_NANOS);

            assertThat(client.completedWork).as("%s", client).isGreaterThan(capacity * 9 / 10);
        }
    }

    @Test
    @Tag("ci")
    @Tag("properties")
    void callerWhoseReplicasHangLeavesTheNodeToOthers() {
        for (long seed : SEEDS) {
            SplittableRandom random = new SplittableRandom(seed);
            SharedNode node = new SharedNode(random);
            node.connect(new Client("stuck", "b", Work.REQUEST, 4_000 * MILLIS), 3_000, 0);
            Client other = flood(node, random, "other", "b");

            long capacity = node.count(DURATION_NANOS);

            assertThat(other.completedWork).as("seed %d", seed).isGreaterThan(capacity * 8 / 10);
        }
    }
}
