package coterie.storage.update;

/**
 * The limits on the number and total size of a key's siblings. A write that increases neither is
 * never rejected, so a conflict can always be resolved.
 *
 * @param maxCount the maximum number of siblings
 * @param maxBytes the maximum total size of the siblings
 */
public record SiblingLimits(int maxCount, long maxBytes) {

    public SiblingLimits {
        if (maxCount < 1 || maxBytes < 1) {
            throw new IllegalArgumentException(
                    "limits must be positive, but are " + maxCount + " and " + maxBytes + " bytes");
        }
    }
}
