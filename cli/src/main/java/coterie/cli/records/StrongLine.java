package coterie.cli.records;

import coterie.cli.api.ApiClient;
import coterie.http.keys.ObjectDocument;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.time.Instant;
import java.util.Objects;

/**
 * Converts strong keys to lines in the format of {@code ObjectLine}, so that they can be imported
 * into either key space.
 */
public final class StrongLine {

    private StrongLine() {}

    /**
     * A key's line.
     *
     * @param answer to its read, with its value
     */
    public static byte[] of(String bucket, byte[] key, ApiClient.ApiResponse answer) {
        String version = String.valueOf(answer.tag()).replaceAll("^W/|\"", "");
        String expires = answer.expires();
        Content content =
                new Content(
                        type(answer),
                        answer.body(),
                        expires == null ? Value.NEVER : Instant.parse(expires).toEpochMilli());
        return ObjectLine.of(ObjectDocument.toJson(Key.of(bucket, key), version, content));
    }

    /** What a read has found, without bytes where that is nothing. */
    public static ObjectLine.Restored value(ApiClient.ApiResponse answer) {
        return new ObjectLine.Restored(
                type(answer),
                answer.status() == 404 ? null : answer.body(),
                "",
                Objects.requireNonNullElse(answer.expires(), ObjectLine.Restored.NEVER));
    }

    private static String type(ApiClient.ApiResponse answer) {
        return String.valueOf(answer.contentType());
    }
}
