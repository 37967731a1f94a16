package coterie.storage;

/**
 * The limits on the number and total size of a key's siblings. A write that increases neither is
 * never rejected, so a conflict can always be resolved.
 *
 * @param count the maximum number of siblings
 * @param bytes the maximum total size of the siblings
 */
public record SiblingLimits(int count, long bytes) {

    public SiblingLimits {
        if (count < 1 || bytes < 1) {
            throw new IllegalArgumentException(
                    "limits must be positive, but are " + count + " and " + bytes + " bytes");
        }
    }
}
