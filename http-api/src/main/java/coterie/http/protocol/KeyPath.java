package coterie.http.protocol;

import coterie.ring.Key;
import java.nio.charset.StandardCharsets;

/** Parses the bucket and key from a path under {@code /v1/kv/} or {@code /v1/strong/}. */
public final class KeyPath {

    private static final String VERSION_PREFIX = "/v1/";

    private KeyPath() {}

    /**
     * Parses the bucket of a path like {@code /v1/kv/{bucket}}.
     *
     * @throws RequestRejectedException if the name is invalid
     */
    public static String bucket(String path) {
        return bucket(path, bucketStart(path), path.length());
    }

    /**
     * Parses the key of a path like {@code /v1/kv/{bucket}/{key}}, percent-decoding it once.
     *
     * @throws RequestRejectedException if the bucket or the key is invalid
     */
    public static Key key(String path) {
        int start = bucketStart(path);
        int slash = path.indexOf('/', start);
        String bucket = bucket(path, start, slash);
        byte[] key = PercentEncoding.decodeTarget(path, slash + 1, path.length(), "the key");
        if (key.length == 0) {
            throw RequestRejectedException.badRequest(
                    "the key is empty: 1 to " + Key.MAX_KEY_BYTES + " bytes are allowed");
        }
        if (key.length > Key.MAX_KEY_BYTES) {
            throw new RequestRejectedException(
                    tooLong("a key of " + key.length + " bytes", Key.MAX_KEY_BYTES));
        }
        return Key.of(bucket, key);
    }

    /**
     * Parses the bucket of a path like {@code /v1/RESOURCE/BUCKET} or {@code
     * /v1/RESOURCE/BUCKET/KEY}.
     */
    public static String targetBucket(String path) {
        int start = bucketStart(path);
        int slash = path.indexOf('/', start);
        return bucket(path, start, slash < 0 ? path.length() : slash);
    }

    private static int bucketStart(String path) {
        return path.indexOf('/', VERSION_PREFIX.length()) + 1;
    }

    /**
     * Parses a bucket name from a range of a path.
     *
     * @throws RequestRejectedException if the name is invalid
     */
    public static String bucket(String path, int from, int to) {
        String raw = path.substring(from, to);
        String bucket =
                raw.indexOf('%') < 0
                        ? raw
                        : new String(
                                PercentEncoding.decodeTarget(raw, 0, raw.length(), "the bucket"),
                                StandardCharsets.ISO_8859_1);
        if (!Key.isClientBucket(bucket)) {
            throw RequestRejectedException.badRequest(
                    "bucket '" + bucket + "' is not " + Key.BUCKET_RULE);
        }
        return bucket;
    }

    public static Problem tooLong(String subject, int limitBytes) {
        return Problem.of(
                        ProblemCode.KEY_TOO_LONG,
                        subject + " is too long: at most " + limitBytes + " bytes")
                .with("limit", limitBytes);
    }
}
