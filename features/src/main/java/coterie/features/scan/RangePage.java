package coterie.features.scan;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.PeerReply;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;

/**
 * The first keys of a range on one replica, in the requested order.
 *
 * @param hasMore whether the range has keys after the last row
 */
public record RangePage(
        long id, Epoch epoch, List<RangeRow> rows, boolean hasMore, boolean countsForQuorum)
        implements PeerReply {

    private static final int HAS_MORE = 1;
    private static final int COUNTS_FOR_QUORUM = 2;

    public RangePage {
        if (hasMore && rows.isEmpty()) {
            throw new IllegalArgumentException("an empty page must be the last");
        }
    }

    @Override
    public void encode(Output out) {
        out.u8((hasMore ? HAS_MORE : 0) | (countsForQuorum ? COUNTS_FOR_QUORUM : 0));
        out.varint(rows.size());
        rows.forEach(row -> row.encode(out));
    }

    static RangePage decode(long id, Epoch epoch, Input in) throws MalformedException {
        int flags = in.u8();
        List<RangeRow> rows = new ArrayList<>();
        for (int remaining = MessageFields.requireAtMost(RangeFetch.MAX_ROWS, in.count(1), "rows");
                remaining > 0;
                remaining--) {
            rows.add(RangeRow.decode(in));
        }
        return new RangePage(
                id, epoch, rows, (flags & HAS_MORE) != 0, (flags & COUNTS_FOR_QUORUM) != 0);
    }
}
