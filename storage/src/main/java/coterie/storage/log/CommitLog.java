package coterie.storage.log;

import coterie.storage.binary.Output;
import coterie.storage.log.LogTail.Location;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A write-ahead log of entries with ascending numbers, each durable once it is appended. It
 * consists of preallocated segments, which are recycled once their entries are no longer needed.
 *
 * <p>The caller encodes an entry into the buffer from {@link #beginEntry}, then reserves space for
 * it, and then appends it. Old data in a recycled segment is never mistaken for an entry, because
 * it has an older entry number or belongs to an earlier run of the process. Not thread-safe.
 */
public final class CommitLog implements AutoCloseable {

    /**
     * The default limit on the total size of spare segments, which are empty or hold only released
     * entries.
     */
    public static final long DEFAULT_SPARE_BYTES = 64L << 20;

    /**
     * The size of the spare segments that an idle shard keeps. If the disk fills up, the log cannot
     * create segments, and deletes still have to be logged.
     */
    public static final long IDLE_SPARE_BYTES = 16L << 20;

    /** The default size above which the entry buffer is discarded instead of reused. */
    private static final long DEFAULT_MAX_BUFFER_BYTES = 1 << 20;

    private final SegmentStore segmentStore;
    private final List<Segment> segments;
    private final MarkStore markStore;
    private final @Nullable LogMark markAtStart;
    private long markedSynced;
    private long markedReleased;
    private volatile boolean hasSingleCopyRecords;
    private volatile boolean hasHadSingleCopyRecords;

    /** Maps a segment's index to the number of its last entry. */
    private final Map<Integer, Long> lastEntryBySegment = new TreeMap<>();

    private Output entryBuffer = new Output(1 << 16);
    private @Nullable Segment currentSegment;
    private long writeOffset;
    private long runId;
    private int attempts;

    /** Entries up to this number are no longer needed. Negative until the number is known. */
    private long releasedUpTo = -1;

    private long maxSpareBytes = DEFAULT_SPARE_BYTES;
    private long maxBufferBytes = DEFAULT_MAX_BUFFER_BYTES;

    private CommitLog(SegmentStore segmentStore) throws IOException {
        this.segmentStore = segmentStore;
        this.markStore = segmentStore.openMark();
        this.markAtStart = LogMark.decode(markStore.read());
        this.hasSingleCopyRecords = markAtStart != null && markAtStart.hasSingleCopyRecords();
        this.segments = new ArrayList<>(segmentStore.open());
    }

    /** Opens the log in a segment store, which may be empty. */
    public static CommitLog open(SegmentStore segmentStore) throws IOException {
        return new CommitLog(segmentStore);
    }

    /**
     * Returns the entries that a run wrote after the given entry number.
     *
     * @throws IOException if the log cannot be read
     */
    public LogTail tail(long tailRunId, long afterNumber) throws IOException {
        return retainOnly(LogTail.of(scanEntries(), tailRunId, afterNumber));
    }

    /** Returns the only run whose entries follow this number without a gap, or 0. */
    public long runThatContinues(long number) throws IOException {
        List<Location> entries = scanEntries();
        long[] runs =
                entries.stream()
                        .map(Location::header)
                        .filter(header -> header.number() == number + 1)
                        .mapToLong(EntryHeader::runId)
                        .distinct()
                        .toArray();
        return runs.length == 1 && !LogTail.of(entries, runs[0], number).hasGap() ? runs[0] : 0;
    }

    /** The mark that the last run left, or null if it is missing or corrupt. */
    public @Nullable LogMark markAtStart() {
        return markAtStart;
    }

    /** Whether the shard has run before. */
    public boolean wasUsed() {
        return markAtStart != null || !segments.isEmpty();
    }

    /** Whether the shard may hold a record with N = 1; see {@link LogMark}. Thread-safe. */
    public boolean hasSingleCopyRecords() {
        return hasSingleCopyRecords;
    }

    /**
     * Sets whether the shard may hold a record with N = 1. The next append or release stores that
     * in the mark.
     */
    public void setHasSingleCopyRecords(boolean hasAny) {
        hasSingleCopyRecords = hasAny;
        if (hasAny) {
            hasHadSingleCopyRecords = true;
        }
    }

    /** Whether the shard may have held a record with N = 1 at any time in this run. */
    public boolean hasHadSingleCopyRecords() {
        return hasHadSingleCopyRecords;
    }

    /**
     * Writes and syncs a mark that says that the tables hold all entries up to this number. The
     * shard calls this at start-up and at a clean shutdown.
     */
    public void resetMark(long number, boolean hasAnySingleCopyRecord) {
        markedSynced = number;
        markedReleased = number;
        setHasSingleCopyRecords(hasAnySingleCopyRecord);
        writeMark(true);
    }

    private void writeMark(boolean mustSync) {
        try {
            markStore.write(
                    new LogMark(markedSynced, markedReleased, hasSingleCopyRecords).encode());
            if (mustSync) {
                markStore.sync();
            }
        } catch (IOException _) {
            // Ignore the failure, because a full disk must not prevent a start or a delete. The
            // previous mark only understates the shard's progress, and the next append writes the
            // mark again.
        }
    }

    /**
     * Marks only the segments that hold the tail's entries as in use. The replay needs no others,
     * so it may delete them if it finds the disk full.
     */
    private LogTail retainOnly(LogTail tail) {
        tail.locations()
                .forEach(location ->
                        lastEntryBySegment.put(
                                location.segment().index(), location.header().number()));
        releasedUpTo = 0;
        return tail;
    }

    private List<Location> scanEntries() throws IOException {
        List<Location> locations = new ArrayList<>();
        for (Segment segment : segments) {
            ByteBuffer bytes = segment.read(0, Math.toIntExact(segment.sizeBytes()));
            for (long offset = 0; offset < segment.sizeBytes(); ) {
                EntryHeader header = EntryHeader.read(bytes, (int) offset);
                if (header == null) {
                    offset += Segment.PAGE_BYTES;
                } else {
                    locations.add(new Location(segment, (int) offset, header));
                    offset += roundUpToPage(EntryHeader.BYTES + (long) header.length());
                }
            }
        }
        return locations;
    }

    private static long roundUpToPage(long bytes) {
        return (bytes + Segment.PAGE_BYTES - 1) / Segment.PAGE_BYTES * Segment.PAGE_BYTES;
    }

    /**
     * Starts a new run, and releases all existing entries.
     *
     * @param newRunId an unpredictable random number
     * @throws IOException if a partially created segment cannot be deleted
     */
    public void beginRun(long newRunId) throws IOException {
        for (Segment segment : List.copyOf(segments)) {
            if (segment.sizeBytes() < segmentStore.segmentBytes()) {
                drop(segment);
            }
        }
        runId = newRunId;
        attempts = 0;
        currentSegment = null;
        lastEntryBySegment.clear();
        releasedUpTo = 0;
    }

    /** Clears and returns the buffer for the next entry's bytes. */
    public Output beginEntry() {
        if (entryBuffer.array().length > maxBufferBytes) {
            entryBuffer = new Output(1 << 16);
        }
        entryBuffer.clear();
        entryBuffer.zeros(EntryHeader.BYTES);
        return entryBuffer;
    }

    /**
     * Selects the segment and offset for the buffered entry.
     *
     * @throws IOException if no segment is free and there is no disk space for a new one
     */
    public void reserveSpace() throws IOException {
        long bytes = roundUpToPage(entryBuffer.size());
        if (!fitsIntoCurrentSegment(bytes)) {
            currentSegment = acquireSegment(bytes);
            writeOffset = 0;
        }
    }

    /** Returns the disk space that {@link #reserveSpace} would take for the buffered entry. */
    public long growthBytes() {
        long bytes = roundUpToPage(entryBuffer.size());
        return fitsIntoCurrentSegment(bytes) || findFreeSegment(bytes) != null
                ? 0
                : newSegmentBytes(bytes);
    }

    private boolean fitsIntoCurrentSegment(long bytes) {
        return currentSegment != null && currentSegment.sizeBytes() - writeOffset >= bytes;
    }

    private @Nullable Segment findFreeSegment(long bytes) {
        return segments.stream()
                .filter(segment -> segment.sizeBytes() >= bytes && isFree(segment))
                .min(Comparator.comparingLong(Segment::sizeBytes))
                .orElse(null);
    }

    private long newSegmentBytes(long bytes) {
        return Math.ceilDiv(bytes, segmentStore.segmentBytes()) * segmentStore.segmentBytes();
    }

    private Segment acquireSegment(long bytes) throws IOException {
        Segment freeSegment = findFreeSegment(bytes);
        if (freeSegment == null) {
            int index = segments.stream().mapToInt(Segment::index).max().orElse(-1) + 1;
            freeSegment = segmentStore.create(index, newSegmentBytes(bytes));
            segments.add(freeSegment);
        }
        return freeSegment;
    }

    private boolean isFree(Segment segment) {
        return lastEntryBySegment.getOrDefault(segment.index(), 0L) <= releasedUpTo;
    }

    /**
     * Writes the buffered entry to the reserved space, and syncs it. A failed append may be retried
     * under the same number, with the same or different bytes.
     *
     * @param number must exceed the numbers of all entries appended so far
     * @return the number of bytes that the entry occupies in the log
     */
    public long append(long number) throws IOException {
        Segment segment = currentSegment;
        if (segment == null) {
            throw new IllegalStateException("reserveSpace must be called before append");
        }
        int length = entryBuffer.size();
        long bytes = roundUpToPage(length);
        entryBuffer.zeros((int) (bytes - length));
        new EntryHeader(length - EntryHeader.BYTES, attempts++, runId, number).writeTo(entryBuffer);
        segment.write(entryBuffer.array(), (int) bytes, writeOffset);
        lastEntryBySegment.put(segment.index(), number);
        writeOffset += bytes;
        markedSynced = number;
        writeMark(false);
        return bytes;
    }

    /**
     * Sets the limit for spare segments, but not below the default. It should cover the bytes that
     * are released at a time, because a new segment costs two writes: zeros, then entries.
     */
    public void setMaxSpareBytes(long bytes) {
        maxSpareBytes = Math.max(DEFAULT_SPARE_BYTES, bytes);
    }

    /**
     * Sets the size up to which the entry buffer is reused, but not below the default. Consecutive
     * entries tend to have similar sizes.
     */
    public void setMaxBufferBytes(long bytes) {
        maxBufferBytes = Math.max(DEFAULT_MAX_BUFFER_BYTES, bytes);
    }

    /**
     * Marks the entries up to a number as no longer needed.
     *
     * @throws IOException if an excess segment cannot be deleted
     */
    public void releaseUpTo(long upTo) throws IOException {
        releasedUpTo = upTo;
        markedReleased = upTo;
        writeMark(false);
        dropSpareBeyond(maxSpareBytes);
    }

    /**
     * Frees space on a full disk by deleting spare segments beyond the default limit, and returns
     * whether there were any. The others are kept, because deletes need a log too.
     *
     * @throws IOException if a segment cannot be deleted
     */
    public boolean freeDiskSpace() throws IOException {
        int countBefore = segments.size();
        dropSpareBeyond(DEFAULT_SPARE_BYTES);
        return segments.size() < countBefore;
    }

    /** Whether {@link #trimSpareSegments} would free anything. */
    public boolean canTrimSpareSegments() {
        return segments.stream()
                        .filter(segment -> !segment.equals(currentSegment) && isFree(segment))
                        .mapToLong(Segment::sizeBytes)
                        .sum()
                > IDLE_SPARE_BYTES;
    }

    /** Deletes the spare segments that an idle shard does not need. */
    public void trimSpareSegments() throws IOException {
        dropSpareBeyond(IDLE_SPARE_BYTES);
    }

    private void dropSpareBeyond(long maxBytes) throws IOException {
        long spare = 0;
        for (Segment segment : List.copyOf(segments)) {
            if (!segment.equals(currentSegment) && isFree(segment)) {
                spare += segment.sizeBytes();
                if (spare > maxBytes) {
                    drop(segment);
                    spare -= segment.sizeBytes();
                }
            }
        }
    }

    private void drop(Segment segment) throws IOException {
        segments.remove(segment);
        lastEntryBySegment.remove(segment.index());
        segment.delete();
    }

    @Override
    public void close() throws IOException {
        for (Segment segment : segments) {
            segment.close();
        }
        markStore.close();
    }
}
