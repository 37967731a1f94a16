package coterie.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Computes a request's partition as the nodes do. The hash is part of their disk format, so it
 * never changes. It is repeated here because the client depends on no other module.
 */
final class KeyPlacement {

    private static final Pattern KEY =
            Pattern.compile("/v1/(?:kv|strong|siblings|kv-json|strong-json)/([^/?]+)/([^?]+)");
    private static final Pattern PREFIX =
            Pattern.compile("/v1/(?:kv|strong)/([^/?]+)\\?(?:.*&)?prefix=([^&]+)");

    private static final long PRIME_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME_3 = 0x165667B19E3779F9L;
    private static final long PRIME_4 = 0x85EBCA77C2B2AE63L;
    private static final long PRIME_5 = 0x27D4EB2F165667C5L;

    private KeyPlacement() {}

    static boolean isForOneKey(String target) {
        return KEY.matcher(target).lookingAt();
    }

    /** Returns -1 unless the request is for one key or one collection. */
    static int partitionOf(String target, int partitions) {
        Matcher match = KEY.matcher(target);
        boolean isKey = match.lookingAt();
        if (!isKey && !match.usePattern(PREFIX).lookingAt()) {
            return -1;
        }
        String bucket;
        String key;
        try {
            bucket = unescape(match.group(1));
            key = unescape(isKey ? match.group(2) : URLDecoder.decode(match.group(2), ISO_8859_1));
        } catch (IllegalArgumentException leftForTheNodeToReport) {
            return -1;
        }
        int end = bucket.endsWith("@") ? key.indexOf('/') : -1;
        if (end < 0 && !isKey) {
            return -1;
        }
        long hash =
                xxh64(
                        (bucket + '\0' + (end < 0 ? key : key.substring(0, end)))
                                .getBytes(ISO_8859_1));
        return (int) (((hash >>> 32) * partitions) >>> 32);
    }

    /** Returns one character for each byte. */
    private static String unescape(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), ISO_8859_1);
    }

    private static long xxh64(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        long hash = (bytes.length < 32 ? PRIME_5 : hashStripes(in)) + bytes.length;
        while (in.remaining() >= 8) {
            hash = Long.rotateLeft(hash ^ round(0, in.getLong()), 27) * PRIME_1 + PRIME_4;
        }
        if (in.remaining() >= 4) {
            hash ^= Integer.toUnsignedLong(in.getInt()) * PRIME_1;
            hash = Long.rotateLeft(hash, 23) * PRIME_2 + PRIME_3;
        }
        while (in.hasRemaining()) {
            hash = Long.rotateLeft(hash ^ (Byte.toUnsignedLong(in.get()) * PRIME_5), 11) * PRIME_1;
        }
        hash = (hash ^ (hash >>> 33)) * PRIME_2;
        hash = (hash ^ (hash >>> 29)) * PRIME_3;
        return hash ^ (hash >>> 32);
    }

    private static long hashStripes(ByteBuffer in) {
        long[] lanes = {PRIME_1, PRIME_2, 0, -PRIME_1};
        lanes[0] += PRIME_2;
        while (in.remaining() >= 32) {
            for (int i = 0; i < lanes.length; i++) {
                lanes[i] = round(lanes[i], in.getLong());
            }
        }
        long hash =
                Long.rotateLeft(lanes[0], 1)
                        + Long.rotateLeft(lanes[1], 7)
                        + Long.rotateLeft(lanes[2], 12)
                        + Long.rotateLeft(lanes[3], 18);
        for (long lane : lanes) {
            hash = (hash ^ round(0, lane)) * PRIME_1 + PRIME_4;
        }
        return hash;
    }

    private static long round(long lane, long input) {
        return Long.rotateLeft(lane + input * PRIME_2, 31) * PRIME_1;
    }
}
