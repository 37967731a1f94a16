package coterie.cluster.register;

import coterie.storage.version.Content;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a strong key's register.
 *
 * @param version the version of the last write, or null if there was none
 * @param content null if the key was deleted, or never written
 * @param fencingToken the highest fencing token that the key has seen, or null; the key stays bound
 *     to that lock permanently
 * @param receipts the results of the recent writes that had a request id
 * @param intent the intent of the transaction that holds the key, or null
 * @param secret 0, or what the copies of the key's values are encrypted with. It lasts until the
 *     key is deleted or expires
 */
public record RegisterState(
        @Nullable Version version,
        @Nullable Content content,
        @Nullable FencingToken fencingToken,
        RecentWrites recentWrites,
        Receipts receipts,
        @Nullable Intent intent,
        long secret) {

    /** The content type of a value that is purged like a tombstone. No client can send it. */
    public static final String PURGEABLE_CONTENT_TYPE = "\0expiring";

    /**
     * The placeholder that {@link #withoutValues} uses. Its content type is invalid in an HTTP
     * header, so no client can store it.
     */
    static final Content OMITTED_VALUE = new Content("\0", new byte[0]);

    /** Creates a state without a secret. */
    public RegisterState(
            @Nullable Version version,
            @Nullable Content content,
            @Nullable FencingToken fencingToken,
            RecentWrites recentWrites,
            Receipts receipts,
            @Nullable Intent intent) {
        this(version, content, fencingToken, recentWrites, receipts, intent, 0);
    }

    /** Creates a state without receipts or an intent. */
    public RegisterState(
            @Nullable Version version,
            @Nullable Content content,
            @Nullable FencingToken fencingToken,
            RecentWrites recentWrites) {
        this(version, content, fencingToken, recentWrites, Receipts.NONE, null);
    }

    /**
     * The state of a key that was never written, or has been purged.
     *
     * @param evictedUpTo the highest ballot in which the key may have been written
     */
    public static RegisterState absent(Ballot evictedUpTo) {
        return new RegisterState(null, null, null, RecentWrites.empty(evictedUpTo));
    }

    /** Whether the key has a value. */
    public boolean isPresent() {
        return content != null;
    }

    /**
     * Whether the state may be purged once all replicas have voted for it. A fencing token must be
     * kept permanently.
     */
    public boolean isPurgeable() {
        return (content == null || content.contentType().equals(PURGEABLE_CONTENT_TYPE))
                && fencingToken == null
                && intent == null;
    }

    /**
     * Returns the recorded token if it blocks the request's token, and otherwise null. Fencing is
     * optional, so a request without a token is never blocked.
     */
    public @Nullable FencingToken conflictingToken(@Nullable FencingToken requestToken) {
        return fencingToken == null || requestToken == null || fencingToken.accepts(requestToken)
                ? null
                : fencingToken;
    }

    /**
     * Records the request's token if it is the first, or a higher token of the same lock. The
     * version does not change.
     */
    public RegisterState withFencingToken(@Nullable FencingToken requestToken) {
        boolean isNew =
                requestToken != null
                        && !requestToken.equals(fencingToken)
                        && conflictingToken(requestToken) == null;
        return isNew
                ? new RegisterState(
                        version, content, requestToken, recentWrites, receipts, intent, secret)
                : this;
    }

    public RegisterState withWrite(Version newVersion, Value value, Ballot ballot) {
        Content newValue = value instanceof Content liveContent ? liveContent : null;
        return new RegisterState(
                newVersion,
                newValue,
                fencingToken,
                recentWrites.plus(newVersion, ballot),
                receipts,
                intent,
                newValue == null ? 0 : secret);
    }

    /** When its value expires, or {@link Value#NEVER}. */
    public long expiresAtMillis() {
        return content == null ? Value.NEVER : content.expiresAtMillis();
    }

    /**
     * Returns the state after the value has expired. It gets a new version, because snapshot reads
     * detect changes by version.
     */
    public RegisterState afterExpiry() {
        return new RegisterState(
                version == null ? null : version.afterExpiry(),
                null,
                fencingToken,
                recentWrites,
                receipts,
                intent);
    }

    public RegisterState withReceipts(Receipts newReceipts) {
        return new RegisterState(
                version, content, fencingToken, recentWrites, newReceipts, intent, secret);
    }

    /** Whether the register has the intent of this transaction attempt. */
    public boolean isHeldBy(Version attempt) {
        return intent != null && intent.attempt().equals(attempt);
    }

    public RegisterState withIntent(Intent newIntent) {
        return new RegisterState(
                version, content, fencingToken, recentWrites, receipts, newIntent, secret);
    }

    /**
     * Returns a copy without the intent. If the transaction committed, the intent's write is
     * applied.
     */
    public RegisterState withIntentResolved(boolean isCommitted) {
        if (intent == null || intent.newValue() == null || !isCommitted) {
            return new RegisterState(
                    version, content, fencingToken, recentWrites, receipts, null, secret);
        }
        Content newValue = intent.newValue() instanceof Content value ? value : null;
        return new RegisterState(
                intent.attempt(),
                newValue,
                fencingToken,
                recentWrites,
                receipts,
                null,
                newValue == null ? 0 : intent.secret() != 0 ? intent.secret() : secret);
    }

    /** The combined size of the value and the intent's value. */
    public int valueBytes() {
        Value newValue = intent == null ? null : intent.newValue();
        return (content == null ? 0 : content.sizeBytes())
                + (newValue == null ? 0 : newValue.sizeBytes());
    }

    /** Like {@link #valueBytes}, but after compression. */
    public int storedBytes() {
        Value newValue = intent == null ? null : intent.newValue();
        return (content == null ? 0 : content.storedBytes())
                + (newValue == null ? 0 : newValue.storedBytes());
    }

    /**
     * Returns a copy with placeholders for the values, which is enough to evaluate a write or to
     * confirm a read.
     */
    public RegisterState withoutValues() {
        return new RegisterState(
                version,
                content == null ? null : OMITTED_VALUE.expiringAt(content.expiresAtMillis()),
                fencingToken,
                recentWrites,
                receipts,
                intent == null ? null : intent.withoutValue(),
                secret);
    }

    public boolean lacksValue() {
        return (content != null && content.contentType().equals(OMITTED_VALUE.contentType()))
                || (intent != null && OMITTED_VALUE.equals(intent.newValue()));
    }

    /** What the values take of the heap. */
    public long heapBytes() {
        Value newValue = intent == null ? null : intent.newValue();
        return (content == null ? 0 : content.heapBytes())
                + (newValue == null ? 0 : newValue.heapBytes());
    }
}
