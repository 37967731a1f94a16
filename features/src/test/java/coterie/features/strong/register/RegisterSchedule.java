package coterie.features.strong.register;

import coterie.features.strong.register.EventWeights.ScheduleEvent;
import coterie.features.strong.register.Linearizability.ModelOperation;
import coterie.features.strong.register.RegisterFault.Profile;
import coterie.features.strong.register.SimulatedMessage.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One random run of the register simulation: requests, lost and delayed messages, and the failures
 * of its profile. It is deterministic for a given seed.
 */
final class RegisterSchedule {

    static final Set<Kind> NO_MESSAGES = EnumSet.noneOf(Kind.class);
    static final Set<Kind> FETCH_MESSAGES = EnumSet.of(Kind.FETCH, Kind.FETCH_REPLY);
    static final Set<Kind> PURGE_MESSAGES =
            EnumSet.of(Kind.PURGE_CHECK, Kind.PURGE_CHECK_REPLY, Kind.PURGE);
    static final Set<Kind> VOTE_MESSAGES = EnumSet.of(Kind.PROMISE, Kind.ACCEPT, Kind.VOTED);

    final SplittableRandom random;
    final EventWeights weights;
    final RegisterCluster cluster;
    final List<Integer> proposers;
    private final Profile profile;
    private final List<String> keys;
    private final List<SimulatedMessage> pendingMessages = new ArrayList<>();
    private final List<SimulatedMessage> delayedMessages = new ArrayList<>();
    private final double delayRate;
    private final double lossRate;
    private final double duplicationRate;
    private final double inOrderRate;
    private final int maxRequests;
    private long lastRequestId;

    RegisterSchedule(long seed, int replicaCount, Profile profile, @Nullable RegisterFault fault) {
        random = new SplittableRandom(seed);
        this.profile = profile;
        weights = new EventWeights(profile);
        int spareNodes = weights.has(ScheduleEvent.BEGIN_RING_CHANGE) ? 1 : 0;
        boolean hasExtraNode = replicaCount > 3 && chance(.5);
        int nodes =
                replicaCount
                        + (spareNodes > 0
                                ? spareNodes + (hasExtraNode ? 1 : 0)
                                : (chance(.5) ? 1 : 0));
        int initialReplicas =
                profile == Profile.RESIZE ? random.nextInt(1, replicaCount + 1) : replicaCount;
        keys = chance(.25) ? List.of("x", "y") : List.of("x");
        int[] rounds = IntStream.range(0, nodes).map(_ -> oneOf(0, 0, 8, 30)).toArray();
        int[] roundIncrements = IntStream.range(0, nodes).map(_ -> oneOf(1, 1, 6)).toArray();
        cluster =
                new RegisterCluster(indexesBelow(initialReplicas), rounds, roundIncrements, fault);
        cluster.hasVolatilePromises = fault == null || fault.needsVolatilePromises();
        cluster.clients.configureFencingTokens(seed);
        proposers = shuffled(indexesBelow(nodes)).subList(0, Math.min(nodes, oneOf(2, 2, 3, 4)));
        delayRate = random.nextInt(3) == 0 ? .05 : chance(.5) ? .15 : .3;
        duplicationRate = chance(.5) ? .05 : 0;
        lossRate = random.nextInt(3) == 0 ? 0 : chance(.5) ? .05 : .15;
        inOrderRate = random.nextInt(3) == 0 ? .3 : chance(.5) ? .6 : .9;
        maxRequests = oneOf(6, 9, 13) + (profile == Profile.BUSY ? 8 : 0);
    }

