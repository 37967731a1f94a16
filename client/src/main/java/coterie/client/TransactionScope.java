package coterie.client;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The keys of one attempt of {@link Coterie#transact}. Reads come from one snapshot and see the
 * attempt's own writes. Writes take effect together when the function returns.
 */
public final class TransactionScope {

    private final Map<StrongKey<?>, Versioned<byte[]>> readSet = new LinkedHashMap<>();
    private final Map<StrongKey<?>, Optional<byte[]>> writeSet = new HashMap<>();

    /**
     * The bucket view through which each key was written. It is tracked separately, because equal
     * keys can come from views with different expiry settings.
     */
    private final Map<StrongKey<?>, StrongBucket<?>> bucketsByKey = new HashMap<>();

    private boolean isOpen = true;

    private TransactionScope(List<? extends StrongKey<?>> keys, List<Versioned<byte[]>> snapshot) {
        for (int i = 0; i < keys.size(); i++) {
            readSet.put(keys.get(i), snapshot.get(i));
        }
    }

    static CompletableFuture<Void> attempt(
            Coterie client,
            List<? extends StrongKey<?>> keys,
            Consumer<TransactionScope> body,
            Executor executor) {
        // A snapshot does not accept a fencing token. The commit carries the token, and fails if a
        // key has changed.
        return Cancellation.readThenWrite(
                StrongBucket.snapshot(
                        client.withoutHeaders(List.of(Lock.FENCING_TOKEN_HEADER)), keys),
                executor,
                snapshot -> {
                    TransactionScope scope = new TransactionScope(keys, snapshot);
                    body.accept(scope);
                    return () -> scope.commit(client);
                });
    }

    /** Returns the key's value, or empty if it has none. */
    public <T> Optional<T> get(StrongKey<T> key) {
        Versioned<byte[]> read = requireSnapshotEntry(key);
        Codec<T> codec = key.bucket().codec().forUpdate();
        return writeSet.getOrDefault(key, read.value())
                .map(bytes ->
                        codec.decode(
                                key.key(), bytes, rounding -> RoundedReads.add(read, rounding)));
    }

    /** Sets the key's value. */
    public <T> void put(StrongKey<T> key, T value) {
        RoundedReads.requireExact(requireSnapshotEntry(key));
        writeSet.put(key, Optional.of(key.bucket().codec().encode(value)));
        bucketsByKey.put(key, key.bucket());
    }

    /** Deletes the key. */
    public void delete(StrongKey<?> key) {
        var unused = requireSnapshotEntry(key);
        writeSet.put(key, Optional.empty());
    }

    private Versioned<byte[]> requireSnapshotEntry(StrongKey<?> key) {
        if (!isOpen) {
            throw new IllegalStateException("the transaction's function has already returned");
        }
        Versioned<byte[]> snapshotEntry = readSet.get(key);
        if (snapshotEntry == null) {
            throw new IllegalArgumentException(
                    key + " is not among the transaction's keys " + readSet.keySet());
        }
        return snapshotEntry;
    }

    private CompletableFuture<Void> commit(Coterie client) {
        isOpen = false;
        if (writeSet.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Transaction transaction = client.transaction();
        readSet.forEach((key, snapshotEntry) -> {
            if (writeSet.containsKey(key)) {
                transaction.write(
                        bucketsByKey.getOrDefault(key, key.bucket()),
                        snapshotEntry,
                        writeSet.get(key).orElse(null));
            } else {
                transaction.addEntry(key.bucket(), snapshotEntry);
            }
        });
        return Cancellation.accept(transaction.commit(), version -> {});
    }
}
