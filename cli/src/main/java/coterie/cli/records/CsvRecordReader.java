package coterie.cli.records;

import coterie.cli.api.ProblemException;
import coterie.text.InvisibleCharacters;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Reads the rows of a CSV file (RFC 4180) as JSON objects, with one string field for each column in
 * the header row. That is the first row with all of the key's columns, in any letter case. The
 * delimiter is the candidate that occurs most often in it.
 */
final class CsvRecordReader implements RecordReader {

    private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

    /** Some spreadsheets declare the delimiter in a line before the header row. */
    private static final String SEPARATOR_DIRECTIVE = "sep=";

    /** Further down, a cell that equals the key's name is more likely to be data. */
    private static final int MAX_ROWS_BEFORE_HEADER = 100;

    /** Limits how much of a row appears in a message. */
    private static final int MAX_SHOWN_CHARS = 80;

    private static final int NONE = -1;

    private final LookaheadReader text;
    private final Consumer<String> notes;
    private final boolean isFromCqlsh;
    private char separator;
    private final List<String> columns;
    private List<Integer> keyColumns = List.of();

    /** Whether spaces around cells are layout. A header without any shows that they are data. */
    private boolean isPadded = true;

    private boolean hasSeenPadding;
    private boolean hasWarnedOfPaddedKey;

    /** The line on which the most recently read row starts. */
    private long line;

    /** The look-ahead offset of a quote that has not been closed yet. */
    private int openQuoteOffset = NONE;

    /**
     * @throws ProblemException if there is no header row with the key's columns
     */
    CsvRecordReader(LookaheadReader text, RecordFormat format, Consumer<String> notes)
            throws IOException {
        List<String> keyFields = format.keyFields();
        this.text = text;
        this.notes = notes;
        this.isFromCqlsh = format.isFromCqlsh();
        this.columns = readHeader(keyFields);
        this.isPadded = hasSeenPadding;
        this.keyColumns = keyFields.stream().map(this::fieldName).map(columns::indexOf).toList();
        Set<String> distinct = new HashSet<>();
        for (String column : columns) {
            if (!column.isEmpty() && !distinct.add(column)) {
                throw badLine("names the column '" + column + "' twice");
            }
        }
    }

    /**
     * A row before the header.
     *
     * @param shown the start of its text
     * @param width the number of its cells that are not blank
     */
    private record SkippedRow(long line, String shown, int width) {}

    private List<String> readHeader(List<String> keyFields) throws IOException {
        List<SkippedRow> skipped = new ArrayList<>();
        ProblemException firstRowError = null;
        boolean isSeparatorDeclared = false;
        while (text.peek(0) >= 0 && skipped.size() <= MAX_ROWS_BEFORE_HEADER) {
            String row = peekLine(text);
            if (row.startsWith(SEPARATOR_DIRECTIVE)
                    && row.length() == SEPARATOR_DIRECTIVE.length() + 1) {
                separator = row.charAt(SEPARATOR_DIRECTIVE.length());
                isSeparatorDeclared = true;
                text.skipLine();
                continue;
            }
            separator = isSeparatorDeclared ? separator : detectSeparator(row);
            hasSeenPadding = false;
            List<String> cells;
            try {
                cells = Objects.requireNonNull(readRow()).stream().map(String::strip).toList();
            } catch (ProblemException e) {
                // A title need not be valid CSV.
                firstRowError = skipped.isEmpty() ? e : firstRowError;
                skipped.add(new SkippedRow(text.skipLine(), shorten(row), 0));
                continue;
            }
            if (keyFields.stream().noneMatch(field -> matches(cells, field).isEmpty())) {
                requireNoDataRow(cells, keyFields, skipped);
                reportSkipped(skipped);
                return cells;
            }
            if (!cells.stream().allMatch(String::isEmpty)) {
                int width = cells.size() - Collections.frequency(cells, "");
                skipped.add(new SkippedRow(line, shorten(String.join(", ", cells)), width));
            }
        }
        throw firstRowError == null ? noHeader(keyFields, skipped) : firstRowError;
    }

    /** The columns with exactly this name or, without any, with this name in another case. */
    private static List<String> matches(List<String> names, String field) {
        return names.contains(field)
                ? List.of(field)
                : names.stream().filter(field::equalsIgnoreCase).toList();
    }

