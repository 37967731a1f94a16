package coterie.cli.transfer.lines;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.records.ExportLine;
import coterie.http.protocol.PercentEncoding;
import coterie.ring.Key;
import coterie.ring.KeyHash;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the records of a file that repeat a key, in bounded memory.
 *
 * <p>A first pass {@linkplain #add adds} each record's key and a digest of its value. Sorting them
 * by key reveals the records to leave out. These are sorted by their position, so that the second
 * pass can {@linkplain #admits ask} for each record in turn.
 */
public final class RepeatedKeys implements Closeable {

    /** An entry is the key's length, space and bytes, followed by an {@link Occurrence}. */
    private static final int KEY_OFFSET = Short.BYTES + 1;

    private static final int OCCURRENCE_BYTES = 3 * Long.BYTES;

    /**
     * @param index the record's position among the valid ones, since several may share a line
     */
    private record Occurrence(long index, long line, long valueDigest) {

        static Occurrence of(byte[] entry) {
            ByteBuffer bytes = ByteBuffer.wrap(entry).position(entry.length - OCCURRENCE_BYTES);
            return new Occurrence(bytes.getLong(), bytes.getLong(), bytes.getLong());
        }
    }

    /**
     * The records whose value differs from the first one of their key.
     *
     * @param first describes the earliest of them
     */
    public record Conflicts(long count, String first) {}

    private final KeySpacePath space;
    private final boolean lastWins;
    private final ExternalSort byKey;

    /** The index of each record to leave out, and the line of the one that it yields to. */
    private final ExternalSort leftOut;

    private ExternalSort.Cursor remainingLeftOut = () -> null;
    private byte @Nullable [] nextLeftOut;
    private long index;

    public RepeatedKeys(Path work, KeySpacePath space, boolean lastWins) {
        this.space = space;
        this.lastWins = lastWins;
        this.byKey = new ExternalSort(work);
        this.leftOut = new ExternalSort(work);
    }

    void add(ImportedLine line) throws IOException {
        index++;
        byte[] key = line.key();
        if (key.length <= Key.MAX_KEY_BYTES) { // The cluster rejects the others.
            boolean isStrong = line.isStrong() || space == KeySpacePath.STRONG;
            byKey.add(
                    ByteBuffer.allocate(KEY_OFFSET + key.length + OCCURRENCE_BYTES)
                            .putShort((short) key.length)
                            .put((byte) (isStrong ? 1 : 0))
                            .put(key)
                            .putLong(index)
                            .putLong(line.lineNumber())
                            .putLong(digest(line))
                            .array());
        }
    }

    /** A sum, because the order of siblings has no meaning. */
    private static long digest(ImportedLine line) {
        long sum = 0;
        for (ExportLine.ImportValue value : line.siblings()) {
            byte[] bytes = value.bytes();
            String type = bytes == null ? "" : value.contentType() + "\n" + value.expiry();
            sum += KeyHash.of(type.getBytes(UTF_8), Objects.requireNonNullElse(bytes, new byte[0]));
        }
        return sum;
    }

    /** Ends the first pass. If the last record wins, there are no conflicts. */
    Conflicts finish() throws IOException {
        long conflicts = 0;
        long earliestIndex = Long.MAX_VALUE;
        String earliest = "";
        ExternalSort.Cursor entries = byKey.sorted();
        byte[] kept = null;
        for (byte[] entry = entries.next(); entry != null; entry = entries.next()) {
            if (kept == null || !haveSameKey(kept, entry)) {
                kept = entry;
                continue;
            }
            Occurrence earlier = Occurrence.of(kept);
            Occurrence later = Occurrence.of(entry);
            if (lastWins) {
                leaveOut(earlier, later);
                kept = entry;
            } else if (later.valueDigest() != earlier.valueDigest()) {
                leaveOut(later, earlier);
                conflicts++;
                if (later.index() < earliestIndex) {
                    earliestIndex = later.index();
                    byte[] key = Arrays.copyOfRange(entry, KEY_OFFSET, keyEnd(entry));
                    earliest = describe(key, earlier.line(), later.line());
                }
            }
        }
        byKey.close();
        remainingLeftOut = leftOut.sorted();
        nextLeftOut = remainingLeftOut.next();
        index = 0;
        return new Conflicts(conflicts, earliest);
    }

    private static int keyEnd(byte[] entry) {
        return entry.length - OCCURRENCE_BYTES;
    }

    private static boolean haveSameKey(byte[] left, byte[] right) {
        return Arrays.equals(left, 0, keyEnd(left), right, 0, keyEnd(right));
    }

    private void leaveOut(Occurrence loser, Occurrence winner) throws IOException {
        leftOut.add(
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(loser.index())
                        .putLong(winner.line())
                        .array());
    }

    private static String describe(byte[] key, long firstLine, long laterLine) {
        String subject =
                firstLine == laterLine
                        ? "two records in line " + firstLine
                        : "lines " + firstLine + " and " + laterLine;
        return "duplicate-key: %s have the key '%s' with different values"
                .formatted(subject, PercentEncoding.encode(key));
    }

    /**
     * Returns false if a later record supersedes this one. Call it for the records of the first
     * pass, in the same order.
     *
     * @throws ProblemException if the record conflicts with an earlier one
     */
    boolean admits(ImportedLine line) throws IOException {
        index++;
        if (nextLeftOut == null || ByteBuffer.wrap(nextLeftOut).getLong() != index) {
            return true;
        }
        long otherLine = ByteBuffer.wrap(nextLeftOut).getLong(Long.BYTES);
        nextLeftOut = remainingLeftOut.next();
        if (lastWins) {
            return false;
        }
        throw new ProblemException(describe(line.key(), otherLine, line.lineNumber()));
    }

    @Override
    public void close() throws IOException {
        try (leftOut) {
            byKey.close();
        }
    }
}
