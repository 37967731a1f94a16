package coterie.simulator.cluster;

import coterie.node.testkit.TransactionWorkload;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.simulator.run.DiskRollbacks;
import coterie.simulator.run.DiskWipes;
import coterie.storage.codec.KeyCodec;
import coterie.storage.scan.ShardTable;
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

    private static final long TICK_NANOS = StrongLossOperator.TICK_NANOS;
    private static final int MAX_FINAL_TICKS = 200;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final StrongClients clients;
    private final TransactionClients transactions;
    private final StrongLossOperator operator;
    private @Nullable List<String> violationsBeforeLoss;

    StrongKeyWorkload(SimulatedCluster cluster) {
        this(cluster, StrongClients::key);
    }

    StrongKeyWorkload(SimulatedCluster cluster, IntFunction<Key> keyFactory) {
        this.cluster = cluster;
        this.random = new SplittableRandom(cluster.scenario().seed());
        this.clients = new StrongClients(cluster, random.split(), keyFactory);
        this.transactions = new TransactionClients(cluster, random.split());
        this.operator = new StrongLossOperator(cluster, () -> violationsBeforeLoss = violations());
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
            operator.tick();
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
            operator.onRegisterCorrupted(machine.id());
            cluster.recordCorruption(key);
        }
    }

    boolean hasAcceptedLoss() {
        return operator.hasAcceptedLoss();
    }

    long responseCount() {
        return clients.responseCount();
    }

    /** Reads all keys once the cluster has settled, and returns the violations. */
    List<String> finish() {
        Set<Key> unread = new TreeSet<>(clients.keys());
        unread.addAll(TransactionWorkload.KEYS);
        for (int tick = 0;
                tick < MAX_FINAL_TICKS && !(unread.isEmpty() && operator.isSettled());
                tick++) {
            if (operator.isSettled()) {
                read(unread);
            }
            cluster.scheduler().time().advanceNanos(TICK_NANOS);
        }
        List<String> problems = new ArrayList<>();
        cluster.violations().toList().forEach(violation -> problems.add(violation.toString()));
        if (!unread.isEmpty() || !operator.isSettled()) {
            problems.add(
                    unread
                            + " stay unreadable at epoch "
                            + cluster.topology().epoch()
                            + ", with "
                            + operator.status());
        }
        problems.addAll(operator.violations());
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
