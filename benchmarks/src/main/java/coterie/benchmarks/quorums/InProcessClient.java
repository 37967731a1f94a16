package coterie.benchmarks.quorums;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Key;
import coterie.server.Server;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client in the nodes' own process. It uses the nodes round-robin and reads any key.
 * Clients write disjoint sets of keys. Not thread-safe.
 */
final class InProcessClient {

    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private final List<Server> entryNodes;
    private final List<Server> runningNodes;
    private final Keyspace keyspace;
    private final int index;
    private final int clients;
    private final SplittableRandom random;
    private final Semaphore responses = new Semaphore(0);
    private int requestCounter;
    private int lastWrittenKey;
    private volatile @Nullable ReadOutcome readOutcome;
    private volatile @Nullable WriteOutcome writeOutcome;

    /**
     * @param index this client's index, from 0
     * @param clients the number of clients
     */
    InProcessClient(InProcessCluster cluster, int index, int clients) {
        this.entryNodes = cluster.entryNodes();
        this.runningNodes = cluster.runningNodes();
        this.keyspace = cluster.keyspace();
        this.index = index;
        this.clients = clients;
        this.requestCounter = index;
        // Each run has new clients. With a fixed seed, all runs would pick the same keys and
        // readers.
        this.random = new SplittableRandom();
    }

    private Server nextNode() {
        requestCounter++;
        return entryNodes.get(requestCounter % entryNodes.size());
    }

    private int randomAssignedKey() {
        int assignedKeyCount = (keyspace.size() - index + clients - 1) / clients;
        return index + clients * random.nextInt(assignedKeyCount);
    }

    /** Reads a random key, and returns whether a value was found. */
    boolean read(QuorumSize quorumSize) throws InterruptedException {
        return get(
                                nextNode(),
                                keyspace.key(quorumSize, random.nextInt(keyspace.size())),
                                quorumSize)
                        instanceof ReadOutcome.Read result
                && !result.siblings().isAbsent();
    }

    /** Whether a read returned the preceding write. */
    enum Freshness {
        FRESH,
        STALE,
        FAILED
    }

    /** Reads the key that this client has just written with the setting, through another node. */
    Freshness readBack(QuorumSetting setting) throws InterruptedException {
        Key key = keyspace.key(setting.writeQuorum(), lastWrittenKey);
        // The reader may be the slow node, because its copy is the most likely to be stale.
        int writer = runningNodes.indexOf(entryNodes.get(requestCounter % entryNodes.size()));
        Server reader =
                runningNodes.get(
                        (writer + 1 + random.nextInt(runningNodes.size() - 1))
                                % runningNodes.size());
        if (!(get(reader, key, setting.readQuorum()) instanceof ReadOutcome.Read result)) {
            return Freshness.FAILED;
        }
        return result.siblings()
                        .context()
                        .covers(keyspace.context(setting.writeQuorum(), lastWrittenKey))
                ? Freshness.FRESH
                : Freshness.STALE;
    }

    private @Nullable ReadOutcome get(Server node, Key key, QuorumSize quorumSize)
            throws InterruptedException {
        node.store()
                .get(
                        new GetRequest(
                                key,
                                null,
                                quorumSize.n(),
                                new ReplicaCount.Exactly(quorumSize.required()),
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        outcome -> {
                            readOutcome = outcome;
                            responses.release();
                        });
        responses.acquire();
        return readOutcome;
    }

    /** Overwrites one of this client's keys, and returns whether the write was acknowledged. */
    boolean write(QuorumSize quorumSize) throws InterruptedException {
        int key = randomAssignedKey();
        nextNode()
                .store()
                .put(
                        new PutRequest(
                                keyspace.key(quorumSize, key),
                                keyspace.value(),
                                keyspace.context(quorumSize, key),
                                quorumSize.n(),
                                new ReplicaCount.Exactly(quorumSize.required()),
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        outcome -> {
                            writeOutcome = outcome;
                            responses.release();
                        });
        responses.acquire();
        if (writeOutcome instanceof WriteOutcome.Written result) {
            keyspace.setContext(quorumSize, key, result.context());
            lastWrittenKey = key;
            return true;
        }
        return false;
    }
}
