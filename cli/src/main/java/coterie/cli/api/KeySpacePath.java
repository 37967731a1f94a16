package coterie.cli.api;

import coterie.http.protocol.PercentEncoding;
import java.nio.charset.StandardCharsets;

/**
 * The URL path prefixes of ordinary keys and strong keys. The two key spaces are independent: the
 * same name is a different key in each.
 */
public enum KeySpacePath {
    ORDINARY("/v1/kv/"),
    /** Keys with one linearizable value each. */
    STRONG("/v1/strong/");

    private final String path;

    KeySpacePath(String path) {
        this.path = path;
    }

    /** The path of a bucket's keys. */
    public String path(String bucket) {
        return path + PercentEncoding.encodeForTarget(bucket.getBytes(StandardCharsets.UTF_8));
    }

    /** The path of a key's value. */
    public String path(String bucket, byte[] key) {
        return path(bucket) + "/" + PercentEncoding.encodeForTarget(key);
    }
}
