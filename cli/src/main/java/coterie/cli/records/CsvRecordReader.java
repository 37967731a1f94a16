package coterie.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import coterie.cli.api.ProblemException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a CSV file (RFC 4180) as JSON objects, with one string field for each column in
 * the header row. The delimiter is the candidate that occurs most often in the header row.
 */
final class CsvRecordReader implements RecordReader {

    private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

    /** With which some spreadsheets say it before the head. */
    private static final String SAID = "sep=";

    /** So much of a head that is none is shown, in characters. */
    private static final int SHOWN = 80;

    private static final int NONE = -1;

    private final LookaheadReader text;
    private final char separator;
    private final List<String> columns;

    /** Where the row begins that was read last. */
    private long line;

    /** How far ahead a quote stands that has not been closed yet. */
    private int openQuote = NONE;

    /**
     * @throws ProblemException where the text does not begin with the head of a table that has such
     *     a column
     */
    CsvRecordReader(LookaheadReader text, String keyField) throws IOException {
        this.text = text;
        String head = line(text);
        while (head.isBlank() && text.peek(0) >= 0) {
            text.skipLine();
            head = line(text);
        }
        if (head.startsWith(SAID) && head.length() == SAID.length() + 1) {
            this.separator = head.charAt(SAID.length());
            text.skipLine();
        } else {
            this.separator = separator(head);
        }
        List<String> names = row();
        this.columns = names == null ? List.of() : names.stream().map(String::strip).toList();
        if (!columns.contains(keyField)) {
            String given = String.join(", ", columns);
            throw bad(
                    "is neither JSON nor a CSV header with a column '"
                            + keyField
                            + "', but '"
                            + given.substring(0, Math.min(SHOWN, given.length()))
                            + "'");
        }
        Set<String> distinct = new HashSet<>();
        for (String column : columns) {
            if (!column.isEmpty() && !distinct.add(column)) {
                throw bad("names the column '" + column + "' twice");
            }
        }
    }

    private static String line(LookaheadReader text) throws IOException {
        int length = 0;
        while (!isLineEnd(text.peek(length))) {
            length++;
        }
        return text.text(0, length);
    }

    private static boolean isLineEnd(int next) {
        return next < 0 || next == '\n' || next == '\r';
    }

    private static char separator(String head) {
        return Collections.max(
                SEPARATORS,
                Comparator.comparingLong(one -> head.chars().filter(c -> c == one).count()));
    }

    /** The cells of the next row, or null behind the last one. Only a sound row is taken. */
    private @Nullable List<String> row() throws IOException {
        line = text.place().line();
        openQuote = NONE;
        if (text.peek(0) < 0) {
            return null;
        }
        List<String> cells = new ArrayList<>();
        int end = cell(0, cells);
        while (text.peek(end) == separator) {
            end = cell(end + 1, cells);
        }
        text.skip(end);
        text.skipLine();
        return cells;
    }

    /** Reads the cell that begins so far ahead. Returns where it ends. */
    private int cell(int start, List<String> cells) throws IOException {
        if (text.peek(start) == '"') {
            return quoted(start, cells);
        }
        int end = start;
        for (int next = text.peek(end); !isLineEnd(next) && next != separator; ) {
            end++;
            next = text.peek(end);
        }
        cells.add(text.text(start, end));
        return end;
    }

    /** Such a cell may have separators and line ends in it, and each quote twice. */
    private int quoted(int start, List<String> cells) throws IOException {
        openQuote = start;
        StringBuilder cell = new StringBuilder();
        int from = start + 1;
        int end = closingQuote(from);
        while (text.peek(end + 1) == '"') {
            cell.append(text.text(from, end + 1));
            from = end + 2;
            end = closingQuote(from);
        }
        cells.add(cell.append(text.text(from, end)).toString());
        openQuote = NONE;
        int next = end + 1;
        while (text.peek(next) == ' ') {
            next++;
        }
        if (!isLineEnd(text.peek(next)) && text.peek(next) != separator) {
            throw bad("continues after a closing quote (" + text.place(next) + ")");
        }
        return next;
    }

    private int closingQuote(int from) throws IOException {
        int end = from;
        for (int next = quoted(end); next != '"'; next = quoted(end)) {
            if (next < 0) {
                throw new ProblemException(
                        "bad-line: the quote in " + text.place(openQuote) + " is never closed");
            }
            end++;
        }
        return end;
    }

    /** The byte that lies so far ahead, behind a quote. */
    private int quoted(int offset) throws IOException {
        try {
            return text.peek(offset);
        } catch (ProblemException e) {
            String quote = "; the quote in " + text.place(openQuote) + " is still open there";
            throw e.with(quote);
        }
    }

    @Override
    public @Nullable Found next() throws IOException {
        List<String> cells = row();
        while (cells != null && cells.stream().allMatch(String::isBlank)) {
            cells = row();
        }
        return cells == null ? null : new Found(line, object(cells));
    }

    private byte[] object(List<String> cells) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = ObjectLine.FACTORY.createGenerator(bytes)) {
            json.writeStartObject();
            for (int i = 0; i < cells.size(); i++) {
                writeCell(i, cells.get(i), json);
            }
            json.writeEndObject();
        }
        return bytes.toByteArray();
    }

    /** The first column without a name has the empty one; spreadsheets leave others behind. */
    private void writeCell(int place, String cell, JsonGenerator json) throws IOException {
        String column = place < columns.size() ? columns.get(place) : "";
        boolean isNamed = !column.isEmpty() || columns.indexOf("") == place;
        if (!isNamed && !cell.isBlank()) {
            throw bad("has '" + cell + "' in column " + (place + 1) + ", which has no name");
        }
        if (!column.isEmpty() || !cell.isBlank()) {
            json.writeStringField(column, cell);
        }
    }

    private ProblemException bad(String why) {
        return new ProblemException("bad-line: line " + line + " " + why);
    }

    /** Goes on behind the row, or behind the line with the quote that makes no sense of it. */
    @Override
    public long passOver() throws IOException {
        long last = openQuote == NONE ? line : text.place(openQuote).line();
        while (text.place().line() <= last && text.peek(0) >= 0) {
            text.skipLine();
        }
        return Math.max(last, text.place().line() - 1);
    }
}
