package coterie.storage.lmdb.page;

import com.kenai.jffi.MemoryIO;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** LMDB's memory map, up to the last page in use. It is invalid once the map has moved. */
public final class MappedPages {

    /** The root of an empty tree. */
    static final long NO_PAGE = -1;

    /** The distance between windows, and so the limit of a {@link #slice}. */
    static final int WINDOW_BYTES = 1 << 30;

    private final long address;
    private final long count;
    private final int pageBytes;

    /**
     * Overlapping buffers, because one holds less than 2 GiB. A memory segment would check its
     * scope at each access, which is slow until the JIT's last tier.
     */
    private final List<ByteBuffer> windows = new ArrayList<>();

    MappedPages(long address, long count, int pageBytes) {
        this.address = address;
        this.count = count;
        this.pageBytes = pageBytes;
        for (long offset = 0; offset < endBytes(); offset += WINDOW_BYTES) {
            int bytes = (int) Math.min(Integer.MAX_VALUE, endBytes() - offset);
            windows.add(MemoryIO.getInstance().newDirectByteBuffer(address + offset, bytes));
        }
    }

    public int pageBytes() {
        return pageBytes;
    }

    public long endBytes() {
        return count * pageBytes;
    }

    public long addressOf(long page) {
        return address + page * pageBytes;
    }

    boolean contains(long firstPage, long bytes) {
        return firstPage >= 0 && firstPage < count && bytes <= (count - firstPage) * pageBytes;
    }

    ByteBuffer slice(long firstPage, int bytes) {
        long offset = firstPage * pageBytes;
        return windows.get((int) (offset / WINDOW_BYTES))
                .slice((int) (offset % WINDOW_BYTES), bytes)
                .order(ByteOrder.nativeOrder());
    }
}
