package coterie.storage.testkit;

import coterie.storage.log.Segment;
import coterie.storage.log.Segments;
import coterie.storage.testkit.SimulatedSpace.FullException;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** In-memory commit log segments, whose syncs can fail or be interrupted. */
public final class SimulatedLog implements Segments {

    private static final long SEGMENT_BYTES = 16 * Segment.PAGE_BYTES;

    /** Receives each entry that has reached the disk, whatever outcome its writer was told. */
    interface Reader {
        void read(WrittenEntry entry) throws IOException;
    }

    private final SimulatedSpace space;
    private final Reader reader;
    private final SortedMap<Integer, SimulatedSegment> segments = new TreeMap<>();
    private int failingWrites;
    private boolean storesFailing;
    private boolean failsSyncs;
    private Runnable onFailure = () -> {};
    private @Nullable RandomGenerator dying;
    private boolean died;

    SimulatedLog(SimulatedSpace space, Reader reader) {
        this.space = space;
        this.reader = reader;
    }

    void copyTo(SimulatedLog other) {
        segments.forEach((index, segment) -> other.segments.put(index, segment.copyTo(other)));
    }

    @Override
    public long segmentBytes() {
        return SEGMENT_BYTES;
    }

    @Override
    public List<Segment> open() {
        return List.copyOf(segments.values());
    }

    @Override
    public Segment create(int index, long bytes) throws IOException {
        if (space.isFull() || dying != null) {
            throw new FullException();
        }
        SimulatedSegment segment = new SimulatedSegment(this, index, bytes);
        segments.put(index, segment);
        return segment;
    }

    void deleted(int segment) {
        segments.remove(segment);
    }

    /** Lets so many writes fail. */
    void fail(int writes, boolean stored, Runnable failed) {
        failingWrites = writes;
        storesFailing = stored;
        onFailure = failed;
    }

    /** From now on no segment can be synced without a write. */
    public void failSyncs() {
        failsSyncs = true;
    }

    void synced() throws IOException {
        if (failsSyncs) {
            throw new IOException("the log cannot be synced");
        }
    }

    /** How much of a write reaches the disk. */
    int sectorsWritten(int sectors) {
        RandomGenerator random = dying;
        if (random != null) {
            boolean isLast = !died;
            died = true;
            return isLast ? random.nextInt(sectors + 1) : 0;
        }
        return failingWrites > 0 && !storesFailing ? 0 : sectors;
    }

    /** A write ends: with an entry that is there, or null. */
    void written(@Nullable WrittenEntry entry) throws IOException {
        if (entry != null) {
            reader.read(entry);
        }
        if (dying != null) {
            throw new IOException("the process is dead");
        }
        if (failingWrites > 0) {
            failingWrites--;
            onFailure.run();
            throw storesFailing ? new IOException("the disk is moody") : new FullException();
        }
    }

    boolean isDying() {
        return dying != null;
    }

    /**
     * The process dies while this runs: of the first write some part may still reach the disk, and
     * nothing after it does.
     */
    void whileDying(RandomGenerator random, Runnable last) {
        dying = random;
        died = false;
        last.run();
        dying = null;
    }
}
