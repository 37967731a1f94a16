package coterie.storage.version;

import java.util.Comparator;
import java.util.List;

/**
 * Repeated writes of an expiring value, such as heartbeats, leave siblings that differ only in
 * their expiry. The copy that expires last <em>hides</em> the others.
 */
public final class ExpiringCopies {

    private static final Comparator<Sibling> BY_EXPIRY =
            Comparator.comparingLong((Sibling sibling) -> sibling.value().expiresAtMillis())
                    .thenComparing(Sibling::dot);

    private ExpiringCopies() {}

    /** The siblings that a reader sees. */
    static Siblings withoutHidden(Siblings siblings) {
        List<Sibling> values = siblings.values();
        return values.size() < 2
                        || siblings.isLargeMap()
                        || values.stream().noneMatch(ExpiringCopies::mayBeHidden)
                ? siblings
                : siblings.without(sibling -> isHidden(sibling, values));
    }

    /**
     * Removes the copies of a value that no reader would see once it is written again, and keeps
     * the context.
     */
    public static Siblings withoutHiddenBy(Siblings siblings, Value value) {
        if (siblings.nextExpiryMillis() == Value.NEVER) {
            return siblings;
        }
        return siblings.without(sibling ->
                sibling.value().hasExpiry()
                        && hasContent(sibling, value)
                        && (sibling.value().expiresAtMillis() <= value.expiresAtMillis()
                                || isHidden(sibling, siblings.values())));
    }

    private static boolean mayBeHidden(Sibling sibling) {
        return !sibling.isTombstone() && (sibling.value().hasExpiry() || sibling.isTouched());
    }

    private static boolean isHidden(Sibling sibling, List<Sibling> values) {
        return mayBeHidden(sibling)
                && values.stream()
                        .anyMatch(other ->
                                BY_EXPIRY.compare(other, sibling) > 0
                                        && hasContent(sibling, other.value()));
    }

    /** Whether the sibling holds this value, apart from the expiry times. */
    static boolean hasContent(Sibling sibling, Value value) {
        return sibling.value() instanceof Content content
                && content.expiringAt(value.expiresAtMillis()).equals(value);
    }
}
