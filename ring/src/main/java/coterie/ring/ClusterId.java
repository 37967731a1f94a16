package coterie.ring;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The identity of a cluster. Every data directory and every handshake carries it, so that two
 * clusters never mix.
 *
 * @param value 16 hexadecimal digits in lower case
 */
public record ClusterId(String value) {

    /**
     * @throws IllegalArgumentException if the value is not 16 lower-case hexadecimal digits
     */
    public ClusterId {
        if (!value.matches("[0-9a-f]{16}")) {
            throw new IllegalArgumentException(
                    "cluster id '" + value + "' is not 16 of the characters 0-9 and a-f");
        }
    }

    /**
     * Derives the id from the bootstrap configuration. It is the XXH64 hash (seed 0) of the
     * partition count and the sorted node ids, separated by commas, as in {@code 64,n1,n2,n3}.
     * Later membership changes do not affect it.
     */
    public static ClusterId of(Collection<NodeId> initialMembers, int partitions) {
        String text =
                initialMembers.stream()
                        .sorted()
                        .distinct()
                        .map(initialMember -> "," + initialMember)
                        .collect(Collectors.joining("", Integer.toString(partitions), ""));
        long hash = KeyHash.xxh64(text.getBytes(StandardCharsets.US_ASCII));
        return new ClusterId(String.format(Locale.ROOT, "%016x", hash));
    }

    @Override
    public String toString() {
        return value;
    }
}
