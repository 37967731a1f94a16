package coterie.replication.message;

import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.version.SiblingsDelta;
import java.util.BitSet;

/**
 * A {@link PeerRequest.Replicate} to a primary, without the values that it should already have. If
 * it lacks one, it rejects the request as unsupported and is sent the whole record.
 */
public record ReplicateDelta(
        long id, Epoch epoch, Key key, SiblingsDelta delta, int copies, int timeoutMillis)
        implements PeerRequest.Write<PeerReply.Stored> {

    static final int KIND = 0x0B;

    @Override
    public Timing timing() {
        return Timing.PROMPT;
    }

    @Override
    public Class<PeerReply.Stored> replyType() {
        return PeerReply.Stored.class;
    }

    @Override
    public int kind() {
        return KIND;
    }

    @Override
    public void encode(Output out) {
        MessageFields.putKey(out, key);
        out.u8(copies);
        out.u32(timeoutMillis);
        VersionCodec.encodeOmitted(out, delta);
        VersionCodec.encode(out, delta.outline());
    }

    static ReplicateDelta decode(long id, Epoch epoch, Input in) throws MalformedException {
        Key key = MessageFields.key(in);
        int copies = MessageFields.copies(in);
        int timeoutMillis = MessageFields.count(in);
        BitSet omitted = VersionCodec.decodeOmitted(in);
        SiblingsDelta delta = new SiblingsDelta(VersionCodec.decodeSiblings(in), omitted);
        return new ReplicateDelta(id, epoch, key, delta, copies, timeoutMillis);
    }
}
