package coterie.replication.register;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * How a write is known again that a client sends more than once.
 *
 * @param high the first half of a hash of the key and the client's id
 * @param low the second half
 * @param digest of what the write asks for, which tells another write under the same id
 */
public record RequestId(long high, long low, long digest) {

    boolean isNamedAs(RequestId other) {
        return high == other.high && low == other.low;
    }

    /** The SHA-256 of a line of text and some bytes. */
    public static ByteBuffer hash(String head, byte[] bytes) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update((head + "\n").getBytes(UTF_8));
            return ByteBuffer.wrap(sha.digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }
}
