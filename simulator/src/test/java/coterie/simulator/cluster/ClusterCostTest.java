package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.cluster.metadata.Command;
import coterie.features.scan.PrefixDelete;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.golden.Golden;
import coterie.simulator.cluster.SteadyLoad.Request;
import coterie.storage.scan.ChangeFilter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Continues {@link RequestCostTest} with the costs that could grow with the number of nodes or
 * partitions. Every other node has two shards.
 */
class ClusterCostTest implements Interceptor {

    private static final int KEYS = 30;
    private static final int PAGE_KEYS = 10;
    private static final int FOLLOWED_WRITES = 10;
    private static final int WRITES_PER_NODE = 40;

    private final Map<NodeId, Integer> received = new TreeMap<>();
    private int messages;
    private SimulatedCluster cluster;
    private SteadyLoad load;

    /** Messages between nodes, except for the last, which is a ratio to the median member. */
    private record Costs(
            int shards,
            int listing,
            int strongListing,
            int prefixDelete,
            int followedWrite,
            double busiest) {}

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    @Override
    public Message alterOutgoing(NodeId from, NodeId to, Message message) {
        boolean isCall = message instanceof PeerRequest || message instanceof PeerReply;
        boolean isSweep =
                message instanceof RegisterRequest.Compare
                        || message instanceof RegisterReply.StaleKeys
                        || message instanceof RegisterRequest.TreeNode
                        || message instanceof RegisterReply.Digests;
        if (!from.equals(to) && !isSweep && (isCall || message instanceof PositionReport)) {
            messages += isCall ? 1 : 0;
            received.merge(to, 1, Integer::sum);
        }
        return message;
    }

    @Test
    void costsOfASmallClusterAreWithinTheBounds() {
        assertWithinBounds(measure(3, 64));
    }

    @ParameterizedTest
    @CsvSource({"3, 1024", "24, 256"})
    @Tag("ci")
    void costsDoNotGrowWithThePartitionsAndNoMemberIsBusier(int nodes, int partitions) {
        assertWithinBounds(measure(nodes, partitions));
    }

    @Test
    @Tag("long")
    @Tag("load")
    void theCostsOfLargeClustersAreThoseThatTheManualPublishes() throws IOException {
        StringBuilder rows = new StringBuilder();
        int[][] sizes = {{3, 64}, {3, 1_024}, {24, 64}, {24, 256}, {24, 1_024}, {99, 1_024}};
        for (int[] size : sizes) {
            Costs costs = measure(size[0], size[1]);
            assertWithinBounds(costs);
            rows.append(
                    String.format(
                            Locale.ROOT,
                            "| %d | %d | %,d | %d | %d | %d | %d | %.1f |\n",
                            size[0],
                            costs.shards(),
                            size[1],
                            costs.listing(),
                            costs.strongListing(),
                            costs.prefixDelete(),
                            costs.followedWrite(),
                            costs.busiest()));
        }
        Golden.check(getClass(), "cluster-costs.txt", rows.toString());
    }

    private static void assertWithinBounds(Costs costs) {
        int oneReadAndWrite = 14;
        assertThat(costs.listing()).isLessThanOrEqualTo(4 * costs.shards());
        assertThat(costs.strongListing()).isLessThanOrEqualTo(4 * costs.shards());
        assertThat(costs.prefixDelete()).isLessThanOrEqualTo(4 * costs.shards() + oneReadAndWrite);
        // Two passes over the shards, and one wait at each.
        assertThat(costs.followedWrite())
                .isLessThanOrEqualTo(5 * costs.shards() + 2 * oneReadAndWrite);
        assertThat(costs.busiest()).isLessThanOrEqualTo(1.5);
    }

    private Costs measure(int nodes, int partitions) {
        SplittableRandom random = new SplittableRandom(1);
        Scenario base = SickNodeCheck.scenario(1, nodes, LatencyModel.STEADY, PlantedFault.NONE);
        Scenario scenario = base.with(Ring.initial(base.ring().members(), partitions), List.of());
        cluster = SickNodeCheck.startCluster(scenario, random, this);
        load = new SteadyLoad(cluster, random, cluster::processes);
        load.initializeStrongKeys();
        cluster.scheduler().time().advanceMillis(10_000);
        for (int i = 0; i < KEYS; i++) {
            write(SteadyLoad.Type.PUT, "k" + i, i);
            write(SteadyLoad.Type.STRONG_PUT, "k" + i, i);
        }
        ListRequest page =
                new ListRequest(
                        SteadyLoad.BUCKET, new byte[0], null, PAGE_KEYS, SteadyLoad.TIMEOUT_NANOS);
        double busiest = busiestMember(nodes);
        return new Costs(
                scenario.shards().stream().mapToInt(Integer::intValue).sum(),
                listingCost(listener -> node().ordinaryKeys().list(page, listener)),
                listingCost(listener -> node().strongKeys().listStrong(page, listener)),
                prefixDeleteCost(),
                followedWriteCost(),
                busiest);
    }

