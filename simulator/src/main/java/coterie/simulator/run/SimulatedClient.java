package coterie.simulator.run;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.simulator.cluster.ClientRequest;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that sends one request after another to any running node. It reads, writes,
 * deletes and lists, with current, stale or no contexts. Sometimes it does not wait for the
 * response.
 */
final class SimulatedClient {

    private static final int MAX_CONTEXTS_KEPT = 5;
    private static final double EARLY_GIVE_UP_RATE = 0.05;

    private final SimulatedCluster cluster;
    private final ResponseChecker checker;
    private final SplittableRandom random;
    private final String name;
    private final Map<Key, Deque<CausalContext>> contexts = new TreeMap<>();
    private int remainingRequests;
    private int writeCount;

    /**
     * @param requests the minimum number of requests to send
     */
    SimulatedClient(SimulatedCluster cluster, SplittableRandom random, String name, int requests) {
        this.cluster = cluster;
        this.checker = new ResponseChecker(cluster);
        this.random = random;
        this.name = name;
        this.remainingRequests = requests;
    }

    void start() {
        scheduleNextRequest();
    }

    boolean isDone() {
        return remainingRequests == 0;
    }

    private void scheduleNextRequest() {
        long pause = random.nextLong(1, 2 * cluster.scenario().thinkTimeNanos());
        cluster.scheduler().after(pause, name, this::sendRequest);
    }

    private void sendRequest() {
        if (remainingRequests == 0 && !cluster.needsClientLoad()) {
            return;
        }
        remainingRequests = Math.max(0, remainingRequests - 1);
        List<SimulatedProcess> running =
                cluster.servingProcesses().stream()
                        .filter(process -> !process.node().metadata().isDrainingHints())
                        .toList();
        if (running.isEmpty()) {
            scheduleNextRequest();
            return;
        }
        SimulatedProcess process = running.get(random.nextInt(running.size()));
        Key key = pick(cluster.scenario().keys());
        Iteration iteration = new Iteration();
        int roll = random.nextInt(100);
        if (roll < 42) {
            get(process, key, iteration);
        } else if (roll < 94) {
            put(process, key, iteration);
        } else if (roll < 97) {
            readReplica(process, key, iteration);
        } else {
            list(process, key, iteration);
        }
        // The client continues without a response if it has waited too long,
        // or if the process dies.
        long maxWait =
                random.nextDouble() < EARLY_GIVE_UP_RATE
                        ? 5 * Scenario.MILLIS
                        : 8_000 * Scenario.MILLIS;
        cluster.scheduler().after(maxWait, name + " gives up", iteration::end);
        process.onDeath(iteration::end);
    }

    /** One request of this client. However it ends, the client continues exactly once. */
    private final class Iteration {
        private boolean ended;

        void end() {
            if (!ended) {
                ended = true;
                scheduleNextRequest();
            }
        }
    }

    private void get(SimulatedProcess process, Key key, Iteration iteration) {
        RequestedQuorum quorum = drawQuorum();
        CausalContext minContext = random.nextInt(8) == 0 ? pickContext(key) : null;
        long timeout = timeoutNanos();
        get(process, key, quorum, minContext, timeout, iteration::end);
        for (int i = drawCompanions(); i > 0; i--) {
            get(process, pick(cluster.scenario().keys()), quorum, null, timeout, () -> {});
        }
    }

    private void get(
            SimulatedProcess process,
            Key key,
            RequestedQuorum quorum,
            @Nullable CausalContext minContext,
            long timeout,
            Runnable onResponse) {
        ResponseChecker.PendingRead pendingRead =
                checker.beginRead(process, key, quorum, minContext, timeout, name);
        GetRequest request =
                new GetRequest(key, minContext, quorum.n(), quorum.count(), quorum.kind(), timeout);
        Consumer<ReadOutcome> observer = cluster.observer().onClientRead(process.self(), request);
        process.node()
                .ordinaryKeys()
                .get(
                        request,
                        pendingRead
                                .request()
                                .withResponseChecks(outcome -> {
                                    observer.accept(outcome);
                                    CausalContext context = pendingRead.check(outcome);
                                    rememberContext(key, context);
                                    onResponse.run();
                                }));
    }

    /** How many further requests are sent together with one. */
    private int drawCompanions() {
        return cluster.scenario().sendsInGroups() ? random.nextInt(Scenario.MAX_GROUP_SIZE) : 0;
    }

    /** A few values are large enough to trigger digest reads. */
    private int valueBytes() {
        int draw = random.nextInt(50);
        return draw == 1 ? 8_200 : draw % 10 == 0 ? 600 : 24;
    }

