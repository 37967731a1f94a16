package coterie.storage.log;

import java.io.IOException;
import java.util.List;

/** The store that opens and creates the segments of one commit log. */
public interface SegmentStore {

    /** What a segment has room for, unless a single entry needs more. */
    long segmentBytes();

    /** Opens those that are there; if the making of one was cut short, it is shorter. */
    List<Segment> open() throws IOException;

    /**
     * Makes one that was not there, of zeros that are written out and synced: a later sync need not
     * change its length nor find it room.
     *
     * @throws IOException if there is no room; then there is no such segment either
     */
    Segment create(int index, long bytes) throws IOException;
}
