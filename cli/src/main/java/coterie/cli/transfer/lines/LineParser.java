package coterie.cli.transfer.lines;

import coterie.cli.api.ProblemException;
import coterie.cli.records.ExportLine;
import coterie.http.keys.body.EmbeddedValue;
import coterie.http.protocol.PercentEncoding;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/** Parses one record of an import file. */
@SuppressWarnings("ArrayRecordComponent") // never compared
record LineParser(byte[] bytes, long lineNumber) {

    /**
     * Joins the fields with the separator of collections. All but the last are escaped, so that
     * different fields never form the same key, and the first names exactly one collection.
     *
     * @param expiry a time, or empty for the bucket's default
     * @param onEscaped gets the key if escaping has changed it
     */
    ImportedLine parsePlainObject(
            List<String> keyFields, String expiry, Consumer<String> onEscaped) {
        List<String> parts = new ArrayList<>();
        boolean isEscaped = false;
        for (String field : keyFields) {
            String text;
            try {
                text = ExportLine.field(bytes, field);
            } catch (JacksonException e) {
                throw badLine("is not JSON", e);
            }
            if (text == null || (text.isEmpty() && parts.isEmpty())) {
                throw badLine("has no field '" + field + "' with a string or a number", null);
            }
            boolean isLast = parts.size() == keyFields.size() - 1;
            parts.add(isLast ? text : text.replace("%", "%25").replace("/", "%2F"));
            isEscaped |= !parts.getLast().equals(text);
        }
        String key = String.join("/", parts);
        if (isEscaped) {
            onEscaped.accept(key);
        }
        return new ImportedLine(
                lineNumber,
                bytesOf(key),
                List.of(
                        new ExportLine.ImportValue(
                                "application/json", ExportLine.minify(bytes), "", expiry)),
                false,
                false);
    }

    private byte[] bytesOf(String key) {
        try {
            return EmbeddedValue.encodeText(key, StandardCharsets.UTF_8);
        } catch (CharacterCodingException e) {
            throw badLine("has an unpaired surrogate in its key", e);
        }
    }

    ImportedLine parseDocument() {
        ExportLine.Document document;
        try {
            document = ExportLine.read(bytes, false);
        } catch (IOException e) {
            throw badLine(String.valueOf(e.getMessage()), e);
        }
        if (document == null) {
            throw badLine("is not an object document; for other objects use --key-field", null);
        }
        String key = document.key();
        if (key == null) {
            throw badLine("has no key", null);
        }
        if (document.siblings().isEmpty()) {
            throw badLine("has an empty list of siblings", null);
        }
        bytesOf(key);
        try {
            return new ImportedLine(
                    lineNumber,
                    PercentEncoding.decode(key),
                    document.siblings(),
                    document.isStrong(),
                    true);
        } catch (IllegalArgumentException e) {
            throw badLine(String.valueOf(e.getMessage()), e);
        }
    }

    private ProblemException badLine(String reason, @Nullable Exception cause) {
        return new ProblemException("bad-line: line " + lineNumber + " " + reason, cause);
    }
}
