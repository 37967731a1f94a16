package coterie.replication.simulation;

import coterie.replication.agreed.Command;
import coterie.replication.api.StrongStatus;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.codec.KeyCodec;
import coterie.storage.table.CellRows;
import coterie.storage.table.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A run with strong keys: their clients, damage to their cells, and an operator who accepts a loss
 * that lasts once all trouble is over. In the end every key has to answer.
 */
final class StrongPlot {

    private static final long TURN_NANOS = 1_000 * Scenario.MILLIS;

    /** For so many turns in a row the operator sees a loss before it is accepted. */
    private static final int PATIENCE_TURNS = 30;

    private static final int LAST_TURNS = 200;

    private final Cluster cluster;
    private final SplittableRandom random;
    private final StrongClients clients;
    private final Set<NodeId> damaged = new TreeSet<>();
    private @Nullable List<String> beforeLoss;
    private int lossTurns;

    StrongPlot(Cluster cluster) {
        this.cluster = cluster;
        this.random = new SplittableRandom(cluster.scenario().seed());
        this.clients = new StrongClients(cluster, random.split());
    }

    void start() {
        cluster.beginStrongKeys();
        clients.start();
        turn();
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
        Key key = clients.keys().get(random.nextInt(clients.keys().size()));
        PartitionId partition = cluster.partitioner().of(key);
        byte[] row =
                random.nextInt(20) == 0
                        ? CellRows.ownKey(partition)
                        : KeyCodec.recordKey(partition, key);
        if (machine.disks().disk(machine.disks().shardOf(key)).corrupt(Table.CELLS, row)) {
            cluster.schedule().note("damage", machine.id() + " " + key + " " + row.length);
            damaged.add(machine.id());
        }
    }

    private void watch() {
        StrongStatus status = status();
        lossTurns = status.lostPartitions() + status.unrepairedKeys() > 0 ? lossTurns + 1 : 0;
        if (lossTurns >= PATIENCE_TURNS) {
            lossTurns = 0;
            beforeLoss = beforeLoss == null ? clients.violations() : beforeLoss;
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
                .map(one -> one.node().strongStatus())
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
        for (int turn = 0; turn < LAST_TURNS && !(unread.isEmpty() && isAtRest()); turn++) {
            if (isAtRest()) {
                unread.forEach(key ->
                        clients.read(
                                key,
                                isAnswered ->
                                        unread.removeIf(one -> isAnswered && one.equals(key))));
            }
            long until = cluster.schedule().now() + TURN_NANOS;
            while (cluster.schedule().step(until)) {}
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
        if (hasAcceptedLoss() && damaged.size() < 2 && cluster.leastReplicas() > 2) {
            wrong.add("a loss had to be accepted, though only " + damaged + " lost something");
        }
        wrong.addAll(beforeLoss == null ? clients.violations() : beforeLoss);
        return wrong;
    }
}
