package coterie.storage.testkit;

import coterie.storage.log.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SortedMap;
import java.util.TreeMap;

/** An in-memory segment of the commit log. A crash can leave a partial write in it. */
final class SimulatedSegment implements Segment {

    private static final int SECTOR_BYTES = 512;

    private final SimulatedLog log;
    private final int index;
    private final long bytes;
    private final SortedMap<Integer, byte[]> pages = new TreeMap<>();

    SimulatedSegment(SimulatedLog log, int index, long bytes) {
        this.log = log;
        this.index = index;
        this.bytes = bytes;
    }

    SimulatedSegment copyTo(SimulatedLog other) {
        SimulatedSegment copy = new SimulatedSegment(other, index, bytes);
        copy.pages.putAll(pages);
        return copy;
    }

    @Override
    public int index() {
        return index;
    }

    @Override
    public long bytes() {
        return bytes;
    }

    @Override
    public void write(byte[] entry, int length, long at) throws IOException {
        int sectors = log.sectorsWritten(length / SECTOR_BYTES);
        for (int from = 0; from < sectors * SECTOR_BYTES; from += PAGE_BYTES) {
            int page = (int) ((at + from) / PAGE_BYTES);
            byte[] after = pages.getOrDefault(page, new byte[PAGE_BYTES]).clone();
            int part = Math.min(PAGE_BYTES, sectors * SECTOR_BYTES - from);
            System.arraycopy(entry, from, after, 0, part);
            pages.put(page, after);
        }
        byte[] there = new byte[length];
        read(at, length).get(there);
        log.written(WrittenEntry.found(entry, there));
    }

    /** What a crash has left here is on the disk. */
    @Override
    public void sync() throws IOException {
        log.synced();
    }

    @Override
    public ByteBuffer read(long at, int length) {
        ByteBuffer all = ByteBuffer.allocate(length);
        int first = (int) (at / PAGE_BYTES);
        int offset = (int) (at % PAGE_BYTES);
        for (int page = first; page * (long) PAGE_BYTES < at + length; page++) {
            byte[] content = pages.get(page);
            int from = page == first ? offset : 0;
            int part = Math.min(PAGE_BYTES - from, all.remaining());
            all.put(content == null ? new byte[PAGE_BYTES] : content, from, part);
        }
        return all.flip();
    }

    @Override
    public void delete() {
        log.deleted(index);
    }

    @Override
    public void close() {}
}
