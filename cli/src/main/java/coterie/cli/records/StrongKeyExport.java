package coterie.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.http.keys.body.ObjectDocument;
import coterie.http.protocol.PercentEncoding;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.time.Instant;
import java.util.Objects;

/** Converts strong keys to lines in the format of {@code ExportLine}. */
public final class StrongKeyExport {

    private StrongKeyExport() {}

    /** Converts the response to a successful read of the key. */
    public static byte[] toExportLine(String bucket, byte[] key, ApiClient.ApiResponse response) {
        String version = String.valueOf(response.etag()).replaceAll("^W/|\"", "");
        String expires = response.expires();
        Content content =
                new Content(
                        contentType(response),
                        response.body(),
                        expires == null ? Value.NEVER : Instant.parse(expires).toEpochMilli());
        return ExportLine.fromDocument(
                ObjectDocument.toJson(Key.of(bucket, key), version, content));
    }

    /** Returns the value of a read response. Its bytes are null if the key is absent. */
    public static ExportLine.ImportValue toImportValue(ApiClient.ApiResponse response) {
        return new ExportLine.ImportValue(
                contentType(response),
                response.status() == 404 ? null : response.body(),
                "",
                Objects.requireNonNullElse(response.expires(), ExportLine.ImportValue.NEVER));
    }

    private static String contentType(ApiClient.ApiResponse response) {
        String exact = response.header("Coterie-Content-Type");
        return exact == null
                ? String.valueOf(response.contentType())
                : new String(PercentEncoding.decode(exact), UTF_8);
    }
}
