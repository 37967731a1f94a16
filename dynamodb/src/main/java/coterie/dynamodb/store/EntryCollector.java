package coterie.dynamodb.store;

import coterie.replication.api.StrongOutcome.Found;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.strong.register.Condition;
import coterie.ring.Key;
import coterie.storage.version.Tombstone;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Removes index entries that their items do not need. An entry that it misses is harmless, and a
 * later read reports it again.
 */
final class EntryCollector {
    /** The limits are for a whole node. */
    private static final int MAX_SUSPECTED_ORPHANS = 10_000;

    private static final int MAX_DELAYED_REMOVALS = 100_000;

    /** Far longer than any writer that may be about to store the entry's item. */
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

    /** Removes entries that no version of their item can need again. */
    void remove(Collection<Key> entries) {
        if (!entries.isEmpty()) {
            Futures.detach(new Scope(loop).deleteAll(entries));
        }
    }

    /**
     * The same, once the reads in flight have ended. A read is no snapshot, so it could miss both
     * an entry and its replacement.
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

    /** Notes an entry that a read has found unneeded. Suspects are checked later, one at a time. */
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
     * Unlike a read, the transaction's round on the item ends any write that only a minority holds.
     */
    private static CompletableFuture<Void> removeIfOrphaned(Scope scope, Key entry, Key item) {
        CompletableFuture<Optional<Found>> existing = scope.read(entry);
        return existing.thenCompose(_ -> scope.readItem(item))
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
