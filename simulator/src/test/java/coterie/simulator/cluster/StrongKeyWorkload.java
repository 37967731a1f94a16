package coterie.simulator.cluster;

import coterie.replication.api.StrongStatus;
import coterie.replication.membership.metadata.Command;
import coterie.replication.testkit.TransactionWorkload;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardTable;
import coterie.storage.codec.KeyCodec;
import coterie.storage.table.RegisterRowReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds strong keys to a run: their clients, transaction clients, corruption of registers, and an
 * operator who accepts any data loss that persists after healing. At the end, every key must be
 * readable.
 */
final class StrongKeyWorkload {

    private static final long TICK_NANOS = 1_000 * Scenario.MILLIS;

    /**
     * The operator accepts a data loss after it has been reported for this many consecutive ticks.
     */
    private static final int ACCEPT_LOSS_AFTER_TICKS = 30;

    private static final int MAX_FINAL_TICKS = 200;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final StrongClients clients;
    private final TransactionClients transactions;
    private final Set<NodeId> nodesWithDataLoss = new TreeSet<>();
    private @Nullable List<String> violationsBeforeLoss;
    private int ticksWithLoss;

    StrongKeyWorkload(SimulatedCluster cluster) {
        this(cluster, StrongClients::key);
    }

    StrongKeyWorkload(SimulatedCluster cluster, IntFunction<Key> keyFactory) {
        this.cluster = cluster;
        this.random = new SplittableRandom(cluster.scenario().seed());
        this.clients = new StrongClients(cluster, random.split(), keyFactory);
        this.transactions = new TransactionClients(cluster, random.split());
    }

    void start() {
        cluster.enableStrongKeys();
        clients.start();
        transactions.start();
        tick();
        if (cluster.scenario().seed() % 3 == 1) {
            rollBackRepeatedly(new DiskRollbacks(cluster, new DiskWipes(cluster, random), random));
        }
    }

    /**
     * Restores old copies at any moment, including during ring changes and after disks were
     * replaced.
     */
    private void rollBackRepeatedly(DiskRollbacks rollbacks) {
        if (!cluster.isHealing()) {
            Machine machine = rollbacks.backUpOrRestoreIfDetectable();
            if (machine != null) {
                machine.start();
            }
            cluster.scheduler()
                    .after(
                            random.nextLong(TICK_NANOS),
                            "disk rollback",
                            () -> rollBackRepeatedly(rollbacks));
        }
    }

    private void tick() {
        cluster.scheduler().after(TICK_NANOS, "the strong key workload", this::tick);
        if (cluster.isHealing()) {
            acceptPersistentLoss();
        } else if (cluster.scenario().seed() % 3 == 0 && random.nextInt(4) == 0) {
            corruptRegister();
        } else if (!cluster.servingProcesses().isEmpty() && random.nextInt(3) == 0) {
            // Starts repair now so that it overlaps with requests and failures. Periodic rounds
            // would mostly come later.
            cluster.servingProcesses()
                    .get(random.nextInt(cluster.servingProcesses().size()))
                    .node()
                    .repair()
                    .startRound(_ -> {});
        }
    }

    private void corruptRegister() {
        Machine machine = cluster.machines().get(random.nextInt(cluster.machines().size()));
        List<Key> keys = random.nextInt(5) == 0 ? TransactionWorkload.KEYS : clients.keys();
        Key key = keys.get(random.nextInt(keys.size()));
        PartitionId partition = cluster.partitioner().of(key);
        byte[] row =
                random.nextInt(20) == 0
                        ? RegisterRowReader.partitionRowKey(partition)
                        : KeyCodec.recordKey(partition, key);
        if (machine.disks().disk(machine.disks().shardOf(key)).corrupt(ShardTable.REGISTERS, row)) {
            cluster.scheduler().trace("corrupt", machine.id() + " " + key + " " + row.length);
            nodesWithDataLoss.add(machine.id());
            cluster.recordCorruption(key);
        }
    }

    private void acceptPersistentLoss() {
        StrongStatus status = status();
        // RepairPhaseNemesis partitions the network after healing, and no key can be repaired
        // across a partition.
        boolean isLossReported =
                status.lostPartitions() + status.unrepairedKeys() > 0
                        && !cluster.network().isPartitioned();
        ticksWithLoss = isLossReported ? ticksWithLoss + 1 : 0;
        if (ticksWithLoss >= ACCEPT_LOSS_AFTER_TICKS) {
            ticksWithLoss = 0;
            violationsBeforeLoss =
                    violationsBeforeLoss == null ? violations() : violationsBeforeLoss;
            cluster.servingProcesses()
                    .getFirst()
                    .node()
                    .propose(
                            new Command.AcceptLoss(cluster.topology().epoch()),
                            5 * TICK_NANOS,
                            _ -> {});
        }
    }

    private StrongStatus status() {
        return cluster.servingProcesses().stream()
                .map(server -> server.node().strongKeys().strongStatus())
                .reduce(StrongStatus.NONE, StrongStatus::plus);
    }

    private boolean isSettled() {
        return !cluster.servingProcesses().isEmpty()
                && !cluster.hasPendingRingChanges()
                && status().equals(StrongStatus.NONE);
    }

    boolean hasAcceptedLoss() {
        return violationsBeforeLoss != null;
    }

    long responseCount() {
        return clients.responseCount();
    }

    /** Reads all keys once the cluster has settled, and returns the violations. */
    List<String> finish() {
        Set<Key> unread = new TreeSet<>(clients.keys());
        unread.addAll(TransactionWorkload.KEYS);
        for (int tick = 0; tick < MAX_FINAL_TICKS && !(unread.isEmpty() && isSettled()); tick++) {
            if (isSettled()) {
                read(unread);
            }
            cluster.scheduler().time().advanceNanos(TICK_NANOS);
        }
        List<String> problems = new ArrayList<>();
        cluster.violations().toList().forEach(violation -> problems.add(violation.toString()));
        if (!unread.isEmpty() || !isSettled()) {
            problems.add(
                    unread
                            + " stay unreadable at epoch "
                            + cluster.topology().epoch()
                            + ", with "
                            + status());
        }
        cluster.nodesIncludingRetired().stream()
                .filter(node -> cluster.machine(node).hasLostDataSince(0))
                .forEach(nodesWithDataLoss::add);
        if (hasAcceptedLoss()
                && nodesWithDataLoss.size() < 2
                && cluster.minPartitionOwnerCount() > 2) {
            problems.add(
                    "a loss had to be accepted, though only " + nodesWithDataLoss + " lost data");
        }
        problems.addAll(violationsBeforeLoss == null ? violations() : violationsBeforeLoss);
        return problems;
    }

    private void read(Set<Key> unread) {
        for (Key key : clients.keys()) {
            if (unread.contains(key)) {
                clients.read(
                        key,
                        succeeded ->
                                unread.removeIf(unreadKey -> succeeded && unreadKey.equals(key)));
            }
        }
        if (unread.containsAll(TransactionWorkload.KEYS)) {
            transactions.read(succeeded ->
                    unread.removeIf(unreadKey ->
                            succeeded && TransactionWorkload.KEYS.contains(unreadKey)));
        }
    }

    private List<String> violations() {
        return Stream.concat(
                        clients.violations().stream(), transactions.history().violations().stream())
                .toList();
    }

    long committedTransactionCount() {
        return transactions.history().committedCount();
    }

    StrongClients clients() {
        return clients;
    }
}
