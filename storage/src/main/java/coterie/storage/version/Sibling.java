package coterie.storage.version;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * One of the concurrent values of a key.
 *
 * @param dot the write that created it
 * @param writtenAtMillis the coordinator's wall clock at the write, in milliseconds since 1970. It
 *     is informational, except with last-write-wins, where it comes from the {@code HybridClock}
 *     and decides which sibling a read returns
 * @param value the written value
 * @param touchRevision 0 until a touch changes the value's expiry; see {@link #touched}
 * @param tag the attempt that wrote it, or null if no resend may cancel it. It never changes
 * @param lineage 0 unless the write has kept the expiry of another value; see {@link KeptExpiry}
 */
public record Sibling(
        Dot dot,
        long writtenAtMillis,
        Value value,
        long touchRevision,
        @Nullable Attempt tag,
        long lineage) {

    /** Of two touches of one value, the greater wins. */
    static final Comparator<Sibling> TOUCH_ORDER =
            Comparator.comparingLong(Sibling::touchRevision)
                    .thenComparingLong(sibling -> sibling.value().expiresAtMillis());

    public Sibling(Dot dot, long writtenAtMillis, Value value) {
        this(dot, writtenAtMillis, value, 0, null);
    }

    public Sibling(
            Dot dot, long writtenAtMillis, Value value, long touchRevision, @Nullable Attempt tag) {
        this(dot, writtenAtMillis, value, touchRevision, tag, 0);
    }

    /** This sibling with a later revision of its value. */
    Sibling withValue(Value newValue) {
        return new Sibling(dot, writtenAtMillis, newValue, touchRevision, tag, lineage);
    }

    public Sibling withTag(@Nullable Attempt newTag) {
        return new Sibling(dot, writtenAtMillis, value, touchRevision, newTag, lineage);
    }

    /** Whether the context covers this write, or cancels its attempt. */
    public boolean isCoveredBy(CausalContext context) {
        return context.covers(dot) || (tag != null && tag.isCancelledIn(context));
    }

    public boolean isTouched() {
        return touchRevision > 0;
    }

    /**
     * False once the revision might overflow, after the expiry has been removed some 36,000 times.
     */
    public boolean canBeTouched() {
        return value instanceof Content && touchRevision < Long.MAX_VALUE - Value.MAX_EXPIRY_MILLIS;
    }

    /**
     * Returns this value with another expiry. It keeps its dot and its time, so that whatever
     * replaces the value also replaces the touch.
     *
     * <p>The revision grows by the milliseconds that the touch adds, and at least by 1. A touch
     * thus wins over those that it has seen, and of concurrent extensions the longest wins, however
     * many steps each has taken.
     */
    public Sibling touched(long expiresAtMillis) {
        long addedMillis =
                Math.min(expiresAtMillis, Value.MAX_EXPIRY_MILLIS)
                        - Math.min(value.expiresAtMillis(), Value.MAX_EXPIRY_MILLIS);
        return new Sibling(
                dot,
                writtenAtMillis,
                ((Content) value).expiringAt(expiresAtMillis),
                touchRevision + Math.max(1, addedMillis),
                tag,
                lineage);
    }

    public boolean isTombstone() {
        return value instanceof Tombstone;
    }

    /** The tombstone that replaces this sibling's value after its expiry. */
    Sibling toExpiredTombstone() {
        return withValue(new Tombstone(value.expiresAtMillis()));
    }
}