    private static List<Integer> indexesBelow(int end) {
        return IntStream.range(0, end).boxed().toList();
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    int oneOf(int... choices) {
        return choices[random.nextInt(choices.length)];
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    <T> List<T> shuffled(List<T> items) {
        List<T> result = new ArrayList<>(items);
        for (int i = result.size() - 1; i > 0; i--) {
            Collections.swap(result, i, random.nextInt(i + 1));
        }
        return result;
    }

    /** Runs the schedule, and returns the keys whose history is not linearizable. */
    List<String> run() {
        int steps = oneOf(60, 120, 220);
        for (int i = 0; i < steps; i++) {
            apply(weights.choose(random));
        }
        finish();
        return keys.stream()
                .filter(key -> !Linearizability.isLinearizable(cluster.clients.history(key)))
                .toList();
    }

    private void apply(ScheduleEvent event) {
        int node = random.nextInt(cluster.nodes.size());
        String key = oneOf(keys);
        switch (event) {
            case DELIVER_MESSAGE -> deliverOne();
            case REQUEST -> {
                if (lastRequestId < maxRequests) {
                    submitRandomRequest();
                }
            }
            case IMMEDIATE_REQUEST -> {
                if (lastRequestId < maxRequests) {
                    runImmediately(randomRequest(false), randomQuorum());
                }
            }
            case INTERRUPTED_REQUEST -> {
                if (lastRequestId < maxRequests) {
                    new LostPromiseScenario(this).run();
                }
            }
            case ROUND_TIMEOUT ->
                    tryAndRouteMessages(
                            () -> cluster.nodes.get(oneOf(proposers)).proposers.timeOutRound(key));
            case READ_TIMEOUT ->
                    tryAndRouteMessages(
                            () -> cluster.nodes.get(node).proposers.timeOutOldestRead());
            case SEND_COPY ->
                    runAndRouteMessages(
                            () ->
                                    cluster.nodes
                                            .get(node)
                                            .sendCopy(random.nextInt(cluster.nodes.size()), key),
                            NO_MESSAGES);
            case CRASH -> crashIfMajoritySurvives(node);
            case RESTART -> runAndRouteMessages(() -> cluster.restart(node), NO_MESSAGES);
            case SNAPSHOT ->
                    cluster.nodes.get(node).snapshot =
                            new TreeMap<>(cluster.nodes.get(node).registers);
            case BEGIN_RING_CHANGE -> {
                List<Integer> primaries = randomNextPrimaries();
                if (tryAndRouteMessages(() -> cluster.beginRingChange(primaries)) && chance(.5)) {
                    changeRing();
                }
            }
            case ADVANCE_RING_CHANGE -> tryAndRouteMessages(cluster::advanceRingChange);
            case CANCEL_RING_CHANGE -> tryAndRouteMessages(cluster::cancelRingChange);
            case ADVANCE_EPOCH -> tryAndRouteMessages(() -> cluster.advanceEpoch(node));
            case FETCH -> fetchOnce();
            case LOSE_DISK -> tryAndRouteMessages(() -> cluster.loseDisk(node));
            case REGISTER_NEW_DISK ->
                    runAndRouteMessages(
                            () ->
                                    indexesBelow(cluster.nodes.size())
                                            .forEach(cluster::registerNewDisk),
                            NO_MESSAGES);
            case CORRUPT -> runAndRouteMessages(() -> cluster.corrupt(node, key), NO_MESSAGES);
            case PURGE_TOMBSTONE ->
                    runAndRouteMessages(
                            () -> cluster.nodes.get(node).purgeTombstone(key),
                            chance(.6) ? PURGE_MESSAGES : NO_MESSAGES);
            case PURGE_PROMISE ->
                    runAndRouteMessages(
                            () -> cluster.nodes.get(node).purgePromise(key), NO_MESSAGES);
        }
    }

    private void submitRandomRequest() {
        PlannedRequest request = randomRequest(false);
        tryAndRouteMessages(() ->
                cluster.submit(
                        request.id(), request.nodeIndex(), request.key(), request.operation()));
    }

    private void crashIfMajoritySurvives(int node) {
        long down = cluster.nodes.stream().filter(candidate -> !candidate.isUp).count();
        int replicaCount = cluster.ring(1).primariesByRing().getFirst().size();
        if (down < replicaCount - replicaCount / 2 - 1) {
            tryAndRouteMessages(() -> cluster.crash(node));
        }
    }

    private void deliverOne() {
        if (!delayedMessages.isEmpty() && chance(.04)) {
            SimulatedMessage message =
                    delayedMessages.remove(random.nextInt(delayedMessages.size()));
            deliver(message, NO_MESSAGES);
        } else if (!pendingMessages.isEmpty()) {
            int index = chance(inOrderRate) ? 0 : random.nextInt(pendingMessages.size());
            SimulatedMessage message = pendingMessages.remove(index);
            if (chance(duplicationRate)) {
                delayedMessages.add(message);
            }
            deliver(message, NO_MESSAGES);
        }
    }

    /** Delivers a message. Resulting messages of the given kinds are delivered immediately. */
    void deliver(SimulatedMessage message, Set<Kind> immediateKinds) {
        runAndRouteMessages(() -> cluster.deliver(message), immediateKinds);
    }

    void runAndRouteMessages(Runnable action, Set<Kind> immediateKinds) {
        action.run();
        routeOutgoing(delayRate, immediateKinds);
    }

    boolean tryAndRouteMessages(BooleanSupplier action) {
        boolean succeeded = action.getAsBoolean();
        routeOutgoing(delayRate, NO_MESSAGES);
        return succeeded;
    }

    private void routeOutgoing(double delayProbability, Set<Kind> immediateKinds) {
        for (SimulatedMessage message : cluster.takeOutgoing()) {
            if (immediateKinds.contains(message.kind())) {
                deliver(message, immediateKinds);
            } else if (!chance(lossRate)) {
                (chance(delayProbability) ? delayedMessages : pendingMessages).add(message);
            }
        }
    }

    /** The undelivered messages of one kind from one sender. */
    List<SimulatedMessage> inFlight(Kind kind, int from) {
        List<SimulatedMessage> found = new ArrayList<>();
        for (List<SimulatedMessage> messages : List.of(pendingMessages, delayedMessages)) {
            messages.stream()
                    .filter(message -> message.kind() == kind && message.from() == from)
                    .forEach(found::add);
        }
        return found;
    }

    /** A client request that has not been submitted yet. */
    record PlannedRequest(long id, int nodeIndex, String key, ModelOperation operation) {
        PlannedRequest onNode(int node) {
            return new PlannedRequest(id, node, key, operation);
        }
    }

    long nextRequestId() {
        return ++lastRequestId;
    }

    PlannedRequest randomRequest(boolean isRead) {
        long id = nextRequestId();
        String key = oneOf(keys);
        int nodeIndex = oneOf(proposers);
        if (isRead || chance(profile == Profile.READS ? .7 : .3)) {
            return new PlannedRequest(id, nodeIndex, key, ModelOperation.Read.READ);
        }
        boolean favoursDeletes = weights.has(ScheduleEvent.PURGE_TOMBSTONE);
        int choice = random.nextInt(7);
        ModelOperation operation =
                switch (choice) {
                    case 0 -> ModelOperation.Put.PUT;
                    case 1 -> ModelOperation.Delete.DELETE;
                    case 2 -> ModelOperation.PutIfAbsent.PUT_IF_ABSENT;
                    case 3 ->
                            favoursDeletes
                                    ? ModelOperation.PutIfAbsent.PUT_IF_ABSENT
                                    : ModelOperation.Put.PUT;
                    case 4 -> favoursDeletes ? ModelOperation.Delete.DELETE : conditionalPut(key);
                    default -> conditionalPut(key);
                };
        return new PlannedRequest(id, nodeIndex, key, operation);
    }

    private ModelOperation conditionalPut(String key) {
        List<Long> writeIds =
                cluster.clients.history(key).stream()
                        .filter(request ->
                                request.writeId() != 0
                                        && !(request.operation() instanceof ModelOperation.Delete))
                        .map(Linearizability.Request::writeId)
                        .toList();
        if (writeIds.isEmpty()) {
            return ModelOperation.PutIfAbsent.PUT_IF_ABSENT;
        }
        return new ModelOperation.PutIfUnchanged(chance(.6) ? writeIds.getLast() : oneOf(writeIds));
    }

    /** Returns a conditional write that expects the highest-ballot state on any node. */
    ModelOperation putOnLatestValue(String key) {
        Long latest = cluster.latestWriteId(key);
        return latest == null
                ? ModelOperation.PutIfAbsent.PUT_IF_ABSENT
                : new ModelOperation.PutIfUnchanged(latest);
    }

    void runImmediately(PlannedRequest request, Set<Integer> participants) {
        tryAndRouteMessages(() ->
                cluster.runRequest(
                        request.id(),
                        request.nodeIndex(),
                        request.key(),
                        request.operation(),
                        participants,
                        false));
    }

    boolean runPhase1(PlannedRequest request, Set<Integer> participants) {
        boolean succeeded =
                cluster.runRequest(
                        request.id(),
                        request.nodeIndex(),
                        request.key(),
                        request.operation(),
                        participants,
                        true);
        routeOutgoing(.7, NO_MESSAGES);
        return succeeded;
    }

    /** Returns a random majority of each set of primaries, sometimes with one extra node. */
    Set<Integer> randomQuorum() {
        Set<Integer> quorum = new TreeSet<>();
        for (List<Integer> primaries : cluster.latestRing().primariesByRing()) {
            int count = primaries.size() / 2 + 1 + (chance(.3) ? 1 : 0);
            quorum.addAll(shuffled(primaries).subList(0, Math.min(primaries.size(), count)));
        }
        return quorum;
    }

    List<Integer> randomNextPrimaries() {
        List<Integer> primaries =
                new ArrayList<>(cluster.latestRing().primariesByRing().getFirst());
        List<Integer> nonPrimaries =
                new ArrayList<>(
                        shuffled(
                                indexesBelow(cluster.nodes.size()).stream()
                                        .filter(node -> !primaries.contains(node))
                                        .toList()));
        if (profile == Profile.RESIZE) {
            int count = oneOf(1, 1, 2);
            if (primaries.size() > count && (nonPrimaries.isEmpty() || chance(.5))) {
                for (int i = 0; i < count; i++) {
                    Integer leaving = oneOf(primaries);
                    primaries.removeIf(leaving::equals);
                }
            } else {
                primaries.addAll(nonPrimaries.subList(0, Math.min(count, nonPrimaries.size())));
            }
        } else {
            int count = 1 + (chance(.3) ? 1 : 0);
            for (int node : nonPrimaries.subList(0, Math.min(count, nonPrimaries.size()))) {
                primaries.set(random.nextInt(primaries.size()), node);
            }
        }
        return primaries.stream().distinct().sorted().toList();
    }

    private void fetchOnce() {
        List<RegisterNode> catchingUp =
                cluster.nodes.stream().filter(RegisterNode::needsCatchUp).toList();
        if (!catchingUp.isEmpty()) {
            RegisterNode node = oneOf(catchingUp);
            int from = oneOf(cluster.ring(node.epoch).primariesByRing().getFirst());
            runAndRouteMessages(
                    () -> cluster.fetch(node.index, from),
                    chance(.6) ? FETCH_MESSAGES : NO_MESSAGES);
        }
    }

    void fetchAll(int node) {
        for (int from : shuffled(cluster.latestRing().primariesByRing().getFirst())) {
            runAndRouteMessages(() -> cluster.fetch(node, from), FETCH_MESSAGES);
            if (!cluster.nodes.get(node).needsCatchUp()) {
                return;
            }
        }
    }

    void advanceToLatestEpoch(int node) {
        while (tryAndRouteMessages(() -> cluster.advanceEpoch(node))) {
            // Each iteration advances one epoch.
        }
    }

    /** Runs all or most of a ring change in one step. */
    void changeRing() {
        List<Integer> next = cluster.latestRing().primariesByRing().getLast();
        int skippedNodes = chance(.5) && next.size() > 2 ? 1 : 0;
        for (int node : shuffled(next).subList(skippedNodes, next.size())) {
            advanceToLatestEpoch(node);
            fetchAll(node);
        }
        if (weights.has(ScheduleEvent.CRASH) && chance(.5)) {
            restartOldPrimaryAndSendStaleRequest();
        }
        if (tryAndRouteMessages(cluster::advanceRingChange) && chance(.8)) {
            tryAndRouteMessages(cluster::advanceRingChange);
            for (int node = 0; node < cluster.nodes.size(); node++) {
                if (chance(.5)) {
                    advanceToLatestEpoch(node);
                }
            }
        }
    }

    /**
     * Crashes and restarts an old primary, which then receives a request from the primary with the
     * lowest epoch.
     */
    private void restartOldPrimaryAndSendStaleRequest() {
        List<Integer> oldPrimaries = cluster.latestRing().primariesByRing().getFirst();
        int crashed = oneOf(oldPrimaries);
        tryAndRouteMessages(() -> cluster.crash(crashed));
        runAndRouteMessages(() -> cluster.restart(crashed), NO_MESSAGES);
        List<Integer> byEpoch =
                oldPrimaries.stream()
                        .sorted((first, second) ->
                                Integer.compare(
                                        cluster.nodes.get(first).epoch,
                                        cluster.nodes.get(second).epoch))
                        .toList();
        Set<Integer> participants = new TreeSet<>(byEpoch.subList(0, byEpoch.size() / 2));
        participants.add(crashed);
        runImmediately(randomRequest(false).onNode(byEpoch.getFirst()), participants);
    }

    /**
     * Recovers all nodes, then runs a few requests, mostly reads, on random quorums. Delayed
     * messages arrive in between.
     */
    private void finish() {
        for (int node = 0; node < cluster.nodes.size(); node++) {
            int index = node;
            runAndRouteMessages(() -> cluster.restart(index), NO_MESSAGES);
            runAndRouteMessages(() -> cluster.registerNewDisk(index), NO_MESSAGES);
        }
        for (int i = 0; i < 5; i++) {
            int messageCount = oneOf(0, 0, 2, 6);
            for (int j = 0; j < messageCount; j++) {
                List<SimulatedMessage> queue =
                        delayedMessages.isEmpty() ? pendingMessages : delayedMessages;
                if (!queue.isEmpty()) {
                    deliver(queue.remove(random.nextInt(queue.size())), NO_MESSAGES);
                }
            }
            runImmediately(randomRequest(chance(.7)), randomQuorum());
        }
    }
}
