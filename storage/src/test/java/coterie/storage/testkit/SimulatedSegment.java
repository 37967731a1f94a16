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
    public long sizeBytes() {
        return bytes;
    }

    @Override
    public void write(byte[] entry, int length, long position) throws IOException {
        int sectors = log.sectorsWritten(length / SECTOR_BYTES);
        for (int from = 0; from < sectors * SECTOR_BYTES; from += PAGE_BYTES) {
            int page = (int) ((position + from) / PAGE_BYTES);
            byte[] updatedPage = pages.getOrDefault(page, new byte[PAGE_BYTES]).clone();
            int chunkBytes = Math.min(PAGE_BYTES, sectors * SECTOR_BYTES - from);
            System.arraycopy(entry, from, updatedPage, 0, chunkBytes);
            pages.put(page, updatedPage);
        }
        byte[] storedBytes = new byte[length];
        read(position, length).get(storedBytes);
        log.onWritten(WrittenEntry.ifComplete(entry, storedBytes));
    }

    /**
     * Has nothing to write, because all data that survives a simulated crash is already durable.
     */
    @Override
    public void sync() throws IOException {
        log.onSync();
    }

    @Override
    public ByteBuffer read(long position, int length) {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        int firstPage = (int) (position / PAGE_BYTES);
        int offset = (int) (position % PAGE_BYTES);
        for (int page = firstPage; page * (long) PAGE_BYTES < position + length; page++) {
            byte[] content = pages.get(page);
            int from = page == firstPage ? offset : 0;
            int chunkBytes = Math.min(PAGE_BYTES - from, buffer.remaining());
            buffer.put(content == null ? new byte[PAGE_BYTES] : content, from, chunkBytes);
        }
        return buffer.flip();
    }

    @Override
    public void delete() {
        log.onDeleted(index);
    }

    @Override
    public void close() {}
}
