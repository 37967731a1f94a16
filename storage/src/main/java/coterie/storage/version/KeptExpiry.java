package coterie.storage.version;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The expiry that a write takes over from the value that it replaces. Values that keep each other's
 * expiry form a <em>lineage</em>, and a touch of any of them applies to the others. A touch that is
 * concurrent with such a write therefore survives it.
 *
 * @param lineage identifies the lineage's first value: the fingerprint of its attempt, which all
 *     its resends share, or else that of its dot
 * @param touchRevision as in {@link Sibling}
 */
public record KeptExpiry(long lineage, long touchRevision, long expiresAtMillis) {

    static KeptExpiry of(Sibling sibling) {
        return new KeptExpiry(
                lineageOf(sibling), sibling.touchRevision(), sibling.value().expiresAtMillis());
    }

    private static long lineageOf(Sibling sibling) {
        if (sibling.lineage() != 0) {
            return sibling.lineage();
        }
        Attempt tag = sibling.tag();
        return tag != null && tag.hasDigest() ? tag.fingerprint() | 1 : sibling.dot().fingerprint();
    }

    /** The expiry of the plain value that lives longest, or null if there is none. */
    public static @Nullable KeptExpiry longestOf(Siblings siblings) {
        Sibling longest = null;
        for (int i = 0; !siblings.isLargeMap() && i < siblings.values().size(); i++) {
            Sibling sibling = siblings.values().get(i);
            if (sibling.value() instanceof Content content
                    && !content.isMapEntry()
                    && (longest == null
                            || content.expiresAtMillis() > longest.value().expiresAtMillis())) {
                longest = sibling;
            }
        }
        return longest == null ? null : of(longest);
    }

    /** Gives this expiry to a sibling with content. */
    public Sibling applyTo(Sibling sibling) {
        return applyTo(sibling, lineage);
    }

    private Sibling applyTo(Sibling sibling, long storedLineage) {
        return new Sibling(
                sibling.dot(),
                sibling.writtenAtMillis(),
                ((Content) sibling.value()).expiringAt(expiresAtMillis),
                touchRevision,
                sibling.tag(),
                storedLineage);
    }

    /**
     * Passes the touches of the sources on to the values of their lineages.
     *
     * @return the same list if that changes nothing
     */
    static List<Sibling> inheritTouches(List<Sibling> values, List<Sibling> sources) {
        if (values instanceof PackedEntries || sources instanceof PackedEntries) {
            return values;
        }
        List<Sibling> result = values;
        for (int i = 0; i < values.size(); i++) {
            Sibling value = values.get(i);
            boolean mayInherit =
                    !value.isTombstone()
                            && (value.lineage() != 0
                                    || (value.tag() != null && value.tag().isResend()));
            for (int j = 0; mayInherit && j < sources.size(); j++) {
                Sibling source = sources.get(j);
                if (source.isTouched()
                        && lineageOf(source) == lineageOf(value)
                        && Sibling.TOUCH_ORDER.compare(source, result.get(i)) > 0) {
                    List<Sibling> changed = new ArrayList<>(result);
                    changed.set(i, of(source).applyTo(value, value.lineage()));
                    result = List.copyOf(changed);
                }
            }
        }
        return result;
    }
}
