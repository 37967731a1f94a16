package coterie.storage.log;

import java.io.IOException;
import java.util.List;

/** The store that opens and creates the segments of one commit log. */
public interface SegmentStore {

    /** The size of a segment, unless a single entry needs more. */
    long segmentBytes();

    /**
     * Opens the existing segments. A partially created segment is shorter than its intended size.
     */
    List<Segment> open() throws IOException;

    /**
     * Creates a segment, fills it with zeros and syncs it, so that later syncs need not change its
     * length or allocate blocks.
     *
     * @throws IOException if the disk is full; no partial segment is left behind
     */
    Segment create(int index, long bytes) throws IOException;

    MarkStore openMark();
}
