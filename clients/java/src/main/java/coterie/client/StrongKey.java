package coterie.client;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * A strong key that a transaction uses. {@link StrongBucket#key} creates it. Keys with the same
 * bucket name and key are equal.
 *
 * @param <T> the type of its value
 */
public final class StrongKey<T> {

    private final StrongBucket<T> bucket;
    private final String key;

    StrongKey(StrongBucket<T> bucket, String key) {
        this.bucket = bucket;
        this.key = key;
    }

    StrongBucket<T> bucket() {
        return bucket;
    }

    String key() {
        return key;
    }

    ObjectNode newJsonEntry() {
        return bucket.newJsonEntry(key);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StrongKey<?> that
                && bucket.name().equals(that.bucket.name())
                && key.equals(that.key);
    }

    @Override
    public int hashCode() {
        return 31 * bucket.name().hashCode() + key.hashCode();
    }

    @Override
    public String toString() {
        return bucket.name() + "/" + key;
    }
}
