package coterie.replication.strong.register;

import coterie.storage.version.Content;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a strong key's register.
 *
 * @param version of the last write, or null if there was none
 * @param content null where the key was deleted, or never written
 * @param fencingToken the highest fencing token that the key has seen, or null; the key stays bound
 *     to that lock permanently
 * @param recentWrites the recent writes
 * @param receipts the results of the recent writes that had a request id
 * @param intent of the transaction that holds the key, or null
 */
public record RegisterState(
        @Nullable Version version,
        @Nullable Content content,
        @Nullable FencingToken fencingToken,
        RecentWrites recentWrites,
        Receipts receipts,
        @Nullable Intent intent) {

    /** The type of a value that is collected like a tombstone; no client can send it. */
    public static final String PURGEABLE_CONTENT_TYPE = "\0expiring";

    /** Stands for the value in an outline; no header can carry its type, so no client stores it. */
    static final Content OMITTED_VALUE = new Content("\0", new byte[0]);

    /** One without receipts or an intent. */
    public RegisterState(
            @Nullable Version version,
            @Nullable Content content,
            @Nullable FencingToken fencingToken,
            RecentWrites recentWrites) {
        this(version, content, fencingToken, recentWrites, Receipts.NONE, null);
    }

    /**
     * That of a key which nobody has written, as far as anybody remembers.
     *
     * @param evictedUpTo up to which ballot there may have been writes
     */
    static RegisterState absent(Ballot evictedUpTo) {
        return new RegisterState(null, null, null, RecentWrites.empty(evictedUpTo));
    }

    /** Whether a reader finds something. */
    public boolean isPresent() {
        return content != null;
    }

    /** Whether nothing is lost with it, once all have voted for it: a token is to be kept. */
    public boolean isPurgeable() {
        return (content == null || content.contentType().equals(PURGEABLE_CONTENT_TYPE))
                && fencingToken == null
                && intent == null;
    }

    /**
     * What keeps out a request that comes with this, or null where it is let through. To be fenced
     * is each client's own choice: a request without a token is let through as ever.
     */
    @Nullable FencingToken conflictingToken(@Nullable FencingToken requestToken) {
        return fencingToken == null || requestToken == null || fencingToken.accepts(requestToken)
                ? null
                : fencingToken;
    }

    /** The same, or with a higher token. What is there keeps its version. */
    RegisterState withFencingToken(@Nullable FencingToken requestToken) {
        boolean isNew =
                requestToken != null
                        && !requestToken.equals(fencingToken)
                        && conflictingToken(requestToken) == null;
        return isNew
                ? new RegisterState(version, content, requestToken, recentWrites, receipts, intent)
                : this;
    }

    RegisterState withWrite(Version newVersion, Value value, Ballot ballot) {
        Content newValue = value instanceof Content liveContent ? liveContent : null;
        return new RegisterState(
                newVersion,
                newValue,
                fencingToken,
                recentWrites.plus(newVersion, ballot),
                receipts,
                intent);
    }

    /** When its value expires, or {@link Value#NEVER}. */
    public long expiresAtMillis() {
        return content == null ? Value.NEVER : content.expiresAtMillis();
    }

    /** The state after its value has expired. Snapshots compare versions, so it has a new one. */
    RegisterState afterExpiry() {
        return new RegisterState(
                version == null ? null : version.afterExpiry(),
                null,
                fencingToken,
                recentWrites,
                receipts,
                intent);
    }

    RegisterState withReceipts(Receipts newReceipts) {
        return new RegisterState(version, content, fencingToken, recentWrites, newReceipts, intent);
    }

    /** Whether it has the intent of this try. */
    public boolean isHeldBy(Version attempt) {
        return intent != null && intent.attempt().equals(attempt);
    }

    RegisterState withIntent(Intent newIntent) {
        return new RegisterState(version, content, fencingToken, recentWrites, receipts, newIntent);
    }

    /** The same without an intent, whose value it has if that is committed. */
    public RegisterState withIntentResolved(boolean isCommitted) {
        if (intent == null || intent.newValue() == null || !isCommitted) {
            return new RegisterState(version, content, fencingToken, recentWrites, receipts, null);
        }
        Content newValue = intent.newValue() instanceof Content value ? value : null;
        return new RegisterState(
                intent.attempt(), newValue, fencingToken, recentWrites, receipts, null);
    }

    /** The bytes of its value and of its intent's. */
    public int valueBytes() {
        Value newValue = intent == null ? null : intent.newValue();
        return (content == null ? 0 : content.sizeBytes())
                + (newValue == null ? 0 : newValue.sizeBytes());
    }

    /** All of it but the values, which is enough to judge a write or to confirm a read. */
    RegisterState withoutValues() {
        return new RegisterState(
                version,
                content == null ? null : OMITTED_VALUE.expiringAt(content.expiresAtMillis()),
                fencingToken,
                recentWrites,
                receipts,
                intent == null ? null : intent.withoutValue());
    }

    boolean lacksValue() {
        return (content != null && content.contentType().equals(OMITTED_VALUE.contentType()))
                || (intent != null && OMITTED_VALUE.equals(intent.newValue()));
    }
}
