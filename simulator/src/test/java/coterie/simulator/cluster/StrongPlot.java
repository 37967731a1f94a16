package coterie.simulator.cluster;

import coterie.replication.api.StrongStatus;
import coterie.replication.membership.metadata.Command;
import coterie.replication.testkit.TransactionWorkload;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.codec.KeyCodec;
import coterie.storage.table.CellRows;
import coterie.storage.table.ShardTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A run with strong keys: their clients and those of transactions, damage to their cells, and an
 * operator who accepts a loss that lasts once all trouble is over. In the end every key has to
 * answer.
 */
final class StrongPlot {

    private static final long TURN_NANOS = 1_000 * Scenario.MILLIS;

    /** For so many turns in a row the operator sees a loss before it is accepted. */
    private static final int TIMEOUT_TURNS = 30;

    private static final int LAST_TURNS = 200;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final StrongClients clients;
    private final TransactionClients transactions;
    private final Set<NodeId> damaged = new TreeSet<>();
    private @Nullable List<String> beforeLoss;
    private int lossTurns;

    StrongPlot(SimulatedCluster cluster) {
        this(cluster, StrongClients::key);
    }

    StrongPlot(SimulatedCluster cluster, IntFunction<Key> names) {
        this.cluster = cluster;
        this.random = new SplittableRandom(cluster.scenario().seed());
        this.clients = new StrongClients(cluster, random.split(), names);
        this.transactions = new TransactionClients(cluster, random.split());
    }

    void start() {
        cluster.beginStrongKeys();
        clients.start();
        transactions.start();
        turn();
        if (cluster.scenario().seed() % 3 == 1) {
            putBack(new DiskRollbacks(cluster, new DiskWipes(cluster, random), random));
        }
    }

    /** At any moment, also during ring changes and after disks were replaced. */
    private void putBack(DiskRollbacks copies) {
        if (!cluster.isHealing()) {
            Machine machine = copies.strikeWhereOneRemembers();
            if (machine != null) {
                machine.start();
            }
            cluster.schedule()
                    .after(random.nextLong(TURN_NANOS), "an old copy", () -> putBack(copies));
        }
    }

    private void turn() {
        cluster.schedule().after(TURN_NANOS, "the strong plot", this::turn);
        if (cluster.isHealing()) {
            watch();
        } else if (cluster.scenario().seed() % 3 == 0 && random.nextInt(4) == 0) {
            damage();
        } else if (!cluster.servers().isEmpty() && random.nextInt(3) == 0) {
            // Sweeps are to meet requests and trouble, and would mostly come after both.
            cluster.servers()
                    .get(random.nextInt(cluster.servers().size()))
                    .node()
                    .repair()
                    .startRound(_ -> {});
        }
    }

    private void damage() {
        Machine machine = cluster.machines().get(random.nextInt(cluster.machines().size()));
        List<Key> keys = random.nextInt(5) == 0 ? TransactionWorkload.KEYS : clients.keys();
        Key key = keys.get(random.nextInt(keys.size()));
        PartitionId partition = cluster.partitioner().of(key);
        byte[] row =
                random.nextInt(20) == 0
                        ? CellRows.ownKey(partition)
                        : KeyCodec.recordKey(partition, key);
        if (machine.disks().disk(machine.disks().shardOf(key)).corrupt(ShardTable.CELLS, row)) {
            cluster.schedule().note("damage", machine.id() + " " + key + " " + row.length);
            damaged.add(machine.id());
        }
    }

    private void watch() {
        StrongStatus status = status();
        // Aftershocks cut links after the healing, and no key is repaired across a cut.
        boolean seesLoss =
                status.lostPartitions() + status.unrepairedKeys() > 0
                        && !cluster.network().hasCuts();
        lossTurns = seesLoss ? lossTurns + 1 : 0;
        if (lossTurns >= TIMEOUT_TURNS) {
            lossTurns = 0;
            beforeLoss = beforeLoss == null ? violations() : beforeLoss;
            cluster.servers()
                    .getFirst()
                    .node()
                    .propose(
                            new Command.AcceptLoss(cluster.topology().epoch()),
                            5 * TURN_NANOS,
                            _ -> {});
        }
    }

    private StrongStatus status() {
        return cluster.servers().stream()
                .map(one -> one.node().strongKeys().strongStatus())
                .reduce(StrongStatus.NONE, StrongStatus::plus);
    }

    private boolean isAtRest() {
        return !cluster.servers().isEmpty()
                && !cluster.isChanging()
                && status().equals(StrongStatus.NONE);
    }

    boolean hasAcceptedLoss() {
        return beforeLoss != null;
    }

    long answered() {
        return clients.answered();
    }

    /** Reads all keys once the ring has come to rest, and says what is wrong. */
    List<String> finish() {
        Set<Key> unread = new TreeSet<>(clients.keys());
        unread.addAll(TransactionWorkload.KEYS);
        for (int turn = 0; turn < LAST_TURNS && !(unread.isEmpty() && isAtRest()); turn++) {
            if (isAtRest()) {
                read(unread);
            }
            cluster.schedule().time().advance(TURN_NANOS);
        }
        List<String> wrong = new ArrayList<>();
        cluster.findings().violations().forEach(one -> wrong.add(one.toString()));
        if (!unread.isEmpty() || !isAtRest()) {
            wrong.add(
                    unread
                            + " stay silent at epoch "
                            + cluster.topology().epoch()
                            + ", with "
                            + status());
        }
        cluster.targets().stream()
                .filter(node -> cluster.machine(node).hasLostSince(0))
                .forEach(damaged::add);
        if (hasAcceptedLoss() && damaged.size() < 2 && cluster.minReplicas() > 2) {
            wrong.add("a loss had to be accepted, though only " + damaged + " lost something");
        }
        wrong.addAll(beforeLoss == null ? violations() : beforeLoss);
        return wrong;
    }

    private void read(Set<Key> unread) {
        for (Key key : clients.keys()) {
            if (unread.contains(key)) {
                clients.read(
                        key, isAnswered -> unread.removeIf(one -> isAnswered && one.equals(key)));
            }
        }
        if (unread.containsAll(TransactionWorkload.KEYS)) {
            transactions.read(isAnswered ->
                    unread.removeIf(one -> isAnswered && TransactionWorkload.KEYS.contains(one)));
        }
    }

    private List<String> violations() {
        return Stream.concat(
                        clients.violations().stream(), transactions.history().violations().stream())
                .toList();
    }

    long committed() {
        return transactions.history().committed();
    }

    StrongClients clients() {
        return clients;
    }
}
