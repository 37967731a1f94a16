package coterie.cli.transfer.lines;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.command.UsageException;
import coterie.cli.migration.OlderValues;
import coterie.cli.options.ClientOptions;
import coterie.cli.records.ExportLine.ImportValue;
import coterie.http.keys.body.MapDocument;
import coterie.http.protocol.Json;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Stores one line as an ordinary key, with one request.
 *
 * @param writeContexts the contexts of earlier writes, by path
 */
record OrdinaryImport(ImportedLine line, ImportTarget target, Map<String, String> writeContexts) {

    /** An expiring value that has only the content type of a map is a plain value. */
    static boolean isMap(ImportValue value) {
        byte[] json = value.bytes();
        return json != null
                && value.contentType().equals(MapDocument.CONTENT_TYPE)
                && !value.isPlain()
                && (!value.expires() || MapDocument.isValid(json));
    }

    /** Returns whether anything was written. */
    boolean store() {
        byte[] body = Json.bytes(values().stream().map(OrdinaryImport::document).toList());
        try {
            return send(body, false);
        } catch (ProblemException e) {
            if (!line.exceedsLimit(e)) {
                throw e;
            }
            return target.exceedingLimits(e.getMessage(), () -> send(body, true));
        }
    }

    private boolean send(byte[] body, boolean isForced) {
        String path = target.space().path(target.bucket(), line.key());
        Map<String, String> headers = new LinkedHashMap<>(target.headers());
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Context", writeContexts.get(path));
        String query = "?mode=" + target.mode() + (isForced ? "&force=true" : "");
        ApiClient.ApiResponse response =
                target.client()
                        .request(
                                "PUT",
                                target.path(target.space(), "import", line.key()) + query,
                                headers,
                                body);
        if (response.isProblem("precondition-failed")) {
            throw new ImportedLine.ValueKeptException();
        }
        if (response.isProblem("not-found")) {
            throw new UsageException(
                    "the node has no route for imports, which needs version 0.11;"
                            + " use an upgraded node, or the command of its version");
        }
        target.warnIfPartial(response.requireSuccess().isPartial());
        String context = response.context();
        if (context != null) {
            writeContexts.put(path, context);
        }
        return response.status() == 201;
    }

    /**
     * Returns all siblings, or only the latest for a last-write-wins bucket. Such a bucket keeps
     * one value, so the full list would never match, and every import would rewrite it.
     */
    private List<ImportValue> values() {
        List<ImportValue> siblings =
                target.keepsOtherValues()
                        ? line.siblings().stream().map(OlderValues::normalise).toList()
                        : line.siblings();
        if (siblings.size() < 2
                || siblings.stream().anyMatch(OrdinaryImport::isMap)
                || !target.lastWriteWins()) {
            return siblings;
        }
        ImportValue latest = siblings.getFirst();
        for (ImportValue value : siblings) {
            // Ties are broken by the write's id (its dot). The document is sorted by that id, so
            // the later entry wins.
            latest = value.writtenAt().compareTo(latest.writtenAt()) >= 0 ? value : latest;
        }
        return List.of(latest);
    }

    private static Map<String, Object> document(ImportValue value) {
        byte[] bytes = value.bytes();
        if (bytes == null) {
            return Map.of("delete", true);
        }
        Map<String, Object> document =
                new TreeMap<>(
                        isMap(value)
                                ? Map.of("map", bytes)
                                : Map.of("contentType", value.contentType(), "base64", bytes));
        if (!value.expiry().isEmpty()) {
            document.put(value.expires() ? "expiresAt" : "ttl", value.expiry());
        }
        return Collections.unmodifiableMap(document);
    }
}
