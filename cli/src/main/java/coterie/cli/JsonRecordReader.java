package coterie.cli;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a sequence of JSON objects. Objects may share a line, span several lines, be separated by
 * blank lines, or be enclosed in arrays.
 */
final class JsonRecordReader implements RecordReader {

    private static final Pattern QUOTED = Pattern.compile("'.+?'");

    private final LookaheadReader text;
    private LookaheadReader.@Nullable Place array;

    JsonRecordReader(LookaheadReader text) {
        this.text = text;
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
        while (first == (array == null ? '[' : ']')) {
            array = array == null ? text.place() : null;
            text.skip(1);
            first = skipSeparators(text, true);
        }
        LookaheadReader.Place place = text.place();
        if (first == '{') {
            int length = length(place);
            rejectWhatFollows(length, place);
            return new Found(place.line(), text.take(length));
        }
        if (first >= 0) {
            boolean isHead = place.line() == 1;
            String hint = isHead ? "; for CSV use --key-field" : "";
            throw notJson(place, "expected an object" + hint, place);
        }
        LookaheadReader.Place open = array;
        if (open != null) {
            array = null;
            throw notJson(
                    open,
                    "the array that begins here is not closed; the file may be truncated",
                    open);
        }
        return null;
    }

    /** How long the object is that begins here. */
    private int length(LookaheadReader.Place begin) throws IOException {
        try (JsonParser parser = ObjectLine.FACTORY.createParser(text.ahead())) {
            parser.nextToken();
            parser.skipChildren();
            return (int) parser.currentLocation().getByteOffset();
        } catch (JsonProcessingException e) {
            int offset = e.getLocation() == null ? 0 : (int) e.getLocation().getByteOffset();
            String why =
                    e instanceof JsonEOFException
                            ? "the file ends inside the object"
                            : reason(e.getOriginalMessage());
            throw notJson(begin, why, text.place(offset));
        }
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
                next < 0
                        || next == '\n'
                        || next == '\r'
                        || next == '{'
                        || next == (array == null ? '[' : ']');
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
        return last;
    }
}
