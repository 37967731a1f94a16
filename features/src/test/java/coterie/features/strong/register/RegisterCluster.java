package coterie.features.strong.register;

import coterie.cluster.register.Register;
import coterie.cluster.register.RegisterState;
import coterie.features.strong.register.Linearizability.ModelOperation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Simulates only the acceptors and proposers of strong keys. A list of messages replaces the
 * network, and each possible event is one method call. An acceptor's state is durable before its
 * reply is sent, so handling a message is one atomic step.
 */
final class RegisterCluster {

    /** A proposer abandons its round after this many attempts. */
    static final int MAX_ATTEMPTS = 4;

    final @Nullable RegisterFault fault;
    final int[] roundIncrements;
    boolean hasVolatilePromises;
    final List<RegisterNode> nodes = new ArrayList<>();
    private final List<Ring> rings = new ArrayList<>();
    final RegisterClients clients = new RegisterClients(this);
    private List<SimulatedMessage> outbox = new ArrayList<>();
    private long time;

    /**
     * The primaries in one epoch.
     *
     * @param primariesByRing the current primaries, followed by the next ones during a ring change
     * @param nodeWithNewDisk the node whose new disk this epoch registers, or -1
     * @param step the step of the ring change: 0 for none, 1 for begin, 2 for switch
     */
    record Ring(List<List<Integer>> primariesByRing, int nodeWithNewDisk, int step) {

        boolean isChanging() {
            return step > 0;
        }

        boolean contains(int node) {
            return primariesByRing.stream().anyMatch(primaries -> primaries.contains(node));
        }
    }

    /**
     * @param initialRounds each node's initial round counter
     * @param roundIncrements by how much each node raises its round counter per ballot
     */
    RegisterCluster(
            List<Integer> members,
            int[] initialRounds,
            int[] roundIncrements,
            @Nullable RegisterFault fault) {
        this.fault = fault;
        this.roundIncrements = roundIncrements;
        rings.add(new Ring(List.of(List.of()), -1, 0));
        rings.add(new Ring(List.of(members), -1, 0));
        for (int i = 0; i < initialRounds.length; i++) {
            nodes.add(new RegisterNode(this, i, members.contains(i), initialRounds[i]));
        }
    }

    boolean hasFault(RegisterFault expected) {
        return fault == expected;
    }

    long time() {
        return time;
    }

    Ring ring(int epoch) {
        return rings.get(epoch);
    }

    Ring latestRing() {
        return rings.getLast();
    }

    AcceptorSet acceptors(int epoch) {
        List<List<Integer>> primariesByRing = ring(epoch).primariesByRing();
        List<List<Integer>> counted =
                hasFault(RegisterFault.QUORUM_IGNORES_OLD_RING)
                        ? List.of(primariesByRing.getLast())
                        : primariesByRing;
        return new AcceptorSet(
                counted.stream()
                        .map(primaries ->
                                primaries.stream().map(RegisterNode.NODE_IDS::get).toList())
                        .toList());
    }

    Set<Integer> members(int epoch) {
        Set<Integer> members = new TreeSet<>();
        ring(epoch).primariesByRing().forEach(members::addAll);
        return members;
    }

    void send(
            int from,
            int to,
            int epoch,
            String key,
            AcceptorRequest request,
            @Nullable Object attachment) {
        outbox.add(
                new SimulatedMessage(
                        SimulatedMessage.kindOf(request),
                        from,
                        to,
                        epoch,
                        key,
                        request,
                        null,
                        attachment));
    }

    /** Removes and returns the messages sent since the last call. */
    List<SimulatedMessage> takeOutgoing() {
        List<SimulatedMessage> messages = outbox;
        outbox = new ArrayList<>();
        return messages;
    }

    boolean submit(long id, int nodeIndex, String key, ModelOperation operation) {
        time++;
        RegisterNode node = nodes.get(nodeIndex);
        if (!node.isUp || clients.hasStarted(id)) {
            return false;
        }
        node.proposers.submit(key, clients.start(id, key, operation));
        return true;
    }

    void submitDuplicate(long id, int nodeIndex) {
        RegisterClients.DuplicateWrite duplicate = clients.duplicate(id);
        if (duplicate != null && nodes.get(nodeIndex).isUp) {
            nodes.get(nodeIndex).proposers.submit(duplicate.key(), duplicate.proposal());
        }
    }