    @Override
    public String fieldName(String field) {
        List<String> names = matches(columns, field);
        if (names.size() > 1) {
            throw badLine("has the columns " + quote(names) + "; give the name in exact case");
        }
        return names.isEmpty() ? field : names.getFirst();
    }

    /** In a table of countries without a column 'id', the row 'ID,Indonesia' is no header. */
    private void requireNoDataRow(
            List<String> cells, List<String> keyFields, List<SkippedRow> skipped) {
        boolean continuesTable =
                cells.size() > 1
                        && skipped.size() > 1
                        && skipped.getLast().line() == line - 1
                        && skipped.reversed().stream()
                                .limit(2)
                                .allMatch(row -> row.width() == cells.size());
        if (continuesTable && !cells.containsAll(keyFields)) {
            throw noHeader(keyFields, skipped)
                    .withSuffix(
                            "; line %s looks like data, so if '%s' is the header, give --key-field in exact case"
                                    .formatted(line, shorten(String.join(", ", cells))));
        }
    }

    private void reportSkipped(List<SkippedRow> skipped) {
        for (SkippedRow row : skipped) {
            notes.accept(
                    "skipped line %s before the header in line %s: '%s'"
                            .formatted(row.line(), line, InvisibleCharacters.reveal(row.shown())));
        }
    }

    private ProblemException noHeader(List<String> keyFields, List<SkippedRow> skipped) {
        // Below a title, the widest row is probably the header.
        SkippedRow widest =
                skipped.stream()
                        .max(Comparator.comparingInt(SkippedRow::width))
                        .orElse(new SkippedRow(line, "", 0));
        return new ProblemException(
                "bad-line: line %s is neither JSON nor a CSV header with %s %s, but '%s'%s"
                        .formatted(
                                widest.line(),
                                keyFields.size() == 1 ? "a column" : "the columns",
                                quote(keyFields),
                                widest.shown(),
                                keyFields.getFirst().contains(",")
                                        ? "; repeat --key-field for each column of the key"
                                        : ""));
    }

    private static String quote(List<String> names) {
        return "'" + String.join("' and '", names) + "'";
    }

    private static String shorten(String row) {
        return row.substring(0, Math.min(MAX_SHOWN_CHARS, row.length()));
    }

    private static String peekLine(LookaheadReader text) throws IOException {
        int length = 0;
        while (!isLineEnd(text.peek(length))) {
            length++;
        }
        return text.text(0, length);
    }

    private static boolean isLineEnd(int next) {
        return next < 0 || next == '\n' || next == '\r';
    }

    private static char detectSeparator(String header) {
        return Collections.max(
                SEPARATORS,
                Comparator.comparingLong(
                        candidate -> header.chars().filter(c -> c == candidate).count()));
    }

    /** Returns the cells of the next row, or null at the end. An invalid row is not consumed. */
    private @Nullable List<String> readRow() throws IOException {
        line = text.position().line();
        openQuoteOffset = NONE;
        if (text.peek(0) < 0) {
            return null;
        }
        List<String> cells = new ArrayList<>();
        int end = readCell(0, cells);
        while (text.peek(end) == separator) {
            end = readCell(end + 1, cells);
        }
        text.skip(end);
        text.skipLine();
        return cells;
    }

    /** Reads the cell at the given look-ahead offset, and returns the offset of its end. */
    private int readCell(int start, List<String> cells) throws IOException {
        int first = isPadded ? skipPadding(start) : start;
        if (text.peek(first) == '"') {
            return readQuotedCell(first, cells);
        }
        int end = start;
        for (int next = text.peek(end); !isLineEnd(next) && next != separator; ) {
            end++;
            next = text.peek(end);
        }
        String cell = text.text(start, end);
        if (isPadded) {
            String stripped = strip(cell);
            hasSeenPadding |= !stripped.equals(cell);
            cell = stripped;
        } else if (keyColumns.contains(cells.size())) {
            warnIfPadded(cell);
        }
        cells.add(cell);
        return end;
    }

    private int skipPadding(int start) throws IOException {
        int end = start;
        while (text.peek(end) != separator && (text.peek(end) == ' ' || text.peek(end) == '\t')) {
            end++;
        }
        hasSeenPadding |= end > start;
        return end;
    }

