package coterie.cli.records;

import java.io.IOException;
import java.util.List;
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
     * @throws ProblemException if this record cannot be parsed
     * @throws IOException if the rest of the file cannot be read
     */
    @Nullable InputRecord next() throws IOException;

    /**
     * After a parse error, skips to the probable start of the next record. Returns the last skipped
     * line's number.
     */
    long skipInvalidRecord() throws IOException;

    /** Returns the name that a key field has in the records. */
    default String fieldName(String keyField) {
        return keyField;
    }

    /**
     * Chooses the CSV reader if there is a key field and the text does not look like JSON, and
     * otherwise the JSON reader.
     *
     * @param keyFields the fields that form the key, or none for the output of {@code export}
     * @param notes gets the messages for the user
     */
    static RecordReader of(LookaheadReader text, List<String> keyFields, Consumer<String> notes)
            throws IOException {
        return keyFields.isEmpty() || JsonRecordReader.looksLikeJson(text)
                ? new JsonRecordReader(text)
                : new CsvRecordReader(text, keyFields, notes);
    }

    /** Reads JSON objects, such as the output of {@code export}. */
    static RecordReader ofJson(LookaheadReader text) {
        return new JsonRecordReader(text);
    }
}
