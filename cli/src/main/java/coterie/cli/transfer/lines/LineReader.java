package coterie.cli.transfer.lines;

import coterie.cli.api.ProblemException;
import coterie.cli.records.LookaheadReader;
import coterie.cli.records.RecordReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the valid records of an import file. Each pass over a file gets the same ones. */
public final class LineReader {

    private final RecordReader records;
    private final List<String> keyFields;
    private final @Nullable Consumer<String> onInvalid;
    private final Consumer<String> notes;
    private boolean hasWarnedOfEscape;

    /**
     * @param keyFields the fields that form the key, or none for the output of {@code export}
     * @param onInvalid gets the reason for each invalid record; if null, they are thrown
     * @param notes gets the messages for the user
     */
    public LineReader(
            InputStream in,
            List<String> keyFields,
            @Nullable Consumer<String> onInvalid,
            Consumer<String> notes)
            throws IOException {
        this.records = RecordReader.of(new LookaheadReader(in), keyFields, notes);
        this.keyFields = keyFields.stream().map(records::fieldName).toList();
        this.onInvalid = onInvalid;
        this.notes = notes;
    }

    /** Returns null at the end. */
    public @Nullable ImportedLine next() throws IOException {
        while (true) {
            RecordReader.InputRecord record = null;
            try {
                record = records.next();
                return record == null ? null : parse(record);
            } catch (ProblemException e) {
                if (onInvalid == null) {
                    throw e;
                }
                String skipped =
                        record == null
                                ? "; skipped to the end of line " + records.skipInvalidRecord()
                                : "";
                onInvalid.accept(e.getMessage() + skipped);
            }
        }
    }

    private ImportedLine parse(RecordReader.InputRecord record) {
        LineParser parser = new LineParser(record.json(), record.line());
        return keyFields.isEmpty()
                ? parser.parseDocument()
                : parser.parsePlainObject(keyFields, key -> warnOfEscape(record.line(), key));
    }

    private void warnOfEscape(long line, String key) {
        if (!hasWarnedOfEscape) {
            hasWarnedOfEscape = true;
            notes.accept(
                    "coterie: warning: line %s has the key '%s': in all key fields but the last, %s"
                            .formatted(line, key, "/ becomes %2F, and % becomes %25"));
        }
    }
}
