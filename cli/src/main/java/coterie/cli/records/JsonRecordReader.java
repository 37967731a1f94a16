package coterie.cli.records;

import coterie.cli.api.ProblemException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;

/**
 * Reads a sequence of JSON objects. Objects may share a line, span several lines, be separated by
 * blank lines, or be enclosed in arrays or in an {@link Envelope}.
 */
public final class JsonRecordReader implements RecordReader {

    private static final Pattern QUOTED = Pattern.compile("'.+?'");

    /** Lets a new parser continue at the closing bracket of an envelope's array. */
    private static final byte[] ENVELOPE_START = "{\"\":[".getBytes(StandardCharsets.US_ASCII);

    /**
     * An object that holds records in an array. It is streamed, so it may have any size.
     *
     * @param field the name of the array
     * @param expected describes the input, for a file that is not JSON
     * @param onEnd gets the names of the envelope's other fields that are not null
     */
    public record Envelope(String field, String expected, Consumer<Set<String>> onEnd) {}

    private final LookaheadReader text;
    private final @Nullable Envelope envelope;
    private final Set<String> envelopeFields = new LinkedHashSet<>();
    private LookaheadReader.@Nullable TextPosition openArray;
    private LookaheadReader.@Nullable TextPosition openEnvelope;

    JsonRecordReader(LookaheadReader text) {
        this(text, null);
    }

    public JsonRecordReader(LookaheadReader text, @Nullable Envelope envelope) {
        this.text = text;
        this.envelope = envelope;
    }

    /** Whether the last record came from an envelope. */
    public boolean isInEnvelope() {
        return openEnvelope != null;
    }

    /** Whether the text starts like a JSON object or array, or is empty. */
    static boolean looksLikeJson(LookaheadReader text) throws IOException {
        int first = text.peek(endOfSeparators(text, 0, true));
        return first < 0 || first == '{' || first == '[';
    }

    /** Consumes the separators between objects, and returns the next byte, or -1 at the end. */
    private static int skipSeparators(LookaheadReader text, boolean skipsLineBreaks)
            throws IOException {
        int length = endOfSeparators(text, 0, skipsLineBreaks);
        int next = text.peek(length);
        text.skip(length);
        return next;
    }

    /** Returns the offset after the whitespace, commas and byte order marks at {@code start}. */
    private static int endOfSeparators(LookaheadReader text, int start, boolean skipsLineBreaks)
            throws IOException {
        int offset = start;
        while (true) {
            int next = text.peek(offset);
            boolean isLineEnd = next == '\n' || next == '\r';
            if (next == ' ' || next == '\t' || next == ',' || (isLineEnd && skipsLineBreaks)) {
                offset++;
            } else if (text.hasBom(offset)) {
                offset += LookaheadReader.BOM_BYTES;
            } else {
                return offset;
            }
        }
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        int first = skipSeparators(text, true);
        while (skipContainerBoundary(first)) {
            first = skipSeparators(text, true);
        }
        LookaheadReader.TextPosition position = text.position();
        if (first == '{') {
            int length = objectLength(position);
            rejectTrailingText(length, position);
            return new InputRecord(position.line(), text.take(length));
        }
        if (first >= 0) {
            String hint =
                    position.line() == 1 && openArray == null ? "; for CSV use --key-field" : "";
            String expected = envelope == null ? "an object" + hint : envelope.expected();
            throw notJson(position, "expected " + expected, position);
        }
        LookaheadReader.TextPosition open = isInEnvelope() ? openEnvelope : openArray;
        if (open != null) {
            openArray = null;
            openEnvelope = null;
            throw notJson(
                    open,
                    "the array that begins here is not closed; the file may be truncated",
                    open);
        }
        return null;
    }

    private char expectedBracket() {
        return openArray == null && !isInEnvelope() ? '[' : ']';
    }

    /** Consumes the start or end of an array or envelope, if one comes next. */
    private boolean skipContainerBoundary(int first) throws IOException {
        if (first != expectedBracket()) {
            return first == '{' && envelope != null && !isInEnvelope() && enterEnvelope(envelope);
        }
        if (envelope != null && isInEnvelope()) {
            leaveEnvelope(envelope);
        } else {
            openArray = openArray == null ? text.position() : null;
            text.skip(1);
        }
        return true;
    }

