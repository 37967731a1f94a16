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
 * <p>An entry is first drafted, then assigned a position, and then written. Old data in a recycled
 * segment is never mistaken for an entry, because it has an older entry number or belongs to an
 * earlier run. Not thread-safe.
 */
public final class CommitLog implements AutoCloseable {

    /** The most that segments without a needed entry take, unless more is to be kept. */
    public static final long DEFAULT_SPARE_BYTES = 64L << 20;

    /** What an idle shard keeps of them, because deletes on a full disk need a log too. */
    public static final long IDLE_SPARE_BYTES = 16L << 20;

    /** Beyond this, the memory of a draft is given back, unless more is to be kept. */
    private static final long DEFAULT_MAX_BUFFER_BYTES = 1 << 20;

    private final SegmentStore segmentStore;
    private final List<Segment> segments;

    /** By the index of a segment, the number of the last entry in it. */
    private final Map<Integer, Long> lastEntryBySegment = new TreeMap<>();

    private Output entryBuffer = new Output(1 << 16);
    private @Nullable Segment currentSegment;
    private long writeOffset;
    private long runId;
    private int attempts;

    /** Nobody needs the entries up to this number; below 0 until that is known. */
    private long releasedUpTo = -1;

    private long maxSpareBytes = DEFAULT_SPARE_BYTES;
    private long maxBufferBytes = DEFAULT_MAX_BUFFER_BYTES;

    private CommitLog(SegmentStore segmentStore, List<Segment> segments) {
        this.segmentStore = segmentStore;
        this.segments = segments;
    }

    /** Opens the log whose segments stand there; there may be none yet. */
    public static CommitLog open(SegmentStore segmentStore) throws IOException {
        return new CommitLog(segmentStore, new ArrayList<>(segmentStore.open()));
    }

    /**
     * What a run has left behind a number.
     *
     * @throws IOException if it cannot be read
     */
    public LogTail tail(long tailRunId, long afterNumber) throws IOException {
        return retainOnly(LogTail.of(scanEntries(), tailRunId, afterNumber));
    }

    /** What the last run has left that wrote anything. */
    public LogTail latestTail() throws IOException {
        return retainOnly(LogTail.latest(scanEntries()));
    }

    /** A start needs these entries alone, so a full disk may get the other segments back. */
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
     * From now on entries are of a new run; nobody needs any that is there.
     *
     * @param newRunId which nobody can predict
     * @throws IOException if a segment whose making was cut short cannot be deleted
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

    /** Where the bytes of the next entry are to be written: whatever was drafted before is gone. */
    public Output beginEntry() {
        if (entryBuffer.array().length > maxBufferBytes) {
            entryBuffer = new Output(1 << 16);
        }
        entryBuffer.clear();
        entryBuffer.zeros(EntryHeader.BYTES);
        return entryBuffer;
    }

    /**
     * Finds a place for what is drafted.
     *
     * @throws IOException if there is no room for a new segment, and none that nobody needs
     */
    public void reserveSpace() throws IOException {
        long bytes = roundUpToPage(entryBuffer.size());
        if (currentSegment == null || currentSegment.sizeBytes() - writeOffset < bytes) {
            currentSegment = acquireSegment(bytes);
            writeOffset = 0;
        }
    }

    private Segment acquireSegment(long bytes) throws IOException {
        Segment freeSegment =
                segments.stream()
                        .filter(segment -> segment.sizeBytes() >= bytes && isFree(segment))
                        .min(Comparator.comparingLong(Segment::sizeBytes))
                        .orElse(null);
        if (freeSegment == null) {
            int index = segments.stream().mapToInt(Segment::index).max().orElse(-1) + 1;
            long defaultBytes = segmentStore.segmentBytes();
            freeSegment =
                    segmentStore.create(
                            index, (bytes + defaultBytes - 1) / defaultBytes * defaultBytes);
            segments.add(freeSegment);
        }
        return freeSegment;
    }

    private boolean isFree(Segment segment) {
        return lastEntryBySegment.getOrDefault(segment.index(), 0L) <= releasedUpTo;
    }

    /**
     * Writes what is drafted to the place that was found for it, and syncs it. Where that fails it
     * may be tried again, with these bytes or others, under the same number.
     *
     * @param number above those of all entries that were appended before
     * @return how many bytes of the log it takes
     */
    public long append(long number) throws IOException {
        Segment segment = currentSegment;
        if (segment == null) {
            throw new IllegalStateException("there is no place");
        }
        int length = entryBuffer.size();
        long bytes = roundUpToPage(length);
        entryBuffer.zeros((int) (bytes - length));
        new EntryHeader(length - EntryHeader.BYTES, attempts++, runId, number).writeTo(entryBuffer);
        segment.write(entryBuffer.array(), (int) bytes, writeOffset);
        lastEntryBySegment.put(segment.index(), number);
        writeOffset += bytes;
        return bytes;
    }

    /** So much is released at a time; it is kept, since each new segment is written twice. */
    public void setMaxSpareBytes(long bytes) {
        maxSpareBytes = Math.max(DEFAULT_SPARE_BYTES, bytes);
    }

    /** So much memory is kept from one draft for the next, which is likely to be as large. */
    public void setMaxBufferBytes(long bytes) {
        maxBufferBytes = Math.max(DEFAULT_MAX_BUFFER_BYTES, bytes);
    }

    /**
     * Nobody needs the entries up to a number any more.
     *
     * @throws IOException if a file that is too much cannot be deleted
     */
    public void releaseUpTo(long upTo) throws IOException {
        releasedUpTo = upTo;
        dropSpareBeyond(maxSpareBytes);
    }

    /**
     * Gives a disk that has run full what was kept beyond the usual, and returns whether there was
     * any. The usual stays, since deletes need a log, too.
     *
     * @throws IOException if a file cannot be deleted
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

    /** Gives back the spare segments that an idle shard does not need. */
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
    }
}