    private Node node() {
        return cluster.processes().getFirst().node();
    }

    private <T> T await(Consumer<Consumer<T>> request) {
        List<T> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        while (outcomes.isEmpty()) {
            cluster.scheduler().time().advanceMillis(5);
        }
        return outcomes.getFirst();
    }

    private void write(SteadyLoad.Type type, String name, int through) {
        Key key = Key.of(SteadyLoad.BUCKET, name.getBytes(UTF_8));
        NodeId node = cluster.nodes().get(through % cluster.nodes().size());
        Request request = new Request(type, Quorum.Kind.SLOPPY, key, node, 0);
        Object outcome = await(listener -> load.send(request, listener));
        assertThat(new SteadyLoad.Sample(request, 0, outcome).hasSucceeded()).isTrue();
    }

    private int messagesOf(Runnable requests) {
        cluster.scheduler().time().advanceMillis(50);
        messages = 0;
        requests.run();
        cluster.scheduler().time().advanceMillis(50);
        return messages;
    }

    private int listingCost(Consumer<Consumer<ListOutcome>> listing) {
        return messagesOf(
                () -> assertThat(((ListOutcome.Listed) await(listing)).keys()).hasSize(PAGE_KEYS));
    }

    private int prefixDeleteCost() {
        long timeout = SteadyLoad.TIMEOUT_NANOS;
        ListRequest request =
                new ListRequest(SteadyLoad.BUCKET, "k29".getBytes(UTF_8), null, 1_000, timeout);
        PrefixDelete delete =
                new PrefixDelete.Ordinary(
                        node().ordinaryKeys(), node(), cluster.scheduler()::now, request, null);
        return messagesOf(() -> {
            ListOutcome.Listed page = (ListOutcome.Listed) this.<ListOutcome>await(delete::list);
            assertThat(page.keys()).hasSize(1);
            Key key = Key.of(SteadyLoad.BUCKET, page.keys().getFirst());
            PrefixDelete.Outcome outcome =
                    await(listener -> delete.delete(key, page.coverage(), timeout, listener));
            assertThat(outcome).isEqualTo(new PrefixDelete.Done(true, page.coverage()));
        });
    }

    /** The follower is already waiting when each write arrives. */
    private int followedWriteCost() {
        Command feed =
                new Command.SetBucket(
                        SteadyLoad.BUCKET, BucketProperties.DEFAULT.withFeed(3_600_000, 1));
        node().propose(feed, SteadyLoad.TIMEOUT_NANOS, _ -> {});
        cluster.scheduler().time().advanceMillis(5_000);
        List<FeedOutcome> pages = new ArrayList<>();
        follow(null, 0, pages::add);
        int total =
                messagesOf(() -> {
                    for (int i = 0; i < FOLLOWED_WRITES; i++) {
                        follow(((FeedOutcome.Events) pages.getLast()).cursor(), 30, pages::add);
                        write(SteadyLoad.Type.PUT, "followed" + i, i);
                        cluster.scheduler().time().advanceMillis(50);
                        assertThat(((FeedOutcome.Events) pages.getLast()).events()).hasSize(1);
                    }
                });
        return total / FOLLOWED_WRITES;
    }

    private void follow(@Nullable FeedCursor since, int seconds, Consumer<FeedOutcome> listener) {
        ChangeFilter filter =
                new ChangeFilter(
                        SteadyLoad.BUCKET,
                        false,
                        new byte[0],
                        0,
                        cluster.partitioner().partitions());
        FeedRequest request =
                new FeedRequest(
                        filter,
                        since,
                        since == null,
                        100,
                        seconds * 1_000L * Scenario.MILLIS,
                        SteadyLoad.TIMEOUT_NANOS);
        var _ = node().feeds().changes(request, listener);
        cluster.scheduler().time().advanceMillis(50);
    }

    private double busiestMember(int nodes) {
        received.clear();
        for (int i = 0; i < WRITES_PER_NODE * nodes; i++) {
            write(SteadyLoad.Type.PUT, "w" + i, i);
        }
        List<Integer> counts = new ArrayList<>(received.values());
        Collections.sort(counts);
        return (double) counts.getLast() / counts.get(counts.size() / 2);
    }
}
