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
    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    record InputRecord(long line, byte[] json) {}

    /**
     * The next record, or null behind the last one.
     *
     * @throws ProblemException where it cannot be made out
     * @throws IOException where nothing more can
     */
    @Nullable InputRecord next() throws IOException;

    /**
     * After a record that could not be made out, goes on to what looks like the next one. Returns
     * the last line that was passed over.
     */
    long skipInvalidRecord() throws IOException;

    /**
     * Those of a text: JSON where it begins as JSON does, or else a table.
     *
     * @param keyField the field that holds the key, or null where the records say it in another way
     */
    static RecordReader of(LookaheadReader text, @Nullable String keyField) throws IOException {
        return keyField == null || JsonRecordReader.looksLikeJson(text)
                ? new JsonRecordReader(text)
                : new CsvRecordReader(text, keyField);
    }
}
