package coterie.cli.transfer.lines;

import coterie.cli.api.ProblemException;
import coterie.cli.records.ExportLine;
import coterie.cli.records.RecordReader.InputRecord;
import coterie.http.protocol.Json;
import coterie.text.InvisibleCharacters;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.util.Locale;
import java.util.regex.Pattern;
import tools.jackson.core.JsonToken;

/**
 * Reads the time at which each record expires from one of its fields.
 *
 * <p>A time that is misread as an earlier one deletes its record. A time without a zone is
 * therefore invalid, and so is a small number, which is more likely a time to live than a date in
 * 1970.
 */
final class ExpiryField {

    private static final Pattern UNIX_SECONDS = Pattern.compile("[1-9]\\d{9}(\\.\\d+)?");
    private static final Pattern UNIX_MILLIS = Pattern.compile("[1-9]\\d{12}");

    /** Also takes the offsets {@code +0100} and {@code +01}, which databases write. */
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder()
                    .parseCaseInsensitive()
                    .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME)
                    .appendPattern("[XXX][XX][X]")
                    .toFormatter(Locale.ROOT)
                    .withResolverStyle(ResolverStyle.STRICT);

    private static final int MAX_SHOWN_CHARS = 40;

    private final String name;
    private boolean hasReadRecord;
    private boolean wasFound;

    ExpiryField(String name) {
        this.name = name;
    }

    /** Returns the time as a node formats it, or an empty string if the record has none. */
    String read(InputRecord record) {
        ExportLine.Field field = ExportLine.findField(record.json(), name);
        hasReadRecord = true;
        wasFound |= field != null;
        if (field == null || field.token() == JsonToken.VALUE_NULL || field.text().isBlank()) {
            return "";
        }
        String text = field.text().strip();
        try {
            return Json.formatTime(parseMillis(text));
        } catch (DateTimeParseException | ArithmeticException e) {
            String shown =
                    field.token().isScalarValue()
                            ? "'"
                                    + text.substring(0, Math.min(text.length(), MAX_SHOWN_CHARS))
                                    + "'"
                            : "nested values";
            throw new ProblemException(
                    ("bad-line: line %s has %s in the field '%s', but an expiry is a time with a zone,"
                                    + " such as 2027-01-31T12:00:00Z, or a Unix time of 10 or 13 digits")
                            .formatted(record.line(), InvisibleCharacters.reveal(shown), name),
                    e);
        }
    }

    private static long parseMillis(String text) {
        if (UNIX_SECONDS.matcher(text).matches()) {
            return new BigDecimal(text).movePointRight(3).longValue();
        }
        return UNIX_MILLIS.matcher(text).matches()
                ? Long.parseLong(text)
                : OffsetDateTime.parse(text.replaceFirst(" ", "T").replace(" ", ""), TIME)
                        .toInstant()
                        .toEpochMilli();
    }

    /** A field that no record has is probably misspelled. */
    void requireFound() {
        if (hasReadRecord && !wasFound) {
            throw new ProblemException(
                    "bad-line: no record has the field '" + name + "' of --expires-field");
        }
    }
}
