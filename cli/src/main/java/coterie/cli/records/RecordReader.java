package coterie.cli.records;

import java.io.IOException;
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

    /**
     * Chooses the CSV reader if there is a key field and the text does not look like JSON, and
     * otherwise the JSON reader.
     *
     * @param keyField the field that holds the key, or null for the output of {@code export}
     */
    static RecordReader of(LookaheadReader text, @Nullable String keyField) throws IOException {
        return keyField == null || JsonRecordReader.looksLikeJson(text)
                ? new JsonRecordReader(text)
                : new CsvRecordReader(text, keyField);
    }
}
