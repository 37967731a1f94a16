package coterie.storage.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The log entries that one run of the process wrote after a given entry number, as found at
 * start-up.
 *
 * <p>An entry is written only after its predecessor is synced. A crash may therefore tear the last
 * entry, which was then never acknowledged. A missing entry before an intact one means that the
 * disk has lost synced data.
 */
public final class LogTail {

    /** The location of an entry. */
    record Location(Segment segment, int offset, EntryHeader header) {}

    private final NavigableMap<Long, Location> locations;
    private final long firstNumber;

    private LogTail(NavigableMap<Long, Location> locations, long firstNumber) {
        this.locations = locations;
        this.firstNumber = firstNumber;
    }

    /**
     * Selects a run's entries after the given number. Of two entries with the same number, the
     * later attempt wins.
     */
    static LogTail of(Collection<Location> allLocations, long runId, long afterNumber) {
        NavigableMap<Long, Location> locations = new TreeMap<>();
        for (Location location : allLocations) {
            EntryHeader header = location.header();
            if (header.runId() == runId && header.number() > afterNumber) {
                locations.merge(
                        header.number(),
                        location,
                        (a, b) -> a.header().attempt() > b.header().attempt() ? a : b);
            }
        }
        return new LogTail(locations, afterNumber + 1);
    }

    /** The numbers of the intact entries, in ascending order. */
    public Collection<Long> entryNumbers() {
        return Collections.unmodifiableCollection(locations.keySet());
    }

    /** The entries' locations, ordered by entry number. */
    Collection<Location> locations() {
        return locations.values();
    }

    /** Whether an entry is missing before an intact entry. */
    public boolean hasGap() {
        return !locations.isEmpty() && locations.lastKey() - firstNumber + 1 != locations.size();
    }

    /**
     * Makes the last entry durable. A killed process may have left it only in the page cache. A
     * power loss could then remove the entry after part of it has been applied to the tables.
     */
    public void sync() throws IOException {
        if (!locations.isEmpty()) {
            locations.lastEntry().getValue().segment().sync();
        }
    }

    /** The bytes of an entry. */
    public ByteBuffer read(long number) throws IOException {
        Location location = locations.get(number);
        if (location == null) {
            throw new IllegalArgumentException("the log's tail has no entry " + number);
        }
        return location.segment()
                .read(location.offset() + EntryHeader.BYTES, location.header().length());
    }
}
