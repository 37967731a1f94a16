package coterie.cli.records;

import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the records of an import file in sequence, regardless of the file's format. */
public interface RecordReader {

    /**
     * One record.
     *
     * @param line the line on which it starts
     * @param json the record as a JSON object, in UTF-8
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record InputRecord(long line, byte[] json) {}

    /**
     * Returns the next record, or null at the end.
     *
     * @throws coterie.cli.api.ProblemException if this record cannot be parsed
     * @throws IOException if the rest of the file cannot be read
     */
    @Nullable InputRecord next() throws IOException;

    /**
     * After a parse error, skips to the probable start of the next record. Returns the last skipped
     * line's number.
     */
    long skipInvalidRecord() throws IOException;

    /** Returns the name that a field of an option has in the records. */
    default String fieldName(String field) {
        return field;
    }

    /**
     * Chooses the CSV reader if there is a key field and the text does not look like JSON, and
     * otherwise the JSON reader.
     *
     * @param notes gets the messages for the user
     */
    static RecordReader of(LookaheadReader text, RecordFormat format, Consumer<String> notes)
            throws IOException {
        return format.keyFields().isEmpty()
                        || (!format.isFromCqlsh() && JsonRecordReader.looksLikeJson(text))
                ? new JsonRecordReader(text)
                : new CsvRecordReader(text, format, notes);
    }

    /** Reads JSON objects, such as the output of {@code export}. */
    static RecordReader ofJson(LookaheadReader text) {
        return new JsonRecordReader(text);
    }
}
