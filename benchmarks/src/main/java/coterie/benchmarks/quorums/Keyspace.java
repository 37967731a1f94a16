package coterie.benchmarks.quorums;

import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Key;
import coterie.server.Server;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The keys of a measured cluster, with the clients' latest context for each. Every write supersedes
 * the stored value, so siblings do not accumulate as long as a key has one writer at a time and
 * writes are acknowledged. A failed write may still be stored and leave a sibling. Each {@link
 * QuorumSize} therefore has its own set of keys, and all sets have the same size.
 */
final class Keyspace {

    static final int VALUE_BYTES = 1024;

    private static final int MAX_CONCURRENT_WRITES = 64;
    private static final long TIMEOUT_NANOS = 20_000_000_000L;

    private final int keys;
    private final Map<QuorumSize, KeySet> byQuorumSize = new HashMap<>();
    private final Content value;

    private record KeySet(List<Key> keys, AtomicReferenceArray<CausalContext> contexts) {}

    /**
     * @param keys the number of keys for each quorum size, at least 1
     */
    Keyspace(int keys) {
        this.keys = keys;
        byte[] bytes = new byte[VALUE_BYTES];
        new SplittableRandom(1).nextBytes(bytes);
        this.value = new Content("application/octet-stream", bytes);
    }

    int size() {
        return keys;
    }

    /** The value that clients write. */
    Value value() {
        return value;
    }

    Key key(QuorumSize quorumSize, int index) {
        return keySet(quorumSize).keys().get(index);
    }

    CausalContext context(QuorumSize quorumSize, int index) {
        return keySet(quorumSize).contexts().get(index);
    }

    void setContext(QuorumSize quorumSize, int index, CausalContext context) {
        keySet(quorumSize).contexts().set(index, context);
    }

    private KeySet keySet(QuorumSize quorumSize) {
        KeySet keySet = byQuorumSize.get(quorumSize);
        if (keySet == null) {
            throw new IllegalStateException("no keys were loaded for " + quorumSize);
        }
        return keySet;
    }

    /** Creates the keys for a quorum size, and writes a value to all their replicas. */
    void load(List<Server> entryNodes, QuorumSize quorumSize) throws InterruptedException {
        AtomicReferenceArray<CausalContext> contexts = new AtomicReferenceArray<>(keys);
        List<Key> loadedKeys = new ArrayList<>();
        Semaphore permits = new Semaphore(MAX_CONCURRENT_WRITES);
        AtomicInteger failed = new AtomicInteger();
        for (int i = 0; i < keys; i++) {
            int index = i;
            Key key =
                    Key.of(
                            "keys" + quorumSize.n() + "-" + quorumSize.required(),
                            String.format(Locale.ROOT, "key%08d", i)
                                    .getBytes(StandardCharsets.US_ASCII));
            loadedKeys.add(key);
            permits.acquire();
            entryNodes
                    .get(i % entryNodes.size())
                    .store()
                    .put(
                            new PutRequest(
                                    key,
                                    value,
                                    null,
                                    quorumSize.n(),
                                    ReplicaCount.Symbolic.ALL,
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS),
                            outcome -> {
                                if (outcome instanceof WriteOutcome.Written written) {
                                    contexts.set(index, written.context());
                                } else {
                                    failed.incrementAndGet();
                                }
                                permits.release();
                            });
        }
        permits.acquire(MAX_CONCURRENT_WRITES);
        if (failed.get() > 0) {
            throw new IllegalStateException(
                    failed + " keys for " + quorumSize + " could not be loaded");
        }
        byQuorumSize.put(quorumSize, new KeySet(List.copyOf(loadedKeys), contexts));
    }
}
