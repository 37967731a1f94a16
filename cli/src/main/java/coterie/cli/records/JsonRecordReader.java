package coterie.cli.records;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonEOFException;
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
    private LookaheadReader.@Nullable Place array;
    private LookaheadReader.@Nullable Place openEnvelope;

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

    /** Whether what comes first looks like JSON, or nothing comes. */
    static boolean isAhead(LookaheadReader text) throws IOException {
        int first = text.peek(separators(text, 0, true));
        return first < 0 || first == '{' || first == '[';
    }

    /**
     * Passes over what may stand between objects.
     *
     * @param beyondLine whether line ends are passed over, too
     * @return the byte that follows, or -1 at the end
     */
    private static int skipSeparators(LookaheadReader text, boolean beyondLine) throws IOException {
        int length = separators(text, 0, beyondLine);
        int next = text.peek(length);
        text.skip(length);
        return next;
    }

    /** How many blanks, commas and byte order marks there are. */
    private static int separators(LookaheadReader text, int start, boolean beyondLine)
            throws IOException {
        int offset = start;
        while (true) {
            int next = text.peek(offset);
            boolean isLineEnd = next == '\n' || next == '\r';
            if (next == ' ' || next == '\t' || next == ',' || (isLineEnd && beyondLine)) {
                offset++;
            } else if (text.hasMark(offset)) {
                offset += LookaheadReader.MARK_BYTES;
            } else {
                return offset;
            }
        }
    }

    @Override
    public @Nullable Found next() throws IOException {
        int first = skipSeparators(text, true);
        while (skipEnclosure(first)) {
            first = skipSeparators(text, true);
        }
        LookaheadReader.Place place = text.place();
        if (first == '{') {
            int length = length(place);
            rejectWhatFollows(length, place);
            return new Found(place.line(), text.take(length));
        }
        if (first >= 0) {
            String hint = place.line() == 1 && array == null ? "; for CSV use --key-field" : "";
            String expected = envelope == null ? "an object" + hint : envelope.expected();
            throw notJson(place, "expected " + expected, place);
        }
        LookaheadReader.Place open = isInEnvelope() ? openEnvelope : array;
        if (open != null) {
            array = null;
            openEnvelope = null;
            throw notJson(
                    open,
                    "the array that begins here is not closed; the file may be truncated",
                    open);
        }
        return null;
    }

    /** The bracket that may come next. */
    private char bracket() {
        return array == null && !isInEnvelope() ? '[' : ']';
    }

    /** Consumes the start or end of an array or envelope, if one comes next. */
    private boolean skipEnclosure(int first) throws IOException {
        if (first != bracket()) {
            return first == '{' && envelope != null && !isInEnvelope() && enter(envelope);
        }
        if (envelope != null && isInEnvelope()) {
            leave(envelope);
        } else {
            array = array == null ? text.place() : null;
            text.skip(1);
        }
        return true;
    }

    private boolean enter(Envelope expected) throws IOException {
        envelopeFields.clear();
        try (JsonParser parser = ObjectLine.FACTORY.createParser(text.ahead())) {
            parser.nextToken();
            return skipToRecords(parser, expected, 0);
        } catch (JsonProcessingException e) {
            throw syntaxError(text.place(), e, 0);
        }
    }

    private void leave(Envelope expected) throws IOException {
        openEnvelope = null;
        InputStream rest =
                new SequenceInputStream(new ByteArrayInputStream(ENVELOPE_START), text.ahead());
        try (JsonParser parser = ObjectLine.FACTORY.createParser(rest)) {
            parser.nextToken();
            parser.nextValue();
            parser.skipChildren();
            if (!skipToRecords(parser, expected, ENVELOPE_START.length)) {
                text.skip((int) parser.currentLocation().getByteOffset() - ENVELOPE_START.length);
                expected.onEnd().accept(envelopeFields);
            }
        } catch (JsonProcessingException e) {
            throw syntaxError(text.place(), e, ENVELOPE_START.length);
        }
    }

    /**
     * Consumes the fields up to the array of records, or nothing if the object ends first.
     *
     * @param prefixBytes how much of the parser's input precedes the text
     */
    private boolean skipToRecords(JsonParser parser, Envelope expected, int prefixBytes)
            throws IOException {
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            JsonToken value = parser.nextToken();
            if (value == JsonToken.START_ARRAY && name.equals(expected.field())) {
                text.skip((int) parser.currentLocation().getByteOffset() - prefixBytes - 1);
                openEnvelope = text.place();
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

    /** How long the object is that begins here. */
    private int length(LookaheadReader.Place begin) throws IOException {
        try (JsonParser parser = ObjectLine.FACTORY.createParser(text.ahead())) {
            parser.nextToken();
            parser.skipChildren();
            return (int) parser.currentLocation().getByteOffset();
        } catch (JsonProcessingException e) {
            throw syntaxError(begin, e, 0);
        }
    }

    private ProblemException syntaxError(
            LookaheadReader.Place begin, JsonProcessingException e, int prefixBytes) {
        int offset = e.getLocation() == null ? 0 : (int) e.getLocation().getByteOffset();
        String why =
                e instanceof JsonEOFException
                        ? "the file ends inside the object"
                        : reason(e.getOriginalMessage());
        return notJson(begin, why, text.place(offset - prefixBytes));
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
     * An object with more behind it on its line than further objects is a damaged line, of which
     * nobody knows what it was.
     */
    private void rejectWhatFollows(int length, LookaheadReader.Place begin) throws IOException {
        int end = separators(text, length, false);
        int next = text.peek(end);
        boolean isRight =
                next < 0 || next == '\n' || next == '\r' || next == '{' || next == bracket();
        if (!isRight) {
            throw notJson(begin, "unexpected text follows the object", text.place(end));
        }
    }

    private static ProblemException notJson(
            LookaheadReader.Place begin, String why, LookaheadReader.Place where) {
        return new ProblemException(
                "bad-line: line " + begin.line() + " is not JSON: " + why + " (" + where + ")");
    }

    /** Goes on at the next line that begins as an object does, no further in than this one. */
    @Override
    public long passOver() throws IOException {
        long column = text.place().column();
        boolean isObject = text.peek(0) == '{';
        long last;
        int next;
        do {
            last = text.skipLine();
            next = skipSeparators(text, false);
        } while (next >= 0 && isObject && (next != '{' || text.place().column() > column));
        array = next < 0 ? null : array;
        openEnvelope = next < 0 ? null : openEnvelope;
        return last;
    }
}
