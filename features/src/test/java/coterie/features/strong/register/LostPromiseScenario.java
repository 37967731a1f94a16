package coterie.features.strong.register;

import static coterie.features.strong.register.RegisterSchedule.FETCH_MESSAGES;
import static coterie.features.strong.register.RegisterSchedule.NO_MESSAGES;
import static coterie.features.strong.register.RegisterSchedule.PURGE_MESSAGES;
import static coterie.features.strong.register.RegisterSchedule.VOTE_MESSAGES;

import coterie.features.strong.register.EventWeights.ScheduleEvent;
import coterie.features.strong.register.Linearizability.ModelOperation;
import coterie.features.strong.register.RegisterSchedule.PlannedRequest;
import coterie.features.strong.register.SimulatedMessage.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Provokes a dangerous interleaving. One proposer completes phase 1, and an acceptor (the victim)
 * suffers a failure that could erase its promise. A second proposer then runs a round with the
 * victim, and finally the first proposer's delayed messages arrive.
 */
final class LostPromiseScenario {

    private static final Set<Kind> COPY_MESSAGES = EnumSet.of(Kind.COPY);
    private static final Set<Kind> VOTE_REPLIES = EnumSet.of(Kind.VOTED);

    private final RegisterSchedule schedule;
    private final RegisterCluster cluster;
    private final Set<Integer> stalledProposers = new TreeSet<>();
    private List<Integer> primaries = List.of();
    private int proposer;
    private int victim;

    LostPromiseScenario(RegisterSchedule schedule) {
        this.schedule = schedule;
        this.cluster = schedule.cluster;
    }

    private boolean chance(double probability) {
        return schedule.chance(probability);
    }

    private int nodeWithHighestRound(int except) {
        return cluster.nodes.stream()
                .filter(node -> node.index != except)
                .max(Comparator.comparingLong(node -> node.proposers.roundCounter()))
                .orElseThrow()
                .index;
    }

    void run() {
        PlannedRequest request = schedule.randomRequest(false);
        Set<Integer> promisingNodes = schedule.randomQuorum();
        if (chance(.3)) {
            promisingNodes = Set.of(promisingNodes.iterator().next());
        }
        if (chance(.7)) {
            int highestRoundNode =
                    schedule.proposers.stream()
                            .max(
                                    Comparator.comparingLong(node ->
                                            cluster.nodes.get(node).proposers.roundCounter()))
                            .orElseThrow();
            request =
                    new PlannedRequest(
                            request.id(),
                            highestRoundNode,
                            request.key(),
                            schedule.putOnLatestValue(request.key()));
        }
        if (!schedule.runPhase1(request, promisingNodes)) {
            return;
        }
        if (cluster.hasFault(RegisterFault.TWO_PROPOSERS)) {
            long id = request.id();
            schedule.runAndRouteMessages(
                    () -> cluster.submitDuplicate(id, schedule.oneOf(schedule.proposers)),
                    EnumSet.of(Kind.PREPARE, Kind.PROMISE, Kind.ACCEPT, Kind.VOTED));
        }
        if (chance(.7)) {
            interfere(request, promisingNodes);
        }
    }

    private void interfere(PlannedRequest request, Set<Integer> promisingNodes) {
        proposer = request.nodeIndex();
        String key = request.key();
        primaries = cluster.latestRing().primariesByRing().getFirst();
        List<Integer> promisingPrimaries = new ArrayList<>(promisingNodes);
        promisingPrimaries.retainAll(primaries);
        if (promisingPrimaries.isEmpty()) {
            promisingPrimaries.add(primaries.getFirst());
        }
        victim = schedule.oneOf(promisingPrimaries);
        stalledProposers.add(proposer);
        if (chance(.3)) {
            int otherNode = nodeWithHighestRound(proposer);
            schedule.runPhase1(
                    new PlannedRequest(
                            schedule.nextRequestId(),
                            otherNode,
                            key,
                            schedule.putOnLatestValue(key)),
                    primariesExcept(victim));
            stalledProposers.add(otherNode);
        }
        if (chance(.5)) {
            deliverOneAccept(key, promisingPrimaries);
        }
        injectFailure(key);
        runCompetingRequest(key, promisingPrimaries);
        if (chance(.6)) {
            for (int rival : stalledProposers) {
                for (Kind kind : List.of(Kind.ACCEPT, Kind.PREPARE)) {
                    for (SimulatedMessage message : schedule.inFlight(kind, rival)) {
                        if (chance(.8)) {
                            schedule.deliver(message, chance(.7) ? VOTE_MESSAGES : NO_MESSAGES);
                        }
                    }
                }
            }
        }
    }