    private void put(SimulatedProcess process, Key key, Iteration iteration) {
        RequestedQuorum quorum = drawQuorum();
        CausalContext context = random.nextInt(4) == 0 ? null : pickContext(key);
        Value value = drawValue();
        long timeout = timeoutNanos();
        put(process, key, quorum, context, value, timeout, iteration::end);
        for (int i = drawCompanions(); i > 0; i--) {
            Key other = pick(cluster.scenario().keys());
            // A delete without a context reads first.
            if (random.nextInt(3) == 0) {
                put(process, other, quorum, null, Tombstone.TOMBSTONE, timeout, () -> {});
            } else {
                put(process, other, quorum, pickContext(other), drawValue(), timeout, () -> {});
            }
        }
    }

    private Value drawValue() {
        return random.nextInt(cluster.scenario().isLongRun() ? 2 : 7) == 0
                ? Tombstone.TOMBSTONE
                : NamedValues.create(name + "-" + writeCount++, valueBytes());
    }

    private void put(
            SimulatedProcess process,
            Key key,
            RequestedQuorum quorum,
            @Nullable CausalContext context,
            Value value,
            long timeout,
            Runnable onResponse) {
        ResponseChecker.PendingWrite pendingWrite =
                checker.beginWrite(process, key, quorum, context, value, timeout, name);
        PutRequest request =
                new PutRequest(
                        key, value, context, quorum.n(), quorum.count(), quorum.kind(), timeout);
        process.node()
                .ordinaryKeys()
                .put(
                        request,
                        pendingWrite
                                .request()
                                .withResponseChecks(outcome -> {
                                    rememberContext(key, pendingWrite.check(outcome));
                                    onResponse.run();
                                }));
    }

    private void readReplica(SimulatedProcess process, Key key, Iteration iteration) {
        NodeId member = pick(cluster.nodes());
        long timeout = timeoutNanos();
        ClientRequest request =
                new ClientRequest(
                        cluster,
                        process,
                        name + " reads the replica on " + member + " of " + key,
                        timeout);
        process.node()
                .ordinaryKeys()
                .readReplica(
                        key,
                        member,
                        timeout,
                        request.withResponseChecks(outcome -> {
                            checker.checkReplicaRead(key, member, outcome);
                            iteration.end();
                        }));
    }

    private void list(SimulatedProcess process, Key key, Iteration iteration) {
        byte[] prefix = random.nextBoolean() ? new byte[0] : key.bytes();
        byte[] after = random.nextInt(3) == 0 ? pick(cluster.scenario().keys()).bytes() : null;
        int limit = random.nextInt(1, 6);
        long timeout = timeoutNanos();
        ListRequest list = new ListRequest(key.bucket(), prefix, after, limit, timeout);
        ClientRequest request =
                new ClientRequest(cluster, process, name + " lists " + key.bucket(), timeout);
        process.node()
                .ordinaryKeys()
                .list(
                        list,
                        request.withResponseChecks(outcome -> {
                            checker.checkListing(list, outcome);
                            iteration.end();
                        }));
    }

    private RequestedQuorum drawQuorum() {
        RequestedQuorum quorum = RequestedQuorum.draw(random, cluster.maxReplicaCount());
        if (cluster.scenario().hasRegions() && random.nextInt(3) == 0) {
            quorum = quorum.asLocal();
        }
        return cluster.scenario().churn().changesBucketProperties()
                ? quorum.withExplicitDefaults()
                : quorum;
    }

    private void rememberContext(Key key, @Nullable CausalContext context) {
        if (context != null) {
            Deque<CausalContext> recentContexts =
                    contexts.computeIfAbsent(key, _ -> new ArrayDeque<>());
            recentContexts.addFirst(context);
            if (recentContexts.size() > MAX_CONTEXTS_KEPT) {
                recentContexts.removeLast();
            }
        }
    }

    /**
     * Usually returns the latest context, and sometimes an older one. Returns null if the client
     * has none for the key.
     */
    private @Nullable CausalContext pickContext(Key key) {
        List<CausalContext> recentContexts =
                List.copyOf(contexts.getOrDefault(key, new ArrayDeque<>()));
        if (recentContexts.isEmpty()) {
            return null;
        }
        return random.nextInt(4) == 0 ? pick(recentContexts) : recentContexts.getFirst();
    }

    private long timeoutNanos() {
        return random.nextInt(5) == 0
                ? random.nextLong(1, 100) * Scenario.MILLIS
                : 4_000 * Scenario.MILLIS;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
