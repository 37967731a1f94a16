package coterie.storage.lmdb;

import coterie.storage.lmdb.page.MappedMemory;
import coterie.storage.lmdb.page.PageCache;
import coterie.storage.lmdb.page.PinnedCommit;
import coterie.storage.lmdb.page.ResidentPages;
import java.util.HashMap;
import java.util.Map;

/**
 * An empty page cache in front of a disk that serves any number of reads at once. Time advances
 * only when a thread waits, and then all requested pages arrive.
 */
final class ColdDisk extends PageCache {
    private final Map<Long, Integer> requestedAt = new HashMap<>();
    private int waits;
    private int inFlight;
    private int maxInFlight;

    ColdDisk() {
        super(new ResidentPages(1, false));
    }

    @Override
    public synchronized boolean contains(long address, int bytes) {
        for (long page = address; page < address + bytes; page += MappedMemory.PAGE_BYTES) {
            if (requestedAt.getOrDefault(page, waits) == waits) {
                return false;
            }
        }
        return true;
    }

    @Override
    public synchronized void request(long address, int bytes) {
        for (long page = address; page < address + bytes; page += MappedMemory.PAGE_BYTES) {
            if (requestedAt.putIfAbsent(page, waits) == null) {
                maxInFlight = Math.max(maxInFlight, ++inFlight);
            }
        }
    }

    @Override
    public synchronized void load(PinnedCommit commit, long address, int bytes) {
        if (!contains(address, bytes)) {
            request(address, bytes);
            waits++;
            inFlight = 0;
        }
    }

    synchronized int waits() {
        return waits;
    }

    synchronized int pagesRead() {
        return requestedAt.size();
    }

    synchronized int maxInFlight() {
        return maxInFlight;
    }
}