    private Set<Integer> primariesExcept(int excluded) {
        Set<Integer> remaining = new TreeSet<>(primaries);
        remaining.remove(excluded);
        return remaining;
    }

    /** Lets a single acceptor vote, so that the state is stored but not chosen. */
    private void deliverOneAccept(String key, List<Integer> promisingPrimaries) {
        List<SimulatedMessage> accepts =
                schedule.inFlight(Kind.ACCEPT, proposer).stream()
                        .filter(message -> promisingPrimaries.contains(message.to()))
                        .toList();
        if (accepts.isEmpty()) {
            return;
        }
        SimulatedMessage accept = schedule.oneOf(accepts);
        schedule.deliver(accept, NO_MESSAGES);
        if (schedule.weights.has(ScheduleEvent.SEND_COPY) && chance(.7)) {
            for (int otherNode : primaries) {
                if (otherNode != accept.to() && chance(.7)) {
                    schedule.runAndRouteMessages(
                            () -> cluster.nodes.get(accept.to()).sendCopy(otherNode, key),
                            COPY_MESSAGES);
                    victim = otherNode;
                }
            }
            if (chance(.5)) {
                accepts.forEach(message -> schedule.deliver(message, VOTE_REPLIES));
            }
        }
    }

    private void injectFailure(String key) {
        List<ScheduleEvent> possibleFailures =
                List.of(
                                ScheduleEvent.CRASH,
                                ScheduleEvent.LOSE_DISK,
                                ScheduleEvent.CORRUPT,
                                ScheduleEvent.PURGE_TOMBSTONE,
                                ScheduleEvent.SEND_COPY,
                                ScheduleEvent.BEGIN_RING_CHANGE)
                        .stream()
                        .filter(schedule.weights::has)
                        .toList();
        if (possibleFailures.isEmpty()) {
            return;
        }
        int target = victim;
        switch (schedule.oneOf(possibleFailures)) {
            case CRASH -> crash();
            case LOSE_DISK -> {
                if (schedule.tryAndRouteMessages(() -> cluster.loseDisk(target))) {
                    schedule.runAndRouteMessages(
                            () -> cluster.registerNewDisk(target), NO_MESSAGES);
                    for (int otherNode : primaries) {
                        schedule.runAndRouteMessages(
                                () -> cluster.fetch(target, otherNode), FETCH_MESSAGES);
                    }
                }
            }
            case CORRUPT ->
                    schedule.runAndRouteMessages(() -> cluster.corrupt(target, key), NO_MESSAGES);
            case PURGE_TOMBSTONE -> purge(key);
            case SEND_COPY ->
                    schedule.runAndRouteMessages(
                            () ->
                                    cluster.nodes
                                            .get(target)
                                            .sendCopy(schedule.oneOf(primaries), key),
                            COPY_MESSAGES);
            case BEGIN_RING_CHANGE -> {
                List<Integer> next = schedule.randomNextPrimaries();
                if (schedule.tryAndRouteMessages(() -> cluster.beginRingChange(next))) {
                    schedule.changeRing();
                }
            }
            default -> throw new IllegalStateException("not a failure event");
        }
    }

