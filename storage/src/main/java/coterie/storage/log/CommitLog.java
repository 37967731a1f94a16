package coterie.storage.log;

import coterie.storage.binary.Output;
import coterie.storage.log.Tail.Place;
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
    public static final long USUAL_SPARE_BYTES = 64L << 20;

    /** What an idle shard keeps of them, because deletes on a full disk need a log too. */
    public static final long IDLE_SPARE_BYTES = 16L << 20;

    /** Beyond this, the memory of a draft is given back, unless more is to be kept. */
    private static final long USUAL_DRAFT_BYTES = 1 << 20;

    private final Segments place;
    private final List<Segment> segments;

    /** By the index of a segment, the number of the last entry in it. */
    private final Map<Integer, Long> last = new TreeMap<>();

    private Output draft = new Output(1 << 16);
    private @Nullable Segment current;
    private long at;
    private long run;
    private int attempts;

    /** Nobody needs the entries up to this number; below 0 until that is known. */
    private long needless = -1;

    private long spareBytes = USUAL_SPARE_BYTES;
    private long draftBytes = USUAL_DRAFT_BYTES;

    private CommitLog(Segments place, List<Segment> segments) {
        this.place = place;
        this.segments = segments;
    }

    /** Opens the log whose segments stand there; there may be none yet. */
    public static CommitLog open(Segments place) throws IOException {
        return new CommitLog(place, new ArrayList<>(place.open()));
    }

    /**
     * What a run has left behind a number.
     *
     * @throws IOException if it cannot be read
     */
    public Tail tail(long ofRun, long after) throws IOException {
        return needed(Tail.of(places(), ofRun, after));
    }

    /** What the last run has left that wrote anything. */
    public Tail latest() throws IOException {
        return needed(Tail.latest(places()));
    }

    /** A start needs these entries alone, so a full disk may get the other segments back. */
    private Tail needed(Tail tail) {
        tail.places().forEach(one -> last.put(one.segment().index(), one.header().number()));
        needless = 0;
        return tail;
    }

    private List<Place> places() throws IOException {
        List<Place> places = new ArrayList<>();
        for (Segment segment : segments) {
            ByteBuffer bytes = segment.read(0, Math.toIntExact(segment.bytes()));
            for (long next = 0; next < segment.bytes(); ) {
                Header header = Header.read(bytes, (int) next);
                if (header == null) {
                    next += Segment.PAGE_BYTES;
                } else {
                    places.add(new Place(segment, (int) next, header));
                    next += whole(Header.BYTES + (long) header.length());
                }
            }
        }
        return places;
    }

    private static long whole(long bytes) {
        return (bytes + Segment.PAGE_BYTES - 1) / Segment.PAGE_BYTES * Segment.PAGE_BYTES;
    }

    /**
     * From now on entries are of a new run; nobody needs any that is there.
     *
     * @param random which nobody can predict
     * @throws IOException if a segment whose making was cut short cannot be deleted
     */
    public void begin(long random) throws IOException {
        for (Segment segment : List.copyOf(segments)) {
            if (segment.bytes() < place.segmentBytes()) {
                drop(segment);
            }
        }
        run = random;
        attempts = 0;
        current = null;
        last.clear();
        needless = 0;
    }

    /** Where the bytes of the next entry are to be written: whatever was drafted before is gone. */
    public Output draft() {
        if (draft.array().length > draftBytes) {
            draft = new Output(1 << 16);
        }
        draft.clear();
        draft.zeros(Header.BYTES);
        return draft;
    }

    /**
     * Finds a place for what is drafted.
     *
     * @throws IOException if there is no room for a new segment, and none that nobody needs
     */
    public void place() throws IOException {
        long bytes = whole(draft.size());
        if (current == null || current.bytes() - at < bytes) {
            current = next(bytes);
            at = 0;
        }
    }

    private Segment next(long bytes) throws IOException {
        Segment free =
                segments.stream()
                        .filter(segment -> segment.bytes() >= bytes && isFree(segment))
                        .min(Comparator.comparingLong(Segment::bytes))
                        .orElse(null);
        if (free == null) {
            int index = segments.stream().mapToInt(Segment::index).max().orElse(-1) + 1;
            long usual = place.segmentBytes();
            free = place.create(index, (bytes + usual - 1) / usual * usual);
            segments.add(free);
        }
        return free;
    }

    private boolean isFree(Segment segment) {
        return last.getOrDefault(segment.index(), 0L) <= needless;
    }

    /**
     * Writes what is drafted to the place that was found for it, and syncs it. Where that fails it
     * may be tried again, with these bytes or others, under the same number.
     *
     * @param number above those of all entries that were appended before
     * @return how many bytes of the log it takes
     */
    public long append(long number) throws IOException {
        Segment segment = current;
        if (segment == null) {
            throw new IllegalStateException("there is no place");
        }
        int length = draft.size();
        long bytes = whole(length);
        draft.zeros((int) (bytes - length));
        new Header(length - Header.BYTES, attempts++, run, number).complete(draft);
        segment.write(draft.array(), (int) bytes, at);
        last.put(segment.index(), number);
        at += bytes;
        return bytes;
    }

    /** So much is released at a time; it is kept, since each new segment is written twice. */
    public void keepSpare(long bytes) {
        spareBytes = Math.max(USUAL_SPARE_BYTES, bytes);
    }

    /** So much memory is kept from one draft for the next, which is likely to be as large. */
    public void keepDraft(long bytes) {
        draftBytes = Math.max(USUAL_DRAFT_BYTES, bytes);
    }

    /**
     * Nobody needs the entries up to a number any more.
     *
     * @throws IOException if a file that is too much cannot be deleted
     */
    public void release(long upTo) throws IOException {
        needless = upTo;
        dropSpareBeyond(spareBytes);
    }

    /**
     * Gives a disk that has run full what was kept beyond the usual, and returns whether there was
     * any. The usual stays, since deletes need a log, too.
     *
     * @throws IOException if a file cannot be deleted
     */
    public boolean shrink() throws IOException {
        int before = segments.size();
        dropSpareBeyond(USUAL_SPARE_BYTES);
        return segments.size() < before;
    }

    /** Whether {@link #trim} would free anything. */
    public boolean canTrim() {
        return segments.stream()
                        .filter(segment -> !segment.equals(current) && isFree(segment))
                        .mapToLong(Segment::bytes)
                        .sum()
                > IDLE_SPARE_BYTES;
    }

    /** Gives back the spare segments that an idle shard does not need. */
    public void trim() throws IOException {
        dropSpareBeyond(IDLE_SPARE_BYTES);
    }

    private void dropSpareBeyond(long maxBytes) throws IOException {
        long spare = 0;
        for (Segment segment : List.copyOf(segments)) {
            if (!segment.equals(current) && isFree(segment)) {
                spare += segment.bytes();
                if (spare > maxBytes) {
                    drop(segment);
                    spare -= segment.bytes();
                }
            }
        }
    }

    private void drop(Segment segment) throws IOException {
        segments.remove(segment);
        last.remove(segment.index());
        segment.delete();
    }

    @Override
    public void close() throws IOException {
        for (Segment segment : segments) {
            segment.close();
        }
    }
}
