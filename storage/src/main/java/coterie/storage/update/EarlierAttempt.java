package coterie.storage.update;

import coterie.storage.version.Attempt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/** What a record shows of the other attempts of a write. */
public enum EarlierAttempt {
    NONE,

    /** One has taken effect, so this attempt must change nothing. */
    APPLIED,

    /** A different write has used the id. */
    OTHER_WRITE;

    public static EarlierAttempt of(Attempt attempt, Siblings siblings) {
        if (!attempt.hasDigest()) {
            return NONE;
        }
        Sibling value = valueOf(attempt, siblings);
        Attempt tag = value == null ? null : value.tag();
        if (tag != null && tag.hasDigest()) {
            return tag.digest() == attempt.digest() ? APPLIED : OTHER_WRITE;
        }
        if (siblings.finished().contains(attempt)) {
            return APPLIED;
        }
        return siblings.finished().containsIdOf(attempt) ? OTHER_WRITE : NONE;
    }

    /** The sibling that an attempt with this id has written, or null. */
    static @Nullable Sibling valueOf(Attempt attempt, Siblings siblings) {
        for (int i = 0; !siblings.isLargeMap() && i < siblings.values().size(); i++) {
            Attempt tag = siblings.values().get(i).tag();
            if (tag != null && tag.id() == attempt.id()) {
                return siblings.values().get(i);
            }
        }
        return null;
    }
}
