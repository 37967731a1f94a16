package coterie.simulator.run;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.Command;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import coterie.simulator.check.NamedValues;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import coterie.simulator.run.SimulatedOperator.PlannedChange;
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
public final class RingChangeScript {

    private static final long REQUEST_TIMEOUT_NANOS = 2_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SimulatedOperator operator;
    private final SplittableRandom random;
    private final ResponseChecker checker;
    private final List<ProposalResult> proposalResults = new ArrayList<>();
    private final List<Machine> newMachines = new ArrayList<>();
    private long lastTaskNanos;
    private int writeCount;

    public RingChangeScript(
            SimulatedCluster cluster, SimulatedOperator operator, SplittableRandom random) {
        this.cluster = cluster;
        this.operator = operator;
        this.random = random;
        this.checker = new ResponseChecker(cluster);
    }

    public Machine join(String name) {
        return join(name, 1);
    }

    Machine join(String name, int weight) {
        Machine newMachine = addMachine(name);
        Member member = new Member(newMachine.id(), Member.DEFAULT_ZONE, weight);
        operator.request(new PlannedChange(new RingChange.Join(member), newMachine, false));
        return newMachine;
    }

    public void leave(String name) {
        operator.request(
                new PlannedChange(new RingChange.Leave(new NodeId(name), true), null, false));
    }

    /** Kills a node and requests its removal. */
    public void killAndRemove(String name) {
        machine(name).declareDead();
        operator.request(
                new PlannedChange(new RingChange.Remove(new NodeId(name), true), null, true));
    }

    /**
     * Requests the replacement of a node by a new machine, which is returned. If {@code isDead} is
     * set, the old node is killed first.
     */
    public Machine replace(String name, String replacementName, boolean isDead) {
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

    /** Proposes a change directly through a node, bypassing the operator. */
    void propose(String entryNode, RingChange change) {
        propose(entryNode, new Command.Begin(change, SimulatedCluster.address(change.subject())));
    }

    /** Makes a node register this disk id in the cluster metadata. */
    void registerDisk(String name, long id) {
        propose(name, new Command.SetDisk(new NodeId(name), id));
    }

    public void propose(String entryNode, Command command) {
        SimulatedProcess process = machine(entryNode).process();
        if (process != null) {
            process.node().propose(command, 5_000 * Scenario.MILLIS, proposalResults::add);
        }
    }

    /** The results of the direct proposals so far. */
    List<ProposalResult> proposalResults() {
        return proposalResults;
    }

    /** Adds a machine that starts once it has joined. */
    public Machine addMachine(String name) {
        Machine machine = cluster.addMachine(new NodeId(name), 2, random.split());
        machine.retire();
        newMachines.add(machine);
        return machine;
    }

    /** Runs the task whenever a ring change reaches the step or, if the step is null, finishes. */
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

    public void after(long millis, Runnable task) {
        lastTaskNanos =
                Math.max(lastTaskNanos, cluster.scheduler().now() + millis * Scenario.MILLIS);
        cluster.scheduler().after(millis * Scenario.MILLIS, "scripted task", task);
    }

    /** Crashes the machine after the delay, and restarts it after the downtime. */
    void crashAndRestart(Machine machine, long delayMillis, long downMillis) {
        after(
                delayMillis,
                () -> {
                    machine.crash();
                    after(downMillis, machine::start);
                });
    }

    /** Blocks all messages between the group and the other nodes for the given time. */
    void isolate(List<Machine> group, long millis) {
        blockIncoming(group);
        for (Machine machine : group) {
            nodesOutside(group).forEach(other -> cluster.network().block(machine.id(), other));
        }
        after(millis, cluster.network()::heal);
    }

    /**
     * Blocks messages from other nodes to the group for the given time. The group can still send.
     */
    void blockIncoming(List<Machine> group, long millis) {
        blockIncoming(group);
        after(millis, cluster.network()::heal);
    }

    private void blockIncoming(List<Machine> group) {
        for (Machine machine : group) {
            nodesOutside(group).forEach(other -> cluster.network().block(other, machine.id()));
        }
    }

    /** Includes machines that are about to join. */
    private Set<NodeId> nodesOutside(List<Machine> group) {
        Set<NodeId> others = new TreeSet<>(cluster.nodes());
        newMachines.forEach(newMachine -> others.add(newMachine.id()));
        group.forEach(machine -> others.remove(machine.id()));
        return others;
    }

    /** Writes every key through the node, with a strict quorum and W = N. */
    void writeKeysToAllReplicas(Machine entryNode, int n) {
        write(
                entryNode,
                cluster.scenario().keys(),
                RequestedQuorum.strict(n, ReplicaCount.Symbolic.ALL));
    }

    void write(Machine entryNode, List<Key> keys, RequestedQuorum quorum) {
        SimulatedProcess process = entryNode.process();
        if (process == null) {
            return;
        }
        for (Key key : keys) {
            Value value = NamedValues.create("d-" + writeCount++, 24);
            ResponseChecker.PendingWrite pendingWrite =
                    checker.beginWrite(
                            process,
                            key,
                            quorum,
                            null,
                            value,
                            REQUEST_TIMEOUT_NANOS,
                            "the test script");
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

    /** Reads every key through the node, with a strict quorum and R = 1. */
    void readKeysFromOneReplica(Machine entryNode, int n) {
        read(
                entryNode,
                cluster.scenario().keys(),
                RequestedQuorum.strict(n, ReplicaCount.Symbolic.ONE));
    }

    void read(Machine entryNode, List<Key> keys, RequestedQuorum quorum) {
        SimulatedProcess process = entryNode.process();
        if (process == null) {
            return;
        }
        for (Key key : keys) {
            ResponseChecker.PendingRead pendingRead =
                    checker.beginRead(
                            process, key, quorum, null, REQUEST_TIMEOUT_NANOS, "the test script");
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

    /** Stalls all shards of the machine for the given time. */
    void pause(Machine machine, long millis) {
        SimulatedProcess process = machine.process();
        for (int shard = 0; process != null && shard < machine.shardCount(); shard++) {
            process.stall(shard, millis * Scenario.MILLIS);
        }
    }

    /**
     * Suspends the machines for {@code millis}. They resume together, and stay isolated from the
     * other nodes for another {@code isolatedMillis}.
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

    /**
     * Returns the leader according to the running nodes, or the first machine if no leader is
     * running.
     */
    public Machine leader() {
        for (SimulatedProcess process : cluster.processes()) {
            NodeId leader = process.node().metadataLog().leader();
            if (leader != null && cluster.machine(leader).process() != null) {
                return cluster.machine(leader);
            }
        }
        return cluster.machines().getFirst();
    }

    /** Picks a running initial member that is not excluded. */
    public Machine anyMemberExcept(Machine... excluded) {
        List<Machine> others =
                cluster.scenario().nodes().stream()
                        .map(cluster::machine)
                        .filter(machine -> machine.process() != null)
                        .filter(machine -> !List.of(excluded).contains(machine))
                        .toList();
        return others.get(random.nextInt(others.size()));
    }

    /**
     * Returns two initial members that the metadata log does not need: a non-voter, and a voter
     * that is not the leader.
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

    boolean hasPendingTasks() {
        return cluster.scheduler().now() < lastTaskNanos;
    }

    Machine machine(String name) {
        return cluster.machine(new NodeId(name));
    }

    public Membership membership() {
        return cluster.metadataChecker().latestMetadata().membership();
    }

    public SimulatedCluster cluster() {
        return cluster;
    }
}
