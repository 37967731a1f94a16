package coterie.simulator.cluster;

import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.ProposalResult;
import coterie.replication.membership.metadata.Command;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import coterie.simulator.cluster.SimulatedOperator.PlannedChange;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a test script ring changes, and failures at chosen steps of them, while clients keep
 * running.
 */
final class RingChangeScript {

    private static final long REQUEST_TIMEOUT_NANOS = 2_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SimulatedOperator operator;
    private final SplittableRandom random;
    private final ResponseChecker checker;
    private final List<ProposalResult> proposalResults = new ArrayList<>();
    private final List<Machine> newMachines = new ArrayList<>();
    private long lastTaskNanos;
    private int writeCount;

    RingChangeScript(
            SimulatedCluster cluster, SimulatedOperator operator, SplittableRandom random) {
        this.cluster = cluster;
        this.operator = operator;
        this.random = random;
        this.checker = new ResponseChecker(cluster);
    }

    /** A node of that name joins. */
    Machine join(String name) {
        return join(name, 1);
    }

    /** A node of that name joins, and takes so many shares. */
    Machine join(String name, int weight) {
        Machine newMachine = addMachine(name);
        Member member = new Member(newMachine.id(), Member.DEFAULT_ZONE, weight);
        operator.request(new PlannedChange(new RingChange.Join(member), newMachine, false));
        return newMachine;
    }

    void leave(String name) {
        operator.request(
                new PlannedChange(new RingChange.Leave(new NodeId(name), true), null, false));
    }

    /** Removes a node, which is dead from now on. */
    void killAndRemove(String name) {
        machine(name).declareDead();
        operator.request(
                new PlannedChange(new RingChange.Remove(new NodeId(name), true), null, true));
    }

    /** Another one takes a node's place; if that one is dead, it is from now on. */
    Machine replace(String name, String replacementName, boolean isDead) {
        Machine newMachine = addMachine(replacementName);
        if (isDead) {
            machine(name).declareDead();
        }
        operator.request(
                new PlannedChange(
                        new RingChange.Replace(
                                new NodeId(name), Member.of(newMachine.id()), isDead),
                        newMachine,
                        isDead));
        return newMachine;
    }

    /** Has another change proposed through a node. */
    void propose(String entryNode, RingChange change) {
        propose(entryNode, new Command.Begin(change, SimulatedCluster.address(change.subject())));
    }

    /** Has a node tell the cluster that it has this disk. */
    void registerDisk(String name, long id) {
        propose(name, new Command.SetDisk(new NodeId(name), id));
    }

    void propose(String entryNode, Command command) {
        SimulatedProcess process = machine(entryNode).process();
        if (process != null) {
            process.node().propose(command, 5_000 * Scenario.MILLIS, proposalResults::add);
        }
    }

    /** What has become of those. */
    List<ProposalResult> proposalResults() {
        return proposalResults;
    }

    private Machine addMachine(String name) {
        Machine machine = cluster.addMachine(new NodeId(name), 2, random.split());
        machine.retire();
        newMachines.add(machine);
        return machine;
    }

    /** Runs the task when the cluster comes to that step, or to the end of a change, every time. */
    void atStep(@Nullable Step step, Runnable task) {
        cluster.metadataChecker()
                .addEpochListener(membership -> {
                    Step currentStep =
                            membership.pendingChange() == null
                                    ? null
                                    : membership.pendingChange().step();
                    if (currentStep == step) {
                        task.run();
                    }
                });
    }

    /** Runs the task at every epoch. */
    void atEachEpoch(Consumer<Membership> task) {
        cluster.metadataChecker().addEpochListener(task);
    }

    void after(long millis, Runnable task) {
        lastTaskNanos =
                Math.max(lastTaskNanos, cluster.scheduler().now() + millis * Scenario.MILLIS);
        cluster.scheduler().after(millis * Scenario.MILLIS, "as the test wants", task);
    }

    /** The machine dies so much later, and comes back after as much time again. */
    void crashAndRestart(Machine machine, long delayMillis, long downMillis) {
        after(
                delayMillis,
                () -> {
                    machine.crash();
                    after(downMillis, machine::start);
                });
    }

    /** Nothing gets through between these and all others for so long. */
    void isolate(List<Machine> group, long millis) {
        blockIncoming(group);
        for (Machine machine : group) {
            nodesOutside(group).forEach(other -> cluster.network().block(machine.id(), other));
        }
        after(millis, cluster.network()::heal);
    }

    /** These hear nobody but each other for so long, and are heard by all. */
    void blockIncoming(List<Machine> group, long millis) {
        blockIncoming(group);
        after(millis, cluster.network()::heal);
    }

    private void blockIncoming(List<Machine> group) {
        for (Machine machine : group) {
            nodesOutside(group).forEach(other -> cluster.network().block(other, machine.id()));
        }
    }

