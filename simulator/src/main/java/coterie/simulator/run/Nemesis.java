package coterie.simulator.run;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.Message;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.simulator.check.NamedValues;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.MembershipChurn;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Injects one random failure after another until it is stopped. */
final class Nemesis {

    private static final long LONGEST_FAULT_NANOS = 3_000 * Scenario.MILLIS;
    private static final long LONGEST_STALL_NANOS = 1_500 * Scenario.MILLIS;
    private static final long LONGEST_SYNC_NANOS = 500 * Scenario.MILLIS;
    private static final long LONGEST_WRITE_NANOS = 6 * Scenario.MILLIS;
    private static final long LONGEST_EXIT_DELAY_NANOS = 300 * Scenario.MILLIS;
    private static final long MAX_CLOCK_SKEW_MILLIS = 7_200_000;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final NetworkPartitions partitions;
    private final DiskWipes wipes;
    private final DiskRollbacks rollbacks;
    private boolean stopped;
    private int misroutedWrites;

    Nemesis(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.partitions = new NetworkPartitions(cluster, random.split());
        this.wipes = new DiskWipes(cluster, random.split());
        this.rollbacks = new DiskRollbacks(cluster, wipes, random.split());
    }

    void start() {
        repeat(cluster.scenario().nodeFailures().failureIntervalNanos(), this::injectRandomFailure);
        repeat(
                cluster.scenario().nodeFailures().corruptionIntervalNanos(),
                new CorruptionInjector(cluster, random.split())::corruptOne);
        repeat(cluster.scenario().nodeFailures().wipeIntervalNanos(), this::wipe);
        repeat(cluster.scenario().nodeFailures().wipeIntervalNanos(), this::rollBackDisks);
        cluster.addDotListener(this::maybeCrashCoordinator);
    }

    void stop() {
        stopped = true;
    }

    private void repeat(long meanIntervalNanos, Runnable failure) {
        if (meanIntervalNanos > 0) {
            long delay = random.nextLong(1, 2 * meanIntervalNanos);
            cluster.scheduler()
                    .after(
                            delay,
                            "nemesis",
                            () -> {
                                if (!stopped) {
                                    failure.run();
                                    repeat(meanIntervalNanos, failure);
                                }
                            });
        }
    }

    /**
     * Sometimes crashes a node that has just issued a dot: before the write is sent, during the
     * sync, or after it.
     */
    private void maybeCrashCoordinator(NodeId node) {
        if (!stopped && random.nextDouble() < cluster.scenario().nodeFailures().crashRate()) {
            long delay = random.nextLong(LONGEST_WRITE_NANOS);
            Machine machine = cluster.machine(node);
            cluster.scheduler()
                    .after(delay, "nemesis crashes " + node, () -> crash(List.of(machine)));
        }
    }

    private void injectRandomFailure() {
        Machine machine = pick(cluster.machines());
        switch (random.nextInt(17)) {
            case 0, 1, 2 -> crash(List.of(machine));
            case 3 -> stopCleanly(machine);
            case 4, 5, 6, 7 -> partitions.injectRandom();
            case 8, 9, 10 -> cluster.network().heal();
            case 11 -> stall(machine);
            case 12 ->
                    machine.setClockSkewMillis(
                            random.nextLong(-MAX_CLOCK_SKEW_MILLIS, MAX_CLOCK_SKEW_MILLIS));
            case 13 -> injectDiskFault(machine);
            case 14 -> sendMisroutedWrite(machine);
            case 15 -> fuzzRepairMessages(machine);
            default ->
                    crash(
                            random.nextInt(4) == 0
                                    ? cluster.machines()
                                    : List.of(machine, pick(cluster.machines())));
        }
    }

    private void crash(List<Machine> machines) {
        for (Machine machine : machines) {
            machine.crash();
            restartLater(machine);
        }
    }

    private void restartLater(Machine machine) {
        long downtimeNanos =
                random.nextLong(1, cluster.scenario().nodeFailures().maxDowntimeNanos());
        cluster.scheduler().after(downtimeNanos, machine.id() + " starts", machine::start);
    }

    private void stopCleanly(Machine machine) {
        machine.stopCleanly(
                random.nextBoolean(),
                random.nextLong(LONGEST_EXIT_DELAY_NANOS),
                () -> restartLater(machine));
    }

    private void wipe() {
        Machine wiped = wipes.wipeRandomMachine();
        if (wiped != null) {
            restartLater(wiped);
        }
    }

    private void rollBackDisks() {
        MembershipChurn churn = cluster.scenario().churn();
        if (!churn.isRingFixed()) {
            return; // some workloads of such runs restore disks themselves
        }
        Machine machine =
                churn.hasConsensus()
                        ? rollbacks.backUpOrRestoreIfDetectable()
                        : rollbacks.backUpOrRestore();
        if (machine != null) {
            restartLater(machine);
        }
    }

    private void fuzzRepairMessages(Machine machine) {
        SimulatedProcess process = machine.process();
        if (process != null) {
            process.fuzzRepairMessages(random.nextLong(LONGEST_FAULT_NANOS));
        }
    }

    /**
     * Forwards a write to a machine that is not its replica, as a node with a different ring would.
     */
    private void sendMisroutedWrite(Machine machine) {
        Ring ring = cluster.ring();
        Key key = pick(cluster.scenario().keys());
        SimulatedProcess process = machine.process();
        boolean isNonReplica =
                !ring.preferenceList(ring.partitioner().of(key), 1).isPrimary(machine.id());
        if (process != null && isNonReplica && cluster.scenario().churn().isRingFixed()) {
            String name = "stray-" + misroutedWrites++;
            cluster.history(key).recordRejected(name, "misrouted to a non-replica");
            Message write =
                    new WriteRequest.ForwardWrite(
                            random.nextLong() >>> 1,
                            ring.epoch(),
                            key,
                            null,
                            NamedValues.create(name, 0),
                            new QuorumSpec(1, ReplicaCount.Symbolic.ONE, Quorum.Kind.STRICT),
                            1_000);
            process.deliver(pick(cluster.machines()).id(), write);
        }
    }

    private void stall(Machine machine) {
        SimulatedProcess process = machine.process();
        if (process != null) {
            process.stall(random.nextInt(4), random.nextLong(LONGEST_STALL_NANOS));
        }
    }

    private void injectDiskFault(Machine machine) {
        int shard = random.nextInt(machine.shardCount());
        switch (random.nextInt(6)) {
            case 0, 1 -> machine.slowDownDisk(shard, random.nextLong(LONGEST_SYNC_NANOS));
            case 2 -> machine.fillDisk(shard, random.nextBoolean());
            case 3 -> machine.hangDisk(shard);
            case 4 -> IntStream.range(0, machine.shardCount()).forEach(machine::hangDisk);
            default -> machine.failNextCommit(shard, random.nextBoolean());
        }
        long durationNanos = random.nextLong(1, LONGEST_FAULT_NANOS);
        cluster.scheduler()
                .after(
                        durationNanos,
                        machine.id() + " recovers from disk faults",
                        machine::clearDiskFaults);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
