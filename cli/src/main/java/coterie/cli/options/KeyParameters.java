package coterie.cli.options;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.command.UsageException;
import coterie.http.protocol.PercentEncoding;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Parameters;

/** The positional {@code BUCKET} and {@code KEY} arguments of a command. */
public final class KeyParameters {

    @Parameters(index = "0", paramLabel = "BUCKET", description = "the bucket")
    private String bucket = "";

    @Parameters(
            index = "1",
            paramLabel = "KEY",
            description =
                    "the key as 'keys' prints it: write %% as %%25; any other byte may be written as %%XX")
    private String key = "";

    public String bucket() {
        return bucket;
    }

    /** Returns the key's URL path. */
    public String path(KeySpacePath space) {
        return space.path(bucket, key());
    }

    /**
     * Returns the key's URL path, after checking that no proxy turns it into the path of another
     * key.
     */
    public String path(ApiClient api, KeySpacePath space) {
        api.requireProxyPreservesKeyPath(bucket, key());
        return path(space);
    }

    /** The key's bytes. */
    public byte[] key() {
        try {
            return PercentEncoding.decode(key);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Percent-encodes text for use in a URL. */
    public static String percentEncode(String text) {
        return PercentEncoding.encodeForTarget(text.getBytes(StandardCharsets.UTF_8));
    }
}
