package coterie.cli.transfer.lines;

import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.records.ExportLine;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * One parsed record of an import file, which can store itself in a bucket.
 *
 * @param lineNumber its line number, from 1, for messages
 * @param siblings the values that the key should have
 * @param isStrong whether it was exported from a strong key, and therefore becomes one again
 * @param isExported whether a cluster has stored it before
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ImportedLine(
        long lineNumber,
        byte[] key,
        List<ExportLine.ImportValue> siblings,
        boolean isStrong,
        boolean isExported) {

    /** Ends the import of a line whose key keeps another value. */
    static final class ValueKeptException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /**
     * Parses a line of an export.
     *
     * @throws ProblemException with the line number, if the line is invalid
     */
    public static ImportedLine read(byte[] bytes, long lineNumber) {
        return new LineParser(bytes, lineNumber).parseDocument();
    }

    /**
     * Runs the checks of {@link #store} that need no cluster.
     *
     * @throws ProblemException if the line cannot be stored in this key space
     */
    public void requireValidIn(KeySpacePath space) {
        if (space == KeySpacePath.STRONG && siblings.size() != 1) {
            throw new ProblemException(
                    "bad-line: there are " + siblings.size() + " values, but a strong key has one");
        }
    }

    int keyHash() {
        return Arrays.hashCode(key);
    }

    /** The total size of the line's values. */
    long sizeBytes() {
        long size = 0;
        for (ExportLine.ImportValue value : siblings) {
            byte[] bytes = value.bytes();
            size += bytes == null ? 0 : bytes.length;
        }
        return size;
    }

    /**
     * Stores the line's values unless the key already has them. Returns whether anything was
     * written.
     *
     * @param writeContexts the contexts of earlier writes, by path
     */
    boolean store(ImportTarget target, Map<String, String> writeContexts) {
        target.client().requireProxyPreservesKeyPath(target.bucket(), key);
        return (isStrong || target.space() == KeySpacePath.STRONG)
                ? new StrongImport(this, target).store()
                : new OrdinaryImport(this, target, writeContexts).store();
    }

    /** The limits do apply to new data. */
    boolean exceedsLimit(ProblemException problem) {
        return isExported()
                && (problem.hasCode("too-many-siblings") || problem.hasCode("value-too-large"));
    }

    /** Whether all of the line's values have expired by this machine's clock. */
    public boolean hasExpired() {
        return siblings.stream().anyMatch(ExportLine.ImportValue::hasExpired)
                && siblings.stream().allMatch(value -> value.bytes() == null || value.hasExpired());
    }
}
