package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.status.Health;
import coterie.cluster.testkit.Network;
import coterie.cluster.testkit.VersionPlan;
import coterie.consensus.paxos.Ballot;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import coterie.simulator.consensus.LogProtocol;
import coterie.simulator.run.NetworkPartitions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Breaks some links of a healthy cluster. The leader must settle, and the nodes that stay connected
 * to each other must keep their leases and serve requests, as if the remaining node were down.
 */
final class LinkFaultCheck implements Interceptor {

    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final long STEP_MILLIS = 20;

    /** Covers the detection of the fault, and the replacement of a voter 30 s later. */
    private static final long SETTLE_MILLIS = 50_000;

    enum Fault {
        CLOSED_PORT,
        NO_OUTGOING_CONNECTIONS,
        ONE_WAY_TO_PEER,
        ONE_WAY_FROM_PEER,
        BROKEN_LINK;

        boolean isOfOneLink() {
            return this != CLOSED_PORT && this != NO_OUTGOING_CONNECTIONS;
        }
    }

    /** The victim. The peer of a single link is a follower, or for a non-voter the leader. */
    enum Role {
        LEADER,
        FOLLOWER,
        NON_VOTER
    }

    /**
     * @param skipsPreVote a planted fault: nodes campaign without asking first
     */
    record Case(Fault fault, Role role, int voters, boolean skipsPreVote, long seed) {}

    private final Case test;
    private final SplittableRandom random;
    private final SimulatedCluster cluster;

    private final Set<NodeId> lostLeases = new TreeSet<>();
    private final Set<Ballot> ballots = new TreeSet<>();
    private final Set<String> failures = new LinkedHashSet<>();
    private boolean skipsPreVote;
    private int requestCount;

    LinkFaultCheck(Case test) {
        this.test = test;
        this.random = new SplittableRandom(test.seed);
        this.cluster =
                new SimulatedCluster(
                        scenario(test),
                        new TracedScheduler(new TraceHash((_, _, _) -> {})),
                        random.split(),
                        NodeObserver.NONE);
    }

    private static Scenario scenario(Case test) {
        int size = test.voters + (test.role == Role.NON_VOTER || test.seed % 2 == 0 ? 1 : 0);

        Scenario base = Scenario.forTranscript(size, true);
        MembershipChurn churn =
                new MembershipChurn(
                        true,
                        true,
                        0,
                        0,
                        1,
                        test.voters,
                        RingSettings.DEFAULT.leaseNanos(),
                        MembershipChurn.MAX_DRIFT_PPM,
                        false,
                        LogProtocol.PAXOS,
                        VersionPlan.LATEST);
        return new Scenario(
                test.seed,
                base.ring(),
                base.shards(),
                base.keys(),
                0,
                0,
                0,
                base.maxRequestsInFlight(),
                base.maxSiblings(),
                Scenario.NetworkFaults.NONE,
                Scenario.NodeFailures.NONE,
                LatencyModel.STEADY,
                base.repairConfig(),
                churn,
                PlantedFault.NONE);
    }

    /** Returns the failures. */
    List<String> run() {
        cluster.setInterceptor(this);
        cluster.machines().forEach(Machine::start);
        cluster.enableStrongKeys();
        advanceMillis(10_000);
        var _ = writeStrong(cluster.nodes().getFirst());
        advanceMillis(random.nextLong(5_000, 10_000));

        NodeId leader = Objects.requireNonNull(leaderOf(cluster.nodes().getFirst()));
        List<NodeId> voters = node(leader).metadataLog().voters();
        List<NodeId> followers = new ArrayList<>(voters);
        followers.remove(leader);
        Collections.shuffle(followers, random);
        NodeId victim =
                switch (test.role) {
                    case LEADER -> leader;
                    case FOLLOWER -> followers.getFirst();
                    case NON_VOTER -> nodesExcept(voters).getFirst();
                };
        NodeId peer = test.role == Role.NON_VOTER ? leader : followers.getLast();
        skipsPreVote = test.skipsPreVote;

        lostLeases.clear();
        breakLinks(victim, peer);
        advanceMillis(SETTLE_MILLIS);
        NodeId newLeader = leaderOf(nodesExcept(List.of(victim, peer)).getFirst());
        boolean hasLostMajority = victim.equals(leader) && !test.fault.isOfOneLink();

        require(leader.equals(newLeader) || hasLostMajority, "a working leader was deposed");
        checkService(nodesExcept(List.of(victim.equals(newLeader) ? peer : victim)));
        checkReachability();
        for (SimulatedProcess process : cluster.processes()) {
            require(
                    process.node().hasLease(process.clockNanos())
                            || process.node().clockStatus().stale(),
                    process.self() + " does not report that it has lost the leader");
        }
        if (!test.fault.isOfOneLink()) {
            checkCutOff(victim);
        }

        cluster.network().heal();
        advanceMillis(15_000);
        require(Objects.equals(newLeader, leaderOf(victim)), "healing deposed the leader");
        lostLeases.clear();
        checkService(cluster.nodes());
        checkReachability();
        cluster.violations().toList().forEach(violation -> failures.add(violation.toString()));
        return List.copyOf(failures);
    }

    private void breakLinks(NodeId victim, NodeId peer) {
        NetworkPartitions partitions = new NetworkPartitions(cluster, random);
        switch (test.fault) {
            case CLOSED_PORT -> partitions.closePeerPort(victim);
            case NO_OUTGOING_CONNECTIONS ->
                    cluster.nodes().forEach(other -> partitions.blockConnections(victim, other));
            case ONE_WAY_TO_PEER -> partitions.blockConnections(peer, victim);
            case ONE_WAY_FROM_PEER -> partitions.blockConnections(victim, peer);
            case BROKEN_LINK -> {
                partitions.blockConnections(victim, peer);
                partitions.blockConnections(peer, victim);
            }
        }
    }

