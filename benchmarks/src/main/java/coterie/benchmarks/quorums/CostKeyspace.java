package coterie.benchmarks.quorums;

import coterie.replication.api.Failure;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.strong.register.Condition;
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
 * writes are acknowledged. A failed write, as with W = 3 and one of three nodes dead, may still be
 * stored and leave a sibling. Each {@link QuorumSize} therefore has its own, equally large, set of
 * keys.
 */
final class CostKeyspace {

    static final int VALUE_BYTES = 1024;

    private static final int LOADED_AT_ONCE = 64;
    private static final long TIMEOUT_NANOS = 20_000_000_000L;

    private final int keys;
    private final Map<QuorumSize, Stored> byNeed = new HashMap<>();
    private final Content value;

    private record Stored(List<Key> keys, AtomicReferenceArray<CausalContext> contexts) {}

    /**
     * @param keys how many for each need, at least 1
     */
    CostKeyspace(int keys) {
        this.keys = keys;
        byte[] bytes = new byte[VALUE_BYTES];
        new SplittableRandom(1).nextBytes(bytes);
        this.value = new Content("application/octet-stream", bytes);
    }

    int size() {
        return keys;
    }

    /** What clients write. */
    Value value() {
        return value;
    }

    /** The same as a write of a strong key. */
    StrongRequest.Change change() {
        return new StrongRequest.Change(Condition.Always.ALWAYS, value);
    }

    Key key(QuorumSize need, int index) {
        return stored(need).keys().get(index);
    }

    CausalContext context(QuorumSize need, int index) {
        return stored(need).contexts().get(index);
    }

    void context(QuorumSize need, int index, CausalContext seen) {
        stored(need).contexts().set(index, seen);
    }

    private Stored stored(QuorumSize need) {
        Stored stored = byNeed.get(need);
        if (stored == null) {
            throw new IllegalStateException("no keys were loaded for " + need);
        }
        return stored;
    }

    /** Gives every key for the need a value that all of its replicas hold. */
    void load(List<Server> entries, QuorumSize need) throws InterruptedException {
        AtomicReferenceArray<CausalContext> contexts = new AtomicReferenceArray<>(keys);
        List<Key> all = new ArrayList<>();
        Semaphore room = new Semaphore(LOADED_AT_ONCE);
        AtomicInteger failed = new AtomicInteger();
        for (int i = 0; i < keys; i++) {
            int index = i;
            Key key =
                    Key.of(
                            "need" + need.n() + "-" + need.required(),
                            String.format(Locale.ROOT, "key%08d", i)
                                    .getBytes(StandardCharsets.US_ASCII));
            all.add(key);
            room.acquire();
            entries.get(i % entries.size())
                    .store()
                    .put(
                            new PutRequest(
                                    key,
                                    value,
                                    null,
                                    need.n(),
                                    ReplicaCount.Word.ALL,
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS),
                            outcome -> {
                                if (outcome instanceof WriteOutcome.Written written) {
                                    contexts.set(index, written.context());
                                } else {
                                    failed.incrementAndGet();
                                }
                                room.release();
                            });
            if (need.equals(QuorumSize.STRONG)) {
                room.acquire();
                entries.getFirst()
                        .strongKeys()
                        .strong(
                                new StrongRequest(key, change(), null, TIMEOUT_NANOS),
                                outcome -> {
                                    failed.addAndGet(outcome instanceof Failure ? 1 : 0);
                                    room.release();
                                });
            }
        }
        room.acquire(LOADED_AT_ONCE);
        if (failed.get() > 0) {
            throw new IllegalStateException(failed + " keys for " + need + " could not be loaded");
        }
        byNeed.put(need, new Stored(List.copyOf(all), contexts));
    }
}