    void deliver(SimulatedMessage message) {
        time++;
        RegisterNode node = nodes.get(message.to());
        if (!node.isUp) {
            return;
        }
        boolean isFetch = message.kind() == SimulatedMessage.Kind.FETCH;
        if (message.epoch() > node.epoch
                && !(isFetch && hasFault(RegisterFault.FETCH_SERVED_IN_OLD_EPOCH))) {
            node.advanceTo(message.epoch());
        }
        if (message.kind() == SimulatedMessage.Kind.FETCH_REPLY) {
            if (message.epoch() == node.epoch
                    && message.attachment() instanceof FetchResult result) {
                node.onFetchReply(message.from(), result.catchUpEpoch(), result.registers());
            }
        } else if (message.reply() != null) {
            node.onReply(message);
        } else if (!node.hasUnregisteredDisk
                && message.epoch()
                        >= node.epoch - (hasFault(RegisterFault.SERVES_PREVIOUS_EPOCH) ? 1 : 0)
                && members(message.epoch()).contains(message.to())) {
            serve(node, message);
        }
    }

    /** The registers that a replica sends to a node that is catching up. */
    private record FetchResult(int catchUpEpoch, TreeMap<String, Register> registers) {}

    private void serve(RegisterNode node, SimulatedMessage message) {
        AcceptorRequest request = message.request();
        if (request == null) {
            boolean canServeFetch =
                    node.partition.isComplete()
                            && !node.hasIncompleteRegister()
                            && ring(message.epoch())
                                    .primariesByRing()
                                    .getFirst()
                                    .contains(node.index);
            if (canServeFetch && message.attachment() instanceof Integer catchUpEpoch) {
                FetchResult result = new FetchResult(catchUpEpoch, new TreeMap<>(node.registers));
                sendFetchMessage(
                        SimulatedMessage.Kind.FETCH_REPLY,
                        message.to(),
                        message.from(),
                        message.epoch(),
                        result);
            }
            return;
        }
        AcceptorReply reply = node.receive(message.key(), request);
        boolean needsReply =
                !(request instanceof AcceptorRequest.Copy)
                        && !(request instanceof AcceptorRequest.PurgeTombstone);
        if (needsReply) {
            outbox.add(
                    new SimulatedMessage(
                            SimulatedMessage.kindOfReplyTo(request),
                            message.to(),
                            message.from(),
                            message.epoch(),
                            message.key(),
                            request,
                            reply,
                            message.attachment()));
        }
    }

    private void sendFetchMessage(
            SimulatedMessage.Kind kind, int from, int to, int epoch, Object attachment) {
        outbox.add(new SimulatedMessage(kind, from, to, epoch, "", null, null, attachment));
    }

    /**
     * Submits a request, and immediately delivers its messages among the participants. Other
     * messages are deferred, as are the accept requests if {@code isPhase1Only} is set.
     */
    boolean runRequest(
            long id,
            int nodeIndex,
            String key,
            ModelOperation operation,
            Set<Integer> participants,
            boolean isPhase1Only) {
        List<SimulatedMessage> deferred = takeOutgoing();
        if (!submit(id, nodeIndex, key, operation)) {
            outbox = deferred;
            return false;
        }
        Predicate<SimulatedMessage> isDeliverable =
                message ->
                        (participants.contains(message.from()) || message.from() == nodeIndex)
                                && (participants.contains(message.to())
                                        || message.to() == nodeIndex)
                                && !(isPhase1Only
                                        && message.kind() == SimulatedMessage.Kind.ACCEPT);
        for (int i = 0; i < 6; i++) {
            Deque<SimulatedMessage> inFlight = new ArrayDeque<>(takeOutgoing());
            while (!inFlight.isEmpty()) {
                SimulatedMessage message = inFlight.remove();
                if (isDeliverable.test(message)) {
                    deliver(message);
                    inFlight.addAll(takeOutgoing());
                } else {
                    deferred.add(message);
                }
            }
            boolean shouldRetry =
                    !clients.hasResponse(id)
                            && !isPhase1Only
                            && (nodes.get(nodeIndex).proposers.timeOutRound(key)
                                    || nodes.get(nodeIndex).proposers.timeOutOldestRead());
            if (!shouldRetry) {
                break;
            }
        }
        deferred.addAll(takeOutgoing());
        outbox = deferred;
        return true;
    }

    boolean beginRingChange(List<Integer> primaries) {
        Ring current = latestRing();
        if (current.isChanging()
                || current.primariesByRing().getFirst().equals(primaries)
                || nodes.stream().anyMatch(node -> node.hasUnregisteredDisk)) {
            return false;
        }
        rings.add(new Ring(List.of(current.primariesByRing().getFirst(), primaries), -1, 1));
        return true;
    }

