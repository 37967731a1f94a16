package coterie.cluster.register;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The idempotency key that identifies a write when a client resends it.
 *
 * @param idHashHigh the first half of a hash of the key and the client's request id
 * @param idHashLow the second half
 * @param contentHash a hash of the write's content, to detect a different write with the same id
 */
public record RequestId(long idHashHigh, long idHashLow, long contentHash) {

    boolean hasSameIdHash(RequestId other) {
        return idHashHigh == other.idHashHigh && idHashLow == other.idHashLow;
    }

    /** The SHA-256 of a line of text and some bytes. */
    public static ByteBuffer hash(String line, byte[] bytes) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update((line + "\n").getBytes(UTF_8));
            return ByteBuffer.wrap(sha.digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }
}
