package coterie.replication.repair;

import coterie.replication.quorum.replica.PrunedContextEntries;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.storage.Change;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.UpdateOutcome;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Removes from local storage the tombstones and context entries that this node has proven safe to
 * purge.
 */
final class TombstoneDrop {

    private final ShardContext shard;
    private final PrunedContextEntries forgotten;
    private final List<Purge> asked;
    private final Consumer<BitSet> listener;
    private final BitSet gone = new BitSet();
    private int outstanding;

    /**
     * @param listener hears at the end which are here no more
     */
    TombstoneDrop(
            ShardContext shard,
            PrunedContextEntries forgotten,
            List<Purge> asked,
            Consumer<BitSet> listener) {
        this.shard = shard;
        this.forgotten = forgotten;
        this.asked = asked;
        this.listener = listener;
        this.outstanding = asked.size();
    }

    /**
     * @param agreed for each place what of it may go, or null
     */
    void start(List<@Nullable Purge> agreed) {
        if (asked.isEmpty()) {
            listener.accept(gone);
        }
        for (int i = 0; i < asked.size(); i++) {
            int place = i;
            Consumer<Boolean> then =
                    isGone -> {
                        gone.set(place, isGone);
                        if (--outstanding == 0) {
                            listener.accept(gone);
                        }
                    };
            Purge proven = agreed.get(place);
            if (proven != null) {
                collect(proven, then);
            } else {
                reject(asked.get(place), then);
            }
        }
    }

    private void collect(Purge collect, Consumer<Boolean> then) {
        Key key = collect.expected().key();
        shard.engine()
                .update(
                        key,
                        collect,
                        outcome -> {
                            Change change =
                                    outcome instanceof UpdateOutcome.Durable durable
                                            ? durable.change()
                                            : Change.Differs.DIFFERS;
                            if (change instanceof Change.Store) {
                                forgotten.add(key, collect.idle());
                                shard.happened(Event.CONTEXT_SHORTENED);
                            } else if (change instanceof Change.Remove) {
                                shard.happened(Event.TOMBSTONE_COLLECTED);
                            }
                            then.accept(!(change instanceof Change.Differs));
                        });
    }

    /** What was dropped when it was first told to needs no proof. */
    private void reject(Purge collect, Consumer<Boolean> then) {
        shard.engine()
                .read(
                        collect.expected().key(),
                        held -> {
                            boolean isGone =
                                    collect.isOfContext()
                                            ? held.verified()
                                                    && held.siblings()
                                                            .idle()
                                                            .common(collect.idle())
                                                            .isEmpty()
                                            : held instanceof RecordLookup.Missing;
                            if (!isGone) {
                                shard.happened(Event.DROP_REFUSED);
                            }
                            then.accept(isGone);
                        });
    }
}
