package coterie.storage.lmdb.page;

/** The operating system's page cache, as one view uses it. Tests replace it with a slow disk. */
public class PageCache {

    private final ResidentPages residentPages;

    public PageCache(ResidentPages residentPages) {
        this.residentPages = residentPages;
    }

    public boolean contains(long address, int bytes) {
        residentPages.setTime(System.nanoTime());
        return residentPages.contains(address, bytes);
    }

    /** Begins to read a part of the map, and does not wait for it. */
    public void request(long address, int bytes) {
        MappedMemory.startLoading(address, bytes);
    }

    /** Waits until a part of the map is in memory. */
    public void load(PinnedCommit commit, long address, int bytes) {
        commit.load(address, bytes);
    }

    public void forget() {
        residentPages.forget();
    }
}
