package coterie.storage.update;

import coterie.ring.Key;
import coterie.ring.NodeId;

/**
 * The address of a record in a shard's store: either the node's own replica of a key, or a hint for
 * another node.
 */
public sealed interface Slot {

    Key key();

    /** Whether this type of update can be applied to this type of slot. */
    boolean accepts(Update update);

    /** This node's own replica of the key. */
    record LocalReplica(Key key) implements Slot {
        @Override
        public boolean accepts(Update update) {
            return switch (update) {
                case CoordinatedWrite _,
                        Merge.Touch _,
                        MapWrite _,
                        CoordinatedWrite.Restore _,
                        FoldCounters _,
                        Merge _,
                        MergeDelta _,
                        Purge _,
                        ExpireValues _,
                        DropRecord _ ->
                        true;
                case StoreHint _,
                        StoreWriteAsHint _,
                        RemoveDeliveredHint _,
                        ExpireHint _,
                        MarkHintExpirable _,
                        DiscardCorruptHint _ ->
                        false;
            };
        }
    }

    /**
     * A hint that this node stores for another node.
     *
     * @param target the node to deliver the hint to
     */
    record Hint(NodeId target, Key key) implements Slot {
        @Override
        public boolean accepts(Update update) {
            return switch (update) {
                case CoordinatedWrite _,
                        Merge.Touch _,
                        StoreHint _,
                        StoreWriteAsHint _,
                        RemoveDeliveredHint _,
                        ExpireHint _,
                        MarkHintExpirable _,
                        DiscardCorruptHint _ ->
                        true;
                case MapWrite _,
                        CoordinatedWrite.Restore _,
                        FoldCounters _,
                        Merge _,
                        MergeDelta _,
                        Purge _,
                        ExpireValues _,
                        DropRecord _ ->
                        false;
            };
        }
    }
}
