package coterie.cli.migration;

import coterie.cli.records.ExportLine.ImportValue;
import coterie.http.keys.body.MapDocument;

/** Converts the values in the lines of an earlier release's backup. */
public final class OlderValues {

    private OlderValues() {}

    /** Backups of 0.4.0 do not mark the plain values that have the content type of a map. */
    public static ImportValue normalise(ImportValue value) {
        byte[] bytes = value.bytes();
        return value.contentType().equals(MapDocument.CONTENT_TYPE)
                        && (bytes == null || !MapDocument.isValid(bytes))
                ? new ImportValue(
                        value.contentType(), bytes, value.writtenAt(), value.expiry(), true)
                : value;
    }
}
