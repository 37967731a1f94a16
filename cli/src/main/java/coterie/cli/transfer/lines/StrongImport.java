package coterie.cli.transfer.lines;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.records.ExportLine.ImportValue;
import coterie.cli.records.StrongKeyExport;
import coterie.http.protocol.PercentEncoding;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Stores one line as a strong key. */
record StrongImport(ImportedLine line, ImportTarget target) {

    /** A node may close the connection instead of reading a body that is far beyond its limit. */
    private static final int LARGE_BYTES = 1 << 20;

    /** A strong key has one value and no context, so a write simply overwrites it. */
    boolean store() {
        line.requireValidIn(KeySpacePath.STRONG);
        ImportValue value = line.siblings().getFirst();
        if (target.keepsOtherValues()) {
            return create(value);
        }
        if (read().isUnchangedByWriting(value, target::hasTtl)) {
            return false;
        }
        write(value);
        return true;
    }

    private void write(ImportValue value) {
        String obstacle = null;
        // The HTTP client would alter or reject such a header.
        if (value.bytes() != null
                && value.contentType().chars().anyMatch(c -> c > '~' || (c < ' ' && c != '\t'))) {
            obstacle = "bad-request: its Content-Type is not printable ASCII";
        } else if (!(line.isExported()
                && line.sizeBytes() > LARGE_BYTES
                && target.mayExceedLimits())) {
            try {
                var _ = send(path(), value, value.contentType());
                return;
            } catch (ProblemException e) {
                if (!line.exceedsLimit(e)) {
                    throw e;
                }
                obstacle = e.getMessage();
            }
        }
        String type = PercentEncoding.encodeForTarget(value.contentType().getBytes(UTF_8));
        var _ =
                target.exceedingLimits(
                        obstacle,
                        () ->
                                send(
                                        target.path(KeySpacePath.STRONG, "restore", line.key()),
                                        value,
                                        type));
    }

    /** Stores the value, or deletes the key if it is a tombstone. */
    private ApiClient.ApiResponse send(String path, ImportValue value, String contentType) {
        Map<String, String> headers = headers();
        if (target.keepsOtherValues()) {
            headers.put("If-None-Match", "*");
        }
        byte[] content = value.bytes();
        if (content != null) {
            headers.put("Content-Type", contentType);
            if (!value.expiry().isEmpty()) {
                headers.put(value.expires() ? "Coterie-Expires" : "Coterie-TTL", value.expiry());
            }
        }
        return target.client()
                .request(content == null ? "DELETE" : "PUT", path, headers, content)
                .requireSuccess();
    }

    /** The write is conditional, so only a key that exists has to be read. */
    private boolean create(ImportValue value) {
        try {
            write(value);
            return true;
        } catch (ProblemException e) {
            if (!e.hasCode("precondition-failed")) {
                throw e;
            }
        }
        ImportValue stored = read();
        boolean hasJustExpired = stored.bytes() == null && value.expires();
        if (!stored.isUnchangedByWriting(value, () -> false) && !hasJustExpired) {
            throw new ImportedLine.ValueKeptException();
        }
        return false;
    }

    private ImportValue read() {
        return StrongKeyExport.toImportValue(
                target.client().request("GET", path(), headers(), null).requireSuccessOrNotFound());
    }

    private String path() {
        return KeySpacePath.STRONG.path(target.bucket(), line.key());
    }

    /** The quorums of a file's ordinary keys do not apply to its strong ones. */
    private Map<String, String> headers() {
        Map<String, String> headers = new LinkedHashMap<>(target.headers());
        if (target.space() == KeySpacePath.ORDINARY) {
            headers.keySet().retainAll(Set.of(ApiClient.TIMEOUT_HEADER));
        }
        return headers;
    }
}
