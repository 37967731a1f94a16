package coterie.replication.strong.register;

import coterie.storage.version.Content;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a strong key's register.
 *
 * @param version of the last write, or null if there was none
 * @param content null where the key was deleted, or never written
 * @param fence the highest fencing token that the key has seen, or null; the key stays bound to
 *     that lock permanently
 * @param memory the recent writes
 * @param receipts the results of the recent writes that had a request id
 * @param intent of the transaction that holds the key, or null
 */
public record RegisterState(
        @Nullable Version version,
        @Nullable Content content,
        @Nullable FencingToken fence,
        RecentWrites memory,
        Receipts receipts,
        @Nullable Intent intent) {

    /** The type of a value that is collected like a tombstone; no client can send it. */
    public static final String EXPIRING = "\0expiring";

    /** Stands for the value in an outline; no header can carry its type, so no client stores it. */
    static final Content LEFT_OUT = new Content("\0", new byte[0]);

    /** One without receipts or an intent. */
    public RegisterState(
            @Nullable Version version,
            @Nullable Content content,
            @Nullable FencingToken fence,
            RecentWrites memory) {
        this(version, content, fence, memory, Receipts.NONE, null);
    }

    /**
     * That of a key which nobody has written, as far as anybody remembers.
     *
     * @param forgotten up to which ballot there may have been writes
     */
    static RegisterState absent(Ballot forgotten) {
        return new RegisterState(null, null, null, RecentWrites.since(forgotten));
    }

    /** Whether a reader finds something. */
    public boolean isPresent() {
        return content != null;
    }

    /** Whether nothing is lost with it, once all have voted for it: a token is to be kept. */
    public boolean mayBeForgotten() {
        return (content == null || content.contentType().equals(EXPIRING))
                && fence == null
                && intent == null;
    }

    /**
     * What keeps out a request that comes with this, or null where it is let through. To be fenced
     * is each client's own choice: a request without a token is let through as ever.
     */
    @Nullable FencingToken against(@Nullable FencingToken with) {
        return fence == null || with == null || fence.admits(with) ? null : fence;
    }

    /** The same, or with a higher token. What is there keeps its version. */
    RegisterState touched(@Nullable FencingToken by) {
        boolean isNew = by != null && !by.equals(fence) && against(by) == null;
        return isNew ? new RegisterState(version, content, by, memory, receipts, intent) : this;
    }

    RegisterState written(Version by, Value value, Ballot ballot) {
        Content next = value instanceof Content written ? written : null;
        return new RegisterState(by, next, fence, memory.plus(by, ballot), receipts, intent);
    }

    /** When its value expires, or {@link Value#NEVER}. */
    public long expiresAtMillis() {
        return content == null ? Value.NEVER : content.expiresAtMillis();
    }

    /** The state after its value has expired. Snapshots compare versions, so it has a new one. */
    RegisterState expired() {
        return new RegisterState(
                version == null ? null : version.expired(), null, fence, memory, receipts, intent);
    }

    RegisterState with(Receipts others) {
        return new RegisterState(version, content, fence, memory, others, intent);
    }

    /** Whether it has the intent of this try. */
    public boolean isHeldBy(Version attempt) {
        return intent != null && intent.attempt().equals(attempt);
    }

    RegisterState heldBy(Intent holder) {
        return new RegisterState(version, content, fence, memory, receipts, holder);
    }

    /** The same without an intent, whose value it has if that is committed. */
    public RegisterState resolved(boolean isCommitted) {
        if (intent == null || intent.next() == null || !isCommitted) {
            return new RegisterState(version, content, fence, memory, receipts, null);
        }
        Content next = intent.next() instanceof Content value ? value : null;
        return new RegisterState(intent.attempt(), next, fence, memory, receipts, null);
    }

    /** The bytes of its value and of its intent's. */
    public int valueBytes() {
        Value next = intent == null ? null : intent.next();
        return (content == null ? 0 : content.sizeBytes()) + (next == null ? 0 : next.sizeBytes());
    }

    /** All of it but the values, which is enough to judge a write or to confirm a read. */
    RegisterState outline() {
        return new RegisterState(
                version,
                content == null ? null : LEFT_OUT.expiringAt(content.expiresAtMillis()),
                fence,
                memory,
                receipts,
                intent == null ? null : intent.outline());
    }

    boolean lacksValue() {
        return (content != null && content.contentType().equals(LEFT_OUT.contentType()))
                || (intent != null && LEFT_OUT.equals(intent.next()));
    }
}