    /** All but these, whoever is about to come among them. */
    private Set<NodeId> nodesOutside(List<Machine> group) {
        Set<NodeId> others = new TreeSet<>(cluster.nodes());
        newMachines.forEach(newMachine -> others.add(newMachine.id()));
        group.forEach(machine -> others.remove(machine.id()));
        return others;
    }

    /** Writes each key through that node, to all of the first n of its replicas. */
    void writeKeysToAllReplicas(Machine entryNode, int n) {
        SimulatedProcess process = entryNode.process();
        if (process == null) {
            return;
        }
        for (Key key : cluster.scenario().keys()) {
            RequestedQuorum quorum = RequestedQuorum.strict(n, ReplicaCount.Symbolic.ALL);
            Value value = NamedValues.create("d-" + writeCount++, 24);
            ResponseChecker.PendingWrite pendingWrite =
                    checker.beginWrite(
                            process,
                            key,
                            quorum,
                            null,
                            value,
                            REQUEST_TIMEOUT_NANOS,
                            "the director");
            process.node()
                    .ordinaryKeys()
                    .put(
                            new PutRequest(
                                    key,
                                    value,
                                    null,
                                    quorum.n(),
                                    quorum.count(),
                                    quorum.kind(),
                                    REQUEST_TIMEOUT_NANOS),
                            pendingWrite.request().withResponseChecks(pendingWrite::check));
        }
    }

    /** Reads each key through that node, from any one of the first n of its replicas. */
    void readKeysFromOneReplica(Machine entryNode, int n) {
        SimulatedProcess process = entryNode.process();
        if (process == null) {
            return;
        }
        for (Key key : cluster.scenario().keys()) {
            RequestedQuorum quorum = RequestedQuorum.strict(n, ReplicaCount.Symbolic.ONE);
            ResponseChecker.PendingRead pendingRead =
                    checker.beginRead(
                            process, key, quorum, null, REQUEST_TIMEOUT_NANOS, "the director");
            process.node()
                    .ordinaryKeys()
                    .get(
                            new GetRequest(
                                    key,
                                    null,
                                    quorum.n(),
                                    quorum.count(),
                                    quorum.kind(),
                                    REQUEST_TIMEOUT_NANOS),
                            pendingRead.request().withResponseChecks(pendingRead::check));
        }
    }

    /** Stands still, and then goes on as if nothing had been. */
    void pause(Machine machine, long millis) {
        SimulatedProcess process = machine.process();
        for (int shard = 0; process != null && shard < machine.shardCount(); shard++) {
            process.stall(shard, millis * Scenario.MILLIS);
        }
    }

    /**
     * These machines sleep for so long and wake together. For as much time as is given besides they
     * hear nobody but each other.
     */
    void suspend(List<Machine> group, long millis, long isolatedMillis) {
        isolate(group, millis + isolatedMillis);
        for (Machine machine : group) {
            SimulatedProcess process = machine.process();
            if (process != null) {
                process.suspend(millis * Scenario.MILLIS);
            }
        }
    }

    /** Who leads, as the nodes that run see it; the first one where nobody does. */
    Machine leader() {
        for (SimulatedProcess process : cluster.processes()) {
            NodeId leader = process.node().metadataLog().leader();
            if (leader != null && cluster.machine(leader).process() != null) {
                return cluster.machine(leader);
            }
        }
        return cluster.machines().getFirst();
    }

    /** One of the founders that runs, but none of these. */
    Machine anyMemberExcept(Machine... excluded) {
        List<Machine> others =
                cluster.scenario().nodes().stream()
                        .map(cluster::machine)
                        .filter(machine -> machine.process() != null)
                        .filter(machine -> !List.of(excluded).contains(machine))
                        .toList();
        return others.get(random.nextInt(others.size()));
    }

    /**
     * Two founders without whom the others still agree: one that has no vote, and one that has and
     * does not lead.
     */
    List<Machine> nonVoterAndFollower() {
        List<NodeId> voters = cluster.metadataChecker().voters().nodes();
        Machine leader = leader();
        List<Machine> voterMachines =
                cluster.scenario().nodes().stream()
                        .filter(voters::contains)
                        .map(cluster::machine)
                        .toList();
        Machine nonVoter = anyMemberExcept(voterMachines.toArray(Machine[]::new));
        return List.of(nonVoter, anyMemberExcept(leader, nonVoter));
    }

    /** Whether something is still to happen. */
    boolean hasPendingTasks() {
        return cluster.scheduler().now() < lastTaskNanos;
    }

    Machine machine(String name) {
        return cluster.machine(new NodeId(name));
    }

    Membership membership() {
        return cluster.metadataChecker().latestMetadata().membership();
    }

    SimulatedCluster cluster() {
        return cluster;
    }
}
