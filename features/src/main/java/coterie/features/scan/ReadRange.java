package coterie.features.scan;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/** Asks for one page of a range of ordinary or strong keys. */
public record ReadRange(long id, Epoch epoch, RangeFetch fetch) implements PeerRequest<RangePage> {

    public static MessageTable messages() {
        return MessageTable.of(
                row(0x0C, ReadRange.class, ReadRange::decode),
                row(0x8C, RangePage.class, RangePage::decode));
    }

    @Override
    public PartitionId partition(Partitioner partitioner) {
        return fetch.keys().partition();
    }

    @Override
    public ResponseTiming responseTiming() {
        return ResponseTiming.PROMPT;
    }

    @Override
    public Class<RangePage> replyType() {
        return RangePage.class;
    }

    @Override
    public void encode(Output out) {
        fetch.encode(out);
    }

    static ReadRange decode(long id, Epoch epoch, Input in) throws MalformedException {
        return new ReadRange(id, epoch, RangeFetch.decode(in));
    }
}
