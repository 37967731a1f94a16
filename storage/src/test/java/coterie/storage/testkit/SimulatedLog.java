package coterie.storage.testkit;

import coterie.storage.log.MarkStore;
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

    /** Receives each entry that has reached the disk, even if its write reported a failure. */
    interface EntryListener {
        void onEntry(WrittenEntry entry) throws IOException;
    }

    private final SimulatedSpace space;
    private final SimulatedDevice device;
    private final EntryListener listener;
    private final SortedMap<Integer, SimulatedSegment> segments = new TreeMap<>();
    private int failingWrites;
    private boolean failedWritesReachDisk;
    private boolean failsSyncs;
    private Runnable onFailure = () -> {};
    private @Nullable RandomGenerator crashRandom;
    private boolean hasCrashed;
    private byte[] mark = {};

    /** A power loss may undo the mark's last write. */
    private byte[] durableMark = {};

    SimulatedLog(SimulatedSpace space, SimulatedDevice device, EntryListener listener) {
        this.space = space;
        this.device = device;
        this.listener = listener;
    }

    void copyMarkTo(SimulatedLog other) {
        other.mark = mark;
        other.durableMark = durableMark;
    }

    void copySegmentsTo(SimulatedLog other) {
        other.segments.clear();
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

    @Override
    public MarkStore openMark() {
        return new MarkStore() {
            @Override
            public byte[] read() {
                return mark;
            }

            @Override
            public void write(byte[] bytes) {
                durableMark = mark;
                mark = bytes;
            }

            @Override
            public void sync() {
                durableMark = mark;
            }

            @Override
            public void close() {}
        };
    }

    void onDeleted(int segment) {
        segments.remove(segment);
    }

    /** Makes the given number of upcoming writes fail. */
    void failWrites(int writes, boolean reachDisk, Runnable failureListener) {
        failingWrites = writes;
        failedWritesReachDisk = reachDisk;
        onFailure = failureListener;
    }

    /** Makes all later calls of {@link Segment#sync} fail. Writes are not affected. */
    public void failSyncs() {
        failsSyncs = true;
    }

    void onSync() throws IOException {
        if (failsSyncs) {
            throw new IOException("the log cannot be synced");
        }
    }

    /** Returns how many sectors of a write reach the disk. */
    int sectorsWritten(int sectors) {
        RandomGenerator random = crashRandom;
        if (random != null) {
            boolean isTornWrite = !hasCrashed;
            hasCrashed = true;
            return isTornWrite ? random.nextInt(sectors + 1) : 0;
        }
        return device.hasFailed() || (failingWrites > 0 && !failedWritesReachDisk) ? 0 : sectors;
    }

    /**
     * Completes a write, and throws if a fault is injected.
     *
     * @param entry null if the entry did not fully reach the disk
     */
    void onWritten(@Nullable WrittenEntry entry) throws IOException {
        if (entry != null) {
            listener.onEntry(entry);
        }
        if (crashRandom != null) {
            throw new IOException("simulated crash during a write");
        }
        if (device.hasFailed()) {
            throw new IOException("simulated disk failure");
        }
        if (failingWrites > 0) {
            failingWrites--;
            onFailure.run();
            throw failedWritesReachDisk
                    ? new IOException("simulated transient I/O error")
                    : new FullException();
        }
    }

    boolean isCrashing() {
        return crashRandom != null;
    }

    /**
     * Simulates a crash during the task: its first write may partly reach the disk, and later
     * writes are lost.
     */
    void crashDuring(RandomGenerator random, Runnable task) {
        crashRandom = random;
        hasCrashed = false;
        task.run();
        mark = durableMark;
        crashRandom = null;
    }
}
