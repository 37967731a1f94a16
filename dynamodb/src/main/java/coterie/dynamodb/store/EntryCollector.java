package coterie.dynamodb.store;

import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.ring.Key;
import coterie.storage.version.Tombstone;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Removes orphaned index entries, which their items no longer reference. A missed orphan is
 * harmless, and a later read reports it again.
 */
final class EntryCollector {
    /** Both limits apply to the whole node, and are divided among its event loops. */
    private static final int MAX_SUSPECTED_ORPHANS = 10_000;

    private static final int MAX_DELAYED_REMOVALS = 100_000;

    /**
     * An entry is written before its item, so it briefly looks orphaned. This delay is far longer
     * than any write can take.
     */
    private static final long ORPHAN_GRACE_NANOS = 600 * Loop.SECOND;

    private final Loop loop;
    private final int loopCount;
    private final Set<Key> suspectedOrphans = new HashSet<>();
    private CompletableFuture<Void> lastCheck = Futures.done();
    private int delayedRemovals;

    EntryCollector(Loop loop, int loopCount) {
        this.loop = loop;
        this.loopCount = loopCount;
    }

    /** Removes entries that no version of their item can reference again. */
    void remove(Collection<Key> entries) {
        if (!entries.isEmpty()) {
            Futures.detach(new Scope(loop).deleteAll(entries));
        }
    }

    /**
     * Like {@link #remove}, but waits for reads in flight to end. A read is not a snapshot, so it
     * could miss both an entry and its replacement.
     */
    void removeAfterReads(List<Key> entries) {
        if (!entries.isEmpty() && delayedRemovals < MAX_DELAYED_REMOVALS / loopCount) {
            delayedRemovals += entries.size();
            Futures.detach(
                    loop.delay(Scope.TIMEOUT_NANOS + Loop.SECOND)
                            .thenRun(() -> {
                                delayedRemovals -= entries.size();
                                remove(entries);
                            }));
        }
    }

    /**
     * Records an entry that looked orphaned to a read. Such entries are checked after a grace
     * period, one at a time.
     */
    void reportSuspectedOrphan(Key entry, Key item) {
        if (suspectedOrphans.size() < MAX_SUSPECTED_ORPHANS / loopCount
                && suspectedOrphans.add(entry)) {
            CompletableFuture<Void> due =
                    CompletableFuture.allOf(lastCheck, loop.delay(ORPHAN_GRACE_NANOS));
            lastCheck =
                    due.thenCompose(_ -> removeIfOrphaned(new Scope(loop), entry, item))
                            .exceptionally(Futures::logIfUnexpected)
                            .thenRun(() -> suspectedOrphans.remove(entry));
        }
    }

    /**
     * Includes the item in a transaction. Unlike a read, its Paxos round resolves any write that
     * only a minority has accepted, which could otherwise take effect later.
     */
    private static CompletableFuture<Void> removeIfOrphaned(Scope scope, Key entry, Key item) {
        CompletableFuture<Optional<Found>> existing = scope.read(entry);
        return existing.thenCompose(_ -> scope.read(item))
                .thenApply(found -> StoredItem.evenIfExpired(found.orElse(null)))
                .thenCompose(stored -> {
                    if (existing.join().isEmpty() || stored.references(entry)) {
                        return Futures.done();
                    }
                    Part deletion = new Part(entry, Condition.Always.ALWAYS, Tombstone.TOMBSTONE);
                    return scope.transact(
                                    List.of(deletion, new Part(item, stored.unchanged(), null)))
                            .thenRun(() -> {});
                });
    }
}