    private boolean enterEnvelope(Envelope format) throws IOException {
        envelopeFields.clear();
        try (JsonParser parser = ExportLine.parser(text.peekStream())) {
            parser.nextToken();
            return skipToRecords(parser, format, 0);
        } catch (JacksonException e) {
            throw syntaxError(text.position(), e, 0);
        }
    }

    private void leaveEnvelope(Envelope format) throws IOException {
        openEnvelope = null;
        InputStream rest =
                new SequenceInputStream(
                        new ByteArrayInputStream(ENVELOPE_START), text.peekStream());
        try (JsonParser parser = ExportLine.parser(rest)) {
            parser.nextToken();
            parser.nextValue();
            parser.skipChildren();
            if (!skipToRecords(parser, format, ENVELOPE_START.length)) {
                text.skip((int) parser.currentLocation().getByteOffset() - ENVELOPE_START.length);
                format.onEnd().accept(envelopeFields);
            }
        } catch (JacksonException e) {
            throw syntaxError(text.position(), e, ENVELOPE_START.length);
        }
    }

    /**
     * Consumes the fields up to the array of records, or nothing if the object ends first.
     *
     * @param prefixBytes how much of the parser's input precedes the text
     */
    private boolean skipToRecords(JsonParser parser, Envelope format, int prefixBytes)
            throws IOException {
        for (String name = parser.nextName(); name != null; name = parser.nextName()) {
            JsonToken value = parser.nextToken();
            if (value == JsonToken.START_ARRAY && name.equals(format.field())) {
                text.skip((int) parser.currentLocation().getByteOffset() - prefixBytes - 1);
                openEnvelope = text.position();
                text.skip(1);
                return true;
            }
            if (value != JsonToken.VALUE_NULL) {
                envelopeFields.add(name);
            }
            parser.skipChildren();
        }
        return false;
    }

    /** Returns the length in bytes of the object at the current position. */
    private int objectLength(LookaheadReader.TextPosition start) throws IOException {
        try (JsonParser parser = ExportLine.parser(text.peekStream())) {
            parser.nextToken();
            parser.skipChildren();
            return (int) parser.currentLocation().getByteOffset();
        } catch (JacksonException e) {
            throw syntaxError(start, e, 0);
        }
    }

    private ProblemException syntaxError(
            LookaheadReader.TextPosition start, JacksonException e, int prefixBytes)
            throws IOException {
        if (e instanceof JacksonIOException readFailure) {
            throw readFailure.getCause();
        }
        int offset = e.getLocation() == null ? 0 : (int) e.getLocation().getByteOffset();
        String reason =
                e instanceof UnexpectedEndOfInputException
                        ? "the file ends inside the object"
                        : reason(e.getOriginalMessage());
        return notJson(start, reason, text.position(offset - prefixBytes));
    }

    /** Jackson's messages are for programmers; only the offending text is kept. */
    private static String reason(String message) {
        if (message.contains("CTRL-CHAR")) {
            return "a line break or control character is not escaped";
        }
        Matcher offender = QUOTED.matcher(message);
        return offender.find() ? "unexpected " + offender.group() : "invalid syntax";
    }

    /**
     * Rejects an object that is followed on its line by anything but another object or a bracket,
     * because the whole line is then probably corrupt.
     */
    private void rejectTrailingText(int length, LookaheadReader.TextPosition start)
            throws IOException {
        int end = endOfSeparators(text, length, false);
        int next = text.peek(end);
        boolean isValid =
                next < 0
                        || next == '\n'
                        || next == '\r'
                        || next == '{'
                        || next == expectedBracket();
        if (!isValid) {
            throw notJson(start, "unexpected text follows the object", text.position(end));
        }
    }

    private static ProblemException notJson(
            LookaheadReader.TextPosition start,
            String reason,
            LookaheadReader.TextPosition errorPosition) {
        return new ProblemException(
                "bad-line: line "
                        + start.line()
                        + " is not JSON: "
                        + reason
                        + " ("
                        + errorPosition
                        + ")");
    }

    /**
     * Skips a line. Within an invalid object, skips to the next line that starts an object with no
     * deeper indentation.
     */
    @Override
    public long skipInvalidRecord() throws IOException {
        long column = text.position().column();
        boolean isObject = text.peek(0) == '{';
        long lastLine;
        int next;
        do {
            lastLine = text.skipLine();
            next = skipSeparators(text, false);
        } while (next >= 0 && isObject && (next != '{' || text.position().column() > column));
        openArray = next < 0 ? null : openArray;
        openEnvelope = next < 0 ? null : openEnvelope;
        return lastLine;
    }
}
