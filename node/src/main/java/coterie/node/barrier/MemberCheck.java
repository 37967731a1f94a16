package coterie.node.barrier;

import coterie.cluster.metadata.Command;
import coterie.ring.Key;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** What a {@link MemberBarrier} asks each member to confirm. */
public sealed interface MemberCheck {

    /** Every shard has done its part of the change of n or w that this command would end. */
    record Copied(Command.EndQuorumChange end) implements MemberCheck {}

    /** A check that the node answers as a whole. It travels as the topic of a report. */
    sealed interface OfNode extends MemberCheck {

        default String topic() {
            return switch (this) {
                case Applied(long slot) -> "applied:" + slot;
                case Drained(long slot) -> "drained:" + slot;
                case Empty(String bucket) -> "empty:" + bucket;
                case Delivered _ -> "delivered";
            };
        }

        /** Returns null if the topic is not a check. */
        static @Nullable OfNode parse(String topic) {
            String argument = topic.substring(topic.indexOf(':') + 1);
            boolean isSlot = argument.matches("[0-9]{1,18}");
            return switch (topic.substring(0, topic.length() - argument.length())) {
                case "applied:" -> isSlot ? new Applied(Long.parseLong(argument)) : null;
                case "drained:" -> isSlot ? new Drained(Long.parseLong(argument)) : null;
                case "empty:" -> Key.isClientBucket(argument) ? new Empty(argument) : null;
                default -> topic.equals("delivered") ? new Delivered() : null;
            };
        }
    }

    /** Every shard uses the metadata of all slots before this one. */
    record Applied(long slot) implements OfNode {}

    /** Like {@link Applied}, and all requests that used older metadata have completed. */
    record Drained(long slot) implements OfNode {}

    /** The node has no record of the bucket's ordinary keys, not even a tombstone, and no hints. */
    record Empty(String bucket) implements OfNode {}

    /** The node has no hints, and knows of no replica that may lack an ordinary write. */
    record Delivered() implements OfNode {}

    /** A node's answer. */
    enum Verdict {
        YES,
        NO,
        RETRY;

        /** The text of the report. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
