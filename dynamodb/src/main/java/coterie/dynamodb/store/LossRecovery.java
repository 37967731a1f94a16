package coterie.dynamodb.store;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Restarts the background jobs of every table after an accepted loss. Each strong key has then gone
 * back separately, so an item may lack its index entries, and a description its job.
 */
final class LossRecovery {
    private static final int PAGE_TABLES = 32;
    private static final long RETRY_NANOS = 2 * Loop.SECOND;

    private final Loop loop;
    private final Catalog catalog;
    private long lossEpoch;
    private long noticedNanos;
    private long nextPassNanos;

    LossRecovery(Loop loop, Catalog catalog) {
        this.loop = loop;
        this.catalog = catalog;
    }

    /**
     * Checks all tables if that is due, and never fails. Passes repeat at doubling intervals,
     * because a creation that was in flight during the loss can take effect later.
     */
    CompletableFuture<Void> runIfDue() {
        long now = loop.nanos();
        if (lossEpoch != loop.node.lossEpoch()) {
            lossEpoch = loop.node.lossEpoch();
            noticedNanos = now;
            nextPassNanos = now;
        }
        if (lossEpoch == 0 || now - nextPassNanos < 0) {
            return Futures.done();
        }
        return recoverTablesAfter(null)
                .handle((_, failure) -> {
                    nextPassNanos =
                            loop.nanos()
                                    + (failure == null ? loop.nanos() - noticedNanos : RETRY_NANOS);
                    return failure == null ? null : Futures.logIfUnexpected(failure);
                });
    }

    private CompletableFuture<Void> recoverTablesAfter(@Nullable String after) {
        return catalog.list(new Scope(loop), after, PAGE_TABLES, _ -> true)
                .thenCompose(names -> {
                    CompletableFuture<Void> page =
                            Futures.forEach(
                                    names, name -> catalog.recoverFromLoss(new Scope(loop), name));
                    // A table that fails does not hold up the later ones.
                    return names.size() < PAGE_TABLES
                            ? page
                            : page.exceptionally(Futures::logIfUnexpected)
                                    .thenCompose(_ -> recoverTablesAfter(names.getLast()))
                                    .thenCompose(_ -> page);
                });
    }
}