    /** Also strips no-break spaces, which come with text that is copied from a web page. */
    private static String strip(String cell) {
        String spaced = cell.replace('\u00A0', ' ');
        int start = cell.length() - spaced.stripLeading().length();
        return cell.substring(start, start + spaced.strip().length());
    }

    private void warnIfPadded(String key) {
        if (!hasWarnedOfPaddedKey && !key.isBlank() && !strip(key).equals(key)) {
            hasWarnedOfPaddedKey = true;
            notes.accept(
                    "coterie: warning: line "
                            + line
                            + " has the key '"
                            + key
                            + "', whose spaces are kept; to strip all cells, add a space to the header row");
        }
    }

    /**
     * A quoted cell may contain delimiters, line breaks, and quotes that are escaped by doubling.
     */
    private int readQuotedCell(int start, List<String> cells) throws IOException {
        openQuoteOffset = start;
        StringBuilder cell = new StringBuilder();
        int from = start + 1;
        int end = closingQuote(from);
        while (text.peek(end + 1) == '"') {
            cell.append(text.text(from, end + 1));
            from = end + 2;
            end = closingQuote(from);
        }
        cells.add(cell.append(text.text(from, end)).toString());
        openQuoteOffset = NONE;
        int next = skipPadding(end + 1);
        if (!isLineEnd(text.peek(next)) && text.peek(next) != separator) {
            throw badLine(
                    "continues after a closing quote ("
                            + text.position(next)
                            + ")"
                            + (isFromCqlsh ? "; " + CqlshText.ADVICE : ""));
        }
        return next;
    }

    private int closingQuote(int from) throws IOException {
        int end = from;
        for (int next = peekInQuotes(end); next != '"'; next = peekInQuotes(end)) {
            if (next < 0) {
                throw new ProblemException(
                        "bad-line: the quote in "
                                + text.position(openQuoteOffset)
                                + " is never closed");
            }
            end++;
        }
        return end;
    }

    /** Like {@code peek}, but names the open quote if the record becomes too long. */
    private int peekInQuotes(int offset) throws IOException {
        try {
            return text.peek(offset);
        } catch (ProblemException e) {
            String quote =
                    "; the quote in " + text.position(openQuoteOffset) + " is still open there";
            throw e.withSuffix(quote);
        }
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        List<String> cells = readRow();
        while (cells != null && cells.stream().allMatch(String::isBlank)) {
            cells = readRow();
        }
        return cells == null ? null : new InputRecord(line, toJsonObject(cells));
    }

    private byte[] toJsonObject(List<String> cells) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = ExportLine.generator(bytes)) {
            json.writeStartObject();
            for (int i = 0; i < cells.size(); i++) {
                writeCell(i, cells.get(i), json);
            }
            json.writeEndObject();
        }
        return bytes.toByteArray();
    }

    /**
     * The first unnamed column becomes the field "". Further ones, which spreadsheets often add,
     * must be blank.
     */
    private void writeCell(int index, String cell, JsonGenerator json) {
        String column = index < columns.size() ? columns.get(index) : "";
        boolean isNamed = !column.isEmpty() || columns.indexOf("") == index;
        if (!isNamed && !cell.isBlank()) {
            throw badLine("has '" + cell + "' in column " + (index + 1) + ", which has no name");
        }
        if (!column.isEmpty() || !cell.isBlank()) {
            json.writeStringProperty(column, isFromCqlsh ? unescape(cell) : cell);
        }
    }

    private String unescape(String cell) {
        try {
            return CqlshText.unescape(cell);
        } catch (IllegalArgumentException e) {
            throw new ProblemException(
                    "bad-line: line %s has the unknown escape '%s'; %s"
                            .formatted(line, e.getMessage(), CqlshText.ADVICE),
                    e);
        }
    }

    private ProblemException badLine(String reason) {
        return new ProblemException("bad-line: line " + line + " " + reason);
    }

    /**
     * Skips the invalid row or, if a quote is still open, everything up to the end of that quote's
     * line.
     */
    @Override
    public long skipInvalidRecord() throws IOException {
        long lastLine = openQuoteOffset == NONE ? line : text.position(openQuoteOffset).line();
        while (text.position().line() <= lastLine && text.peek(0) >= 0) {
            text.skipLine();
        }
        return Math.max(lastLine, text.position().line() - 1);
    }
}