    /**
     * Takes the next step of the ring change, provided that a majority of the new primaries has
     * caught up.
     */
    boolean advanceRingChange() {
        Ring current = latestRing();
        if (!current.isChanging()) {
            return false;
        }
        int changeStartEpoch = rings.size() - 1;
        while (rings.get(changeStartEpoch - 1).isChanging()) {
            changeStartEpoch--;
        }
        List<Integer> next = current.primariesByRing().getLast();
        int startEpoch = changeStartEpoch;
        List<Integer> ready =
                next.stream().filter(candidate -> isReady(candidate, startEpoch)).toList();
        boolean awaitsNewReplicas =
                hasFault(RegisterFault.ONLY_NEW_REPLICAS_CATCH_UP)
                        && next.stream()
                                .anyMatch(candidate ->
                                        !ready.contains(candidate)
                                                && !current.primariesByRing()
                                                        .getFirst()
                                                        .contains(candidate));
        boolean isEarly =
                ready.size() <= next.size() / 2
                        && !hasFault(RegisterFault.RING_CHANGE_FINISHES_EARLY);
        if (awaitsNewReplicas || isEarly) {
            return false;
        }
        rings.add(
                current.step() == 1
                        ? new Ring(current.primariesByRing(), -1, 2)
                        : new Ring(List.of(next), -1, 0));
        return true;
    }

    private boolean isReady(int member, int changeStartEpoch) {
        RegisterNode node = nodes.get(member);
        boolean isCaughtUp = node.isCaughtUp && !node.hasIncompleteRegister();
        return node.epoch >= changeStartEpoch
                && node.partition.isComplete()
                && (isCaughtUp || hasFault(RegisterFault.ONLY_NEW_REPLICAS_CATCH_UP));
    }

    boolean cancelRingChange() {
        if (!latestRing().isChanging()) {
            return false;
        }
        rings.add(new Ring(List.of(latestRing().primariesByRing().getFirst()), -1, 0));
        return true;
    }

    boolean advanceEpoch(int nodeIndex) {
        RegisterNode node = nodes.get(nodeIndex);
        if (!node.isUp || node.epoch == rings.size() - 1) {
            return false;
        }
        node.advanceTo(node.epoch + 1);
        return true;
    }

    boolean crash(int nodeIndex) {
        if (!nodes.get(nodeIndex).isUp) {
            return false;
        }
        nodes.get(nodeIndex).crash();
        return true;
    }

    void restart(int nodeIndex) {
        if (!nodes.get(nodeIndex).isUp) {
            nodes.get(nodeIndex).restart();
        }
    }

    boolean loseDisk(int nodeIndex) {
        RegisterNode node = nodes.get(nodeIndex);
        if (node.hasUnregisteredDisk || !canLoseData(node)) {
            return false;
        }
        node.loseDisk();
        return true;
    }

    /** Starts a new epoch that registers the node's new disk, as the metadata log would. */
    void registerNewDisk(int nodeIndex) {
        if (nodes.get(nodeIndex).hasUnregisteredDisk) {
            rings.add(new Ring(latestRing().primariesByRing(), nodeIndex, latestRing().step()));
            nodes.get(nodeIndex).advanceTo(rings.size() - 1);
        }
    }

    void fetch(int nodeIndex, int from) {
        RegisterNode node = nodes.get(nodeIndex);
        boolean isSource = ring(node.epoch).primariesByRing().getFirst().contains(from);
        if (node.isUp && node.needsCatchUp() && nodeIndex != from && isSource) {
            sendFetchMessage(
                    SimulatedMessage.Kind.FETCH, nodeIndex, from, node.epoch, node.catchUpEpoch);
        }
    }

    void corrupt(int nodeIndex, String key) {
        RegisterNode node = nodes.get(nodeIndex);
        Register register = node.registers.get(key);
        if (register != null
                && !node.isIncomplete(register)
                && node.partition.isComplete()
                && canLoseData(node)) {
            node.corrupt(key);
        }
    }

    /**
     * Whether the node may lose data without more than a minority of any replica set being
     * incomplete.
     */
    private boolean canLoseData(RegisterNode node) {
        int lowestEpoch = nodes.stream().mapToInt(candidate -> candidate.epoch).min().orElseThrow();
        for (int epoch = lowestEpoch; epoch < rings.size(); epoch++) {
            List<Integer> primaries = ring(epoch).primariesByRing().getFirst();
            long otherIncompleteReplicas =
                    primaries.stream()
                            .filter(member -> member != node.index)
                            .map(nodes::get)
                            .filter(candidate ->
                                    candidate.hasUnregisteredDisk
                                            || !candidate.partition.isComplete()
                                            || candidate.hasIncompleteRegister())
                            .count();
            if (primaries.contains(node.index)
                    && otherIncompleteReplicas + 1 > (primaries.size() - 1) / 2) {
                return false;
            }
        }
        return node.partition.isComplete();
    }

    /**
     * The id of the write in the highest-ballot state on any node, or null if that state has no
     * value.
     */
    @Nullable Long latestWriteId(String key) {
        RegisterState latest = latestState(key);
        return latest == null || !latest.isPresent() ? null : RegisterClients.writeIdOf(latest);
    }

    @Nullable RegisterState latestState(String key) {
        return nodes.stream()
                .map(node -> node.registers.get(key))
                .filter(register -> register != null)
                .max((first, second) -> first.ballot().compareTo(second.ballot()))
                .map(Register::state)
                .orElse(null);
    }
}
