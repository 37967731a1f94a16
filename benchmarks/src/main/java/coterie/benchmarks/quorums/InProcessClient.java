package coterie.benchmarks.quorums;

import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.strong.register.Condition;
import coterie.ring.Key;
import coterie.server.Server;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client in the nodes' own process. It uses the nodes round-robin, reads any key, and
 * writes only keys that no other client writes. Not thread-safe.
 */
final class InProcessClient {

    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private final List<Server> entries;
    private final List<Server> running;
    private final CostKeyspace keyspace;
    private final int index;
    private final int clients;
    private final SplittableRandom random;
    private final Semaphore answered = new Semaphore(0);
    private final UUID name = UUID.randomUUID();
    private int turn;
    private int lastWritten;
    private volatile @Nullable ReadOutcome read;
    private volatile @Nullable WriteOutcome written;
    private volatile @Nullable Object strong;

    /**
     * @param index of this one among all clients, from 0
     * @param clients how many there are
     */
    InProcessClient(InProcessCluster cluster, int index, int clients) {
        this.entries = cluster.entries();
        this.running = cluster.running();
        this.keyspace = cluster.keyspace();
        this.index = index;
        this.clients = clients;
        this.turn = index;
        this.random = new SplittableRandom(index);
    }

    private Server next() {
        turn++;
        return entries.get(turn % entries.size());
    }

    private int ownKey() {
        int own = (keyspace.size() - index + clients - 1) / clients;
        return index + clients * random.nextInt(own);
    }

    /** Reads a key; true if a value came. */
    boolean read(QuorumSize need, Quorum.Kind kind) throws InterruptedException {
        return get(next(), keyspace.key(need, random.nextInt(keyspace.size())), need, kind)
                        instanceof ReadOutcome.Read found
                && !found.siblings().isAbsent();
    }

    /** Whether a read returned the write before it. */
    enum Freshness {
        FRESH,
        STALE,
        FAILED
    }

    /** Reads the key that this client has just written with the setting, through another node. */
    Freshness readBack(QuorumSetting setting) throws InterruptedException {
        Key key = keyspace.key(setting.write(), lastWritten);
        // Includes a slow node, because its copy is the most likely to be stale.
        int writer = running.indexOf(entries.get(turn % entries.size()));
        Server reader =
                running.get((writer + 1 + random.nextInt(running.size() - 1)) % running.size());
        if (!(get(reader, key, setting.read(), Quorum.Kind.STRICT)
                instanceof ReadOutcome.Read found)) {
            return Freshness.FAILED;
        }
        return found.siblings().context().covers(keyspace.context(setting.write(), lastWritten))
                ? Freshness.FRESH
                : Freshness.STALE;
    }

    private @Nullable ReadOutcome get(Server node, Key key, QuorumSize need, Quorum.Kind kind)
            throws InterruptedException {
        node.store()
                .get(
                        new GetRequest(
                                key,
                                null,
                                kind == Quorum.Kind.SESSION ? null : need.n(),
                                new ReplicaCount.Exactly(need.required()),
                                kind,
                                TIMEOUT_NANOS),
                        outcome -> {
                            read = outcome;
                            answered.release();
                        });
        answered.acquire();
        return read;
    }

    /** Writes a key over what it holds; true if it was acknowledged. */
    boolean write(QuorumSize need, Quorum.Kind kind) throws InterruptedException {
        int key = ownKey();
        next().store()
                .put(
                        new PutRequest(
                                keyspace.key(need, key),
                                keyspace.value(),
                                keyspace.context(need, key),
                                kind == Quorum.Kind.SESSION ? null : need.n(),
                                new ReplicaCount.Exactly(need.required()),
                                kind,
                                TIMEOUT_NANOS),
                        outcome -> {
                            written = outcome;
                            answered.release();
                        });
        answered.acquire();
        if (written instanceof WriteOutcome.Written done) {
            keyspace.context(need, key, done.context());
            lastWritten = key;
            return true;
        }
        return false;
    }

    /** Reads or writes a strong key; true if a value came, or the write took effect. */
    boolean strong(boolean isWrite) throws InterruptedException {
        Key key = keyspace.key(QuorumSize.STRONG, random.nextInt(keyspace.size()));
        next().strongKeys()
                .strong(
                        new StrongRequest(
                                key,
                                isWrite ? keyspace.change() : StrongRequest.Read.READ,
                                null,
                                TIMEOUT_NANOS),
                        this::heard);
        answered.acquire();
        return strong instanceof StrongOutcome.Found || strong instanceof StrongOutcome.Changed;
    }

    /** Reads or writes two strong keys at once; true if that succeeded. */
    boolean several(boolean isWrite) throws InterruptedException {
        int first = ownKey();
        int second = ownKey();
        second = second == first ? (first + 1) % keyspace.size() : second;
        List<Key> keys =
                List.of(
                        keyspace.key(QuorumSize.STRONG, first),
                        keyspace.key(QuorumSize.STRONG, second));
        if (isWrite) {
            List<TransactionRequest.Part> parts =
                    keys.stream()
                            .map(key ->
                                    new TransactionRequest.Part(
                                            key, Condition.Always.ALWAYS, keyspace.value()))
                            .toList();
            next().strongKeys()
                    .transact(
                            new TransactionRequest(name + "-" + turn, parts, null, TIMEOUT_NANOS),
                            this::heard);
        } else {
            next().strongKeys().snapshot(keys, TIMEOUT_NANOS, this::heard);
        }
        answered.acquire();
        return strong instanceof TransactionOutcome.Committed
                || strong instanceof SnapshotOutcome.Taken;
    }

    private void heard(Object outcome) {
        strong = outcome;
        answered.release();
    }
}
