package coterie.storage.testkit;

import coterie.storage.log.Segment;
import coterie.storage.log.SegmentStore;
import coterie.storage.testkit.SimulatedSpace.FullException;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** In-memory commit log segments, whose syncs can fail or be interrupted. */
public final class SimulatedLog implements SegmentStore {

    private static final long SEGMENT_BYTES = 16 * Segment.PAGE_BYTES;

    /** Receives each entry that has reached the disk, whatever outcome its writer was told. */
    interface EntryListener {
        void onEntry(WrittenEntry entry) throws IOException;
    }

    private final SimulatedSpace space;
    private final EntryListener listener;
    private final SortedMap<Integer, SimulatedSegment> segments = new TreeMap<>();
    private int failingWrites;
    private boolean failedWritesReachDisk;
    private boolean failsSyncs;
    private Runnable onFailure = () -> {};
    private @Nullable RandomGenerator crashRandom;
    private boolean hasCrashed;

    SimulatedLog(SimulatedSpace space, EntryListener listener) {
        this.space = space;
        this.listener = listener;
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
        if (space.isFull() || crashRandom != null) {
            throw new FullException();
        }
        SimulatedSegment segment = new SimulatedSegment(this, index, bytes);
        segments.put(index, segment);
        return segment;
    }

    void onDeleted(int segment) {
        segments.remove(segment);
    }

    /** Lets so many writes fail. */
    void failWrites(int writes, boolean reachDisk, Runnable failureListener) {
        failingWrites = writes;
        failedWritesReachDisk = reachDisk;
        onFailure = failureListener;
    }

    /** From now on no segment can be synced without a write. */
    public void failSyncs() {
        failsSyncs = true;
    }

    void onSync() throws IOException {
        if (failsSyncs) {
            throw new IOException("the log cannot be synced");
        }
    }

    /** How much of a write reaches the disk. */
    int sectorsWritten(int sectors) {
        RandomGenerator random = crashRandom;
        if (random != null) {
            boolean isTornWrite = !hasCrashed;
            hasCrashed = true;
            return isTornWrite ? random.nextInt(sectors + 1) : 0;
        }
        return failingWrites > 0 && !failedWritesReachDisk ? 0 : sectors;
    }

    /** A write ends: with an entry that is there, or null. */
    void onWritten(@Nullable WrittenEntry entry) throws IOException {
        if (entry != null) {
            listener.onEntry(entry);
        }
        if (crashRandom != null) {
            throw new IOException("the process is dead");
        }
        if (failingWrites > 0) {
            failingWrites--;
            onFailure.run();
            throw failedWritesReachDisk
                    ? new IOException("the disk is moody")
                    : new FullException();
        }
    }

    boolean isCrashing() {
        return crashRandom != null;
    }

    /**
     * The process dies while this runs: of the first write some part may still reach the disk, and
     * nothing after it does.
     */
    void crashDuring(RandomGenerator random, Runnable task) {
        crashRandom = random;
        hasCrashed = false;
        task.run();
        crashRandom = null;
    }
}