    private void checkService(List<NodeId> connected) {
        ballots.clear();
        for (int round = 0; round < 4; round++) {
            for (NodeId id : connected) {
                expect(
                        WriteOutcome.Written.class,
                        write(id, newKey(), Quorum.Kind.STRICT),
                        "a strict write through " + id);
                expect(
                        StrongOutcome.Changed.class,
                        writeStrong(id),
                        "a strong write through " + id);
            }
            advanceMillis(2_000);
        }
        NodeId leader = leaderOf(connected.getFirst());
        for (NodeId id : connected) {
            Command.OnBucket change =
                    new Command.SetBucket("bucket-" + requestCount++, BucketProperties.DEFAULT);
            expect(
                    ProposalResult.Committed.class,
                    await(listener ->
                            node(id).changeBucket(
                                            change,
                                            TIMEOUT_NANOS,
                                            (result, _) -> listener.accept(result))),
                    "a bucket change through " + id);
            require(leader != null && leader.equals(leaderOf(id)), id + " has another leader");
            require(!lostLeases.contains(id), id + " lost its lease");
        }
        require(
                ballots.stream().map(Ballot::node).noneMatch(connected::contains),
                "the leader does not settle");
    }

    private void checkReachability() {
        Network network = cluster.network();
        for (NodeId from : cluster.nodes()) {
            for (NodeId to : cluster.nodes()) {
                boolean getsReplies = !network.isBlocked(from, to) && !network.isBlocked(to, from);
                require(
                        node(from).isReachable(to) == getsReplies,
                        from
                                + " takes "
                                + to
                                + (getsReplies ? " for unreachable" : " for reachable"));
            }
        }
    }

    private void checkCutOff(NodeId victim) {
        require(node(victim).healthOf(victim) == Health.CUT_OFF, victim + " is not cut off");
        Key key = newKey();
        Object outcome = write(victim, key, Quorum.Kind.SLOPPY);
        require(
                outcome instanceof Failure.QuorumNotMet failure
                        && failure.outcome() == Failure.Outcome.NOTHING_DONE
                        && cluster.machines().stream()
                                .allMatch(machine ->
                                        machine.durableRecord(key).siblings().isAbsent()),
                victim + " does not reject a write for which it lacks W");
    }

    private Object write(NodeId id, Key key, Quorum.Kind kind) {
        PutRequest put =
                new PutRequest(
                        key,
                        NamedValues.create("v", 0),
                        null,
                        3,
                        new ReplicaCount.Exactly(2),
                        kind,
                        TIMEOUT_NANOS);
        return await(listener -> node(id).ordinaryKeys().put(put, listener::accept));
    }

    private Object writeStrong(NodeId id) {
        StrongRequest.Action change =
                new StrongRequest.Change(Condition.Always.ALWAYS, NamedValues.create("v", 0));
        StrongRequest request = new StrongRequest(newKey(), change, null, TIMEOUT_NANOS);
        return await(listener -> node(id).strongKeys().execute(request, listener::accept));
    }

    /** Gives up before the request's timeout, which no request should have to wait for. */
    private Object await(Consumer<Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        long deadline = cluster.scheduler().now() + TIMEOUT_NANOS / 2;
        request.accept(outcomes::add);
        while (outcomes.isEmpty() && cluster.scheduler().now() < deadline) {
            advanceMillis(STEP_MILLIS);
        }
        return outcomes.isEmpty() ? "no response" : outcomes.getFirst();
    }

    private void advanceMillis(long millis) {
        for (long elapsed = 0; elapsed < millis; elapsed += STEP_MILLIS) {
            cluster.scheduler().time().advanceMillis(STEP_MILLIS);
            for (SimulatedProcess process : cluster.processes()) {
                if (!process.node().hasLease(process.clockNanos())) {
                    lostLeases.add(process.self());
                }
            }
        }
    }

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    /** Records the ballots. The planted fault grants each pre-vote without asking the voter. */
    @Override
    public @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        if (!(message
                instanceof
                ConsensusMessage(var epoch, Prepare(var generation, var slot, Ballot ballot)))) {
            return message;
        }
        if (ballot.round() != 0) {
            ballots.add(ballot);
        } else if (skipsPreVote) {
            long incarnation = cluster.metadataChecker().voters().incarnationOf(to);
            Promise support = new Promise(generation, slot, ballot, incarnation, null);
            process(from).deliver(to, new ConsensusMessage(epoch, support));
            return null;
        }
        return message;
    }

    private Key newKey() {
        return Key.of("links", ("key-" + requestCount++).getBytes(UTF_8));
    }

    private List<NodeId> nodesExcept(List<NodeId> excluded) {
        return cluster.nodes().stream().filter(id -> !excluded.contains(id)).toList();
    }

    private @Nullable NodeId leaderOf(NodeId id) {
        return node(id).metadataLog().leader();
    }

    private Node node(NodeId id) {
        return process(id).node();
    }

    private SimulatedProcess process(NodeId id) {
        return Objects.requireNonNull(cluster.machine(id).process());
    }

    private void expect(Class<?> type, Object outcome, String request) {
        require(type.isInstance(outcome), request + ": " + outcome);
    }

    private void require(boolean holds, String failure) {
        if (!holds) {
            failures.add(failure);
        }
    }
}
