package coterie.http.keys.body;

import coterie.cluster.api.ReadOutcome;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.update.Observation;
import coterie.storage.version.CausalContext;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the causal contexts that clients receive and send back. A token is opaque,
 * versioned, checksummed and bound to its key, because a corrupt context, or that of another key,
 * would erase siblings that its sender never saw.
 *
 * <p>A token is unpadded base64url of a format byte, the context, and two four-byte checksums
 * (CRC-32C and CRC-32). The checksums cover the format, the context, the bucket and the key. They
 * protect against mistakes, not against attackers.
 *
 * <p>Format 1 holds only the context. Format 2, for last-write-wins buckets, precedes it with eight
 * bytes: the greatest write time on which the response was based. Every bucket accepts both
 * formats, because its conflict policy may change while a client holds a token. Formats 3 and 4 are
 * like 1 and 2, with an {@link Observation} after the context.
 */
public final class ContextTokens {

    /**
     * The maximum length of a token in characters. Longer tokens are rejected without being
     * decoded.
     */
    public static final int MAX_LENGTH = 24 * 1024;

    private static final byte FORMAT_PLAIN = 1;
    private static final byte FORMAT_WITH_WRITE_TIME = 2;
    private static final byte WITH_OBSERVATION = 2;
    private static final int CHECKSUM_BYTES = 8;
    private static final int TYPICAL_DOT_BYTES = 16;
    private static final int TYPICAL_EXTRA_BYTES = 40;

    private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();
    private static final Base64.Decoder DECODER = Base64.getUrlDecoder();

    private ContextTokens() {}

    /**
     * A decoded token.
     *
     * @param context the writes that the client has seen
     * @param latestMillis their greatest write time in milliseconds since 1970, or null if the
     *     token has none
     */
    public record ClientContext(
            CausalContext context, @Nullable Long latestMillis, Observation observed) {}

    /** Encodes the context of a read. */
    public static String encode(Key key, ReadOutcome.Read read) {
        return encode(key, read.siblings().context(), read.latestWriteMillis(), read.observed());
    }

    public static String encode(Key key, CausalContext context, @Nullable Long latestWriteMillis) {
        return encode(key, context, latestWriteMillis, Observation.NONE);
    }

    /**
     * Encodes a context as a token that is bound to this key.
     *
     * @param latestWriteMillis the greatest write time in the context, or null to omit it
     */
    public static String encode(
            Key key,
            CausalContext context,
            @Nullable Long latestWriteMillis,
            Observation observed) {
        Output output = new Output(TYPICAL_EXTRA_BYTES + TYPICAL_DOT_BYTES * context.size());
        output.u8(
                (latestWriteMillis == null ? FORMAT_PLAIN : FORMAT_WITH_WRITE_TIME)
                        + (observed.isEmpty() ? 0 : WITH_OBSERVATION));
        if (latestWriteMillis != null) {
            output.u64(latestWriteMillis);
        }
        VersionCodec.encode(output, context);
        if (!observed.isEmpty()) {
            observed.encode(output);
        }
        output.u64(checksum(output.array(), output.size(), key));
        return ENCODER.encodeToString(output.toBytes());
    }

    /**
     * Decodes a token.
     *
     * @throws IllegalArgumentException if {@link #encode} did not create the token for this key
     */
    public static ClientContext decode(Key key, String token) {
        if (token.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    "has "
                            + token.length()
                            + " characters, but at most "
                            + MAX_LENGTH
                            + " are allowed");
        }
        byte[] bytes = base64(token);
        int payloadLength = bytes.length - CHECKSUM_BYTES;
        if (payloadLength < 1) {
            throw new IllegalArgumentException("is too short: truncated");
        }
        boolean hasObservation = bytes[0] > FORMAT_WITH_WRITE_TIME;
        int format = bytes[0] - (hasObservation ? WITH_OBSERVATION : 0);
        if (format != FORMAT_PLAIN && format != FORMAT_WITH_WRITE_TIME) {
            throw new IllegalArgumentException("has the unknown format " + bytes[0]);
        }
        if (ByteBuffer.wrap(bytes).getLong(payloadLength) != checksum(bytes, payloadLength, key)) {
            throw new IllegalArgumentException(
                    "was altered or truncated, or belongs to another key");
        }
        try {
            Input input = new Input(bytes, 1, payloadLength - 1);
            Long latestWriteMillis = format == FORMAT_WITH_WRITE_TIME ? input.u64() : null;
            CausalContext context = VersionCodec.decodeContext(input);
            Observation observed = hasObservation ? Observation.decode(input) : Observation.NONE;
            if (input.remaining() > 0) {
                throw new IllegalArgumentException("has trailing bytes");
            }
            return new ClientContext(context, latestWriteMillis, observed);
        } catch (MalformedException e) {
            throw new IllegalArgumentException("is malformed: " + e.getMessage(), e);
        }
    }

    /**
     * Also rejects a last character whose unused bits are not zero, which Java's decoder accepts.
     */
    private static byte[] base64(String token) {
        byte[] bytes;
        try {
            bytes = DECODER.decode(token);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "is not base64url; pass the context of a read unchanged", e);
        }
        byte[] tail = Arrays.copyOfRange(bytes, bytes.length / 3 * 3, bytes.length);
        if (!token.endsWith(ENCODER.encodeToString(tail))) {
            throw new IllegalArgumentException("is not canonical base64url");
        }
        return bytes;
    }

    private static long checksum(byte[] bytes, int length, Key key) {
        byte[] bucket = key.bucket().getBytes(StandardCharsets.US_ASCII);
        return ((long) checksum(new CRC32C(), bytes, length, bucket, key) << Integer.SIZE)
                | (checksum(new CRC32(), bytes, length, bucket, key) & 0xFFFF_FFFFL);
    }

    private static int checksum(Checksum sum, byte[] bytes, int length, byte[] bucket, Key key) {
        sum.update(bytes, 0, length);
        sum.update(bucket);
        sum.update(0);
        sum.update(key.bytes());
        return (int) sum.getValue();
    }

    /**
     * Decodes a client's token, if it sent one.
     *
     * @param name the header or field that had it
     * @throws RequestRejectedException if it is not a token of this key
     */
    public static @Nullable ClientContext decodeOptional(
            Key key, @Nullable String token, CharSequence name) {
        try {
            return token == null ? null : decode(key, token);
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(
                    name
                            + " "
                            + e.getMessage()
                            + "; send the context of a response for the same bucket and key");
        }
    }
}