    private void crash() {
        if (chance(.3)) {
            victim = proposer;
            List<SimulatedMessage> accepts = schedule.inFlight(Kind.ACCEPT, proposer);
            if (!accepts.isEmpty()) {
                schedule.deliver(schedule.oneOf(accepts), NO_MESSAGES);
            }
        }
        int target = victim;
        schedule.tryAndRouteMessages(() -> cluster.crash(target));
        schedule.runAndRouteMessages(() -> cluster.restart(target), NO_MESSAGES);
    }

    private void purge(String key) {
        int target = victim;
        if (chance(.4)) {
            startPartialDelete(key);
        }
        for (int otherNode : primaries) {
            if (chance(.5)) {
                schedule.runAndRouteMessages(
                        () -> cluster.nodes.get(target).sendCopy(otherNode, key), COPY_MESSAGES);
                schedule.runAndRouteMessages(
                        () -> cluster.nodes.get(otherNode).sendCopy(target, key), COPY_MESSAGES);
            }
        }
        schedule.runAndRouteMessages(
                () -> cluster.nodes.get(target).purgeTombstone(key), PURGE_MESSAGES);
        if (chance(.3)) {
            schedule.runAndRouteMessages(
                    () -> cluster.nodes.get(target).purgePromise(key), NO_MESSAGES);
        }
    }

    /**
     * Leaves a delete with only the victim's vote, while another proposer collects promises from
     * the other primaries.
     */
    private void startPartialDelete(String key) {
        ModelOperation competingWrite = schedule.putOnLatestValue(key);
        int deleter = nodeWithHighestRound(proposer);
        proposer = nodeWithHighestRound(deleter);
        schedule.runPhase1(
                new PlannedRequest(
                        schedule.nextRequestId(), deleter, key, ModelOperation.Delete.DELETE),
                new TreeSet<>(primaries));
        schedule.inFlight(Kind.ACCEPT, deleter).stream()
                .filter(message -> message.to() == victim)
                .reduce((_, last) -> last)
                .ifPresent(message -> schedule.deliver(message, NO_MESSAGES));
        schedule.runPhase1(
                new PlannedRequest(schedule.nextRequestId(), proposer, key, competingWrite),
                primariesExcept(victim));
        stalledProposers.add(proposer);
    }

    /**
     * Runs another request after the victim's failure, usually on the proposer with the lowest
     * ballots.
     */
    private void runCompetingRequest(String key, List<Integer> promisingPrimaries) {
        List<Integer> otherPrimaries = new ArrayList<>(primaries);
        otherPrimaries.removeAll(promisingPrimaries);
        PlannedRequest request = schedule.randomRequest(false);
        if (chance(.7)) {
            int lowestRoundNode =
                    schedule.proposers.stream()
                            .min(
                                    Comparator.comparingLong(node ->
                                            cluster.nodes.get(node).proposers.roundCounter()))
                            .orElseThrow();
            request = request.onNode(lowestRoundNode);
        }
        int quorum = primaries.size() / 2 + 1;
        List<Integer> participants = new ArrayList<>();
        if (victim == proposer) {
            request = request.onNode(proposer);
            participants.addAll(schedule.shuffled(otherPrimaries));
            promisingPrimaries.stream().filter(node -> node != proposer).forEach(participants::add);
            schedule.runImmediately(
                    request,
                    new TreeSet<>(participants.subList(0, Math.min(participants.size(), quorum))));
        } else {
            participants.add(victim);
            participants.addAll(schedule.shuffled(otherPrimaries));
            participants.addAll(promisingPrimaries);
            boolean isVictimInSettledRing =
                    !cluster.latestRing().isChanging()
                            && cluster.latestRing().primariesByRing().getFirst().contains(victim);
            schedule.runImmediately(
                    request,
                    isVictimInSettledRing
                            ? new TreeSet<>(
                                    participants.subList(0, Math.min(participants.size(), quorum)))
                            : schedule.randomQuorum());
        }
        if (chance(.7)) {
            schedule.runImmediately(
                    new PlannedRequest(
                            schedule.nextRequestId(),
                            proposer,
                            key,
                            schedule.putOnLatestValue(key)),
                    new TreeSet<>(promisingPrimaries));
        }
    }
}
