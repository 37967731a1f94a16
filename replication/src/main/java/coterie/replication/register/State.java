package coterie.replication.register;

import coterie.storage.version.Content;
import org.jspecify.annotations.Nullable;

/**
 * What a strong key's register holds.
 *
 * @param version of the write that left it, or null where there was none
 * @param content null where the key was deleted, or never written
 * @param fence the highest token that has touched the key, or null where none has; one lock guards
 *     it, for ever
 * @param memory the last writes
 * @param receipts the answers to the last writes that had a request id
 */
public record State(
        @Nullable Version version,
        @Nullable Content content,
        @Nullable Fence fence,
        Memory memory,
        Receipts receipts) {

    /** Stands for the value in an outline; no header can carry its type, so no client stores it. */
    static final Content LEFT_OUT = new Content("\0", new byte[0]);

    /** One without receipts. */
    public State(
            @Nullable Version version,
            @Nullable Content content,
            @Nullable Fence fence,
            Memory memory) {
        this(version, content, fence, memory, Receipts.NONE);
    }

    /**
     * That of a key which nobody has written, as far as anybody remembers.
     *
     * @param forgotten up to which ballot there may have been writes
     */
    static State absent(Ballot forgotten) {
        return new State(null, null, null, Memory.since(forgotten));
    }

    /** Whether a reader finds something. */
    public boolean isPresent() {
        return content != null;
    }

    /** Whether nothing is lost with it, once all have voted for it: a token is to be kept. */
    public boolean mayBeForgotten() {
        return !isPresent() && fence == null;
    }

    /**
     * What keeps out a request that comes with this, or null where it is let through. To be fenced
     * is each client's own choice: a request without a token is let through as ever.
     */
    @Nullable Fence against(@Nullable Fence with) {
        return fence == null || with == null || fence.admits(with) ? null : fence;
    }

    /** The same, or with a higher token. What is there keeps its version. */
    State touched(@Nullable Fence by) {
        boolean isNew = by != null && !by.equals(fence) && against(by) == null;
        return isNew ? new State(version, content, by, memory, receipts) : this;
    }

    State written(Version by, @Nullable Content next, Ballot ballot) {
        return new State(by, next, fence, memory.plus(by, ballot), receipts);
    }

    State with(Receipts others) {
        return new State(version, content, fence, memory, others);
    }

    /** All of it but the value, which is enough to judge a write or to confirm a read. */
    State outline() {
        return isPresent() ? new State(version, LEFT_OUT, fence, memory, receipts) : this;
    }

    boolean lacksValue() {
        return LEFT_OUT.equals(content);
    }
}
