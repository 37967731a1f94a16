package coterie.cluster.register;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The unique id of a write to a strong key. No other write to any key reuses it, even after the key
 * is deleted and purged.
 *
 * @param runId the random id of the proposer's process run
 * @param number the write's sequence number in that run
 */
public record Version(long runId, long number) {

    private static final Pattern TEXT_PATTERN =
            Pattern.compile("([0-9a-f]{1,16})-([0-9a-f]{1,16})");

    /** Parses the exact format of {@link #toString}. Returns null for any other text. */
    public static @Nullable Version parse(String text) {
        Matcher matcher = TEXT_PATTERN.matcher(text);
        if (!matcher.matches()) {
            return null;
        }
        Version version =
                new Version(
                        Long.parseUnsignedLong(matcher.group(1), 16),
                        Long.parseUnsignedLong(matcher.group(2), 16));
        return version.toString().equals(text) ? version : null;
    }

    /**
     * The version that the key gets when this write's value expires. Its number is negative, so no
     * real write has it.
     */
    Version afterExpiry() {
        return new Version(runId, number | Long.MIN_VALUE);
    }

    /** Two lowercase hexadecimal numbers, joined by a hyphen. */
    @Override
    public String toString() {
        return Long.toHexString(runId) + "-" + Long.toHexString(number);
    }
}
