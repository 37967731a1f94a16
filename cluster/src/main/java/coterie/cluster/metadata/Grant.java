package coterie.cluster.metadata;

import coterie.ring.Key;
import java.util.Locale;

/**
 * A role on the buckets that match a pattern.
 *
 * @param buckets a bucket name, in which {@code *} matches any characters
 */
public record Grant(Role role, String buckets) {

    /**
     * The pattern for all buckets. Passed as a bucket name, it denotes the cluster itself, since
     * only this pattern matches it.
     */
    public static final String ALL = "*";

    /** An access level. Up to {@link #ADMIN}, each includes the rights of those before it. */
    public enum Role {
        READ,
        WRITE,
        ADMIN,
        /** Only takes backups, which an admin may too. */
        BACKUP;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public Grant {
        if (role == Role.BACKUP && !buckets.equals(ALL)) {
            throw new IllegalArgumentException(
                    "the role backup covers all buckets, so it cannot have the pattern '"
                            + buckets
                            + "'");
        }
        if (!Key.isClientBucket(buckets.replace('*', '-'))) {
            throw new IllegalArgumentException(
                    "the pattern '"
                            + buckets
                            + "' is not 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._- and *, with @ allowed at the end");
        }
    }

    /**
     * Parses {@code ROLE:PATTERN}, or {@code ROLE} for all buckets.
     *
     * @throws IllegalArgumentException if the role or the pattern is invalid
     */
    public static Grant parse(String text) {
        String[] parts = text.split(":", 2);
        for (Role role : Role.values()) {
            if (role.toString().equals(parts[0])) {
                return new Grant(role, parts.length == 1 ? ALL : parts[1]);
            }
        }
        throw new IllegalArgumentException(
                "the role '" + parts[0] + "' is not read, write, admin or backup");
    }

    public boolean allows(Role required, String bucket) {
        boolean isIncluded =
                role == required
                        || role == Role.ADMIN
                        || (role == Role.WRITE && required == Role.READ);
        return isIncluded && matches(bucket);
    }

    /** Backtracks only to the last {@code *}, so matching takes at most quadratic time. */
    private boolean matches(String bucket) {
        int lastStarIndex = -1;
        int starMatchEnd = 0;
        int patternIndex = 0;
        int bucketIndex = 0;
        while (patternIndex < buckets.length() || bucketIndex < bucket.length()) {
            boolean hasMorePattern = patternIndex < buckets.length();
            if (hasMorePattern && buckets.charAt(patternIndex) == '*') {
                lastStarIndex = patternIndex++;
                starMatchEnd = bucketIndex;
            } else if (hasMorePattern
                    && bucketIndex < bucket.length()
                    && buckets.charAt(patternIndex) == bucket.charAt(bucketIndex)) {
                patternIndex++;
                bucketIndex++;
            } else if (lastStarIndex >= 0 && starMatchEnd < bucket.length()) {
                patternIndex = lastStarIndex + 1;
                bucketIndex = ++starMatchEnd;
            } else {
                return false;
            }
        }
        return true;
    }

    @Override
    public String toString() {
        return role + ":" + buckets;
    }
}
