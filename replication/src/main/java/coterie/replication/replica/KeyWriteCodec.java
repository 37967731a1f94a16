package coterie.replication.replica;

import coterie.cluster.api.KeyWrite;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapUpdateCodec;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Encodes and decodes the action of a forwarded write, in the layout of a value. */
final class KeyWriteCodec {

    /** The content type that marks a map update on the wire. No client can send it. */
    private static final String MAP_UPDATE_TYPE = "\0update";

    private static final String TOUCH_TYPE = "\0touch";

    private static final String TOUCH_DELTA_TYPE = "\0touch-delta";
    private static final String RESTORE_TYPE = "\0restore";

    private KeyWriteCodec() {}

    static void encode(Output out, KeyWrite action) {
        VersionCodec.encode(
                out,
                switch (action) {
                    case KeyWrite.Store(Value value) -> value;
                    case KeyWrite.UpdateMap(MapUpdate update) ->
                            new Content(MAP_UPDATE_TYPE, MapUpdateCodec.encode(update));
                    case KeyWrite.StoreTouched(Siblings siblings) -> {
                        Output bytes = new Output();
                        VersionCodec.encode(bytes, siblings);
                        yield new Content(TOUCH_TYPE, bytes.toBytes());
                    }
                    case KeyWrite.StoreTouchedDelta(SiblingsDelta delta) -> {
                        Output bytes = new Output();
                        VersionCodec.encodeOmitted(bytes, delta);
                        VersionCodec.encode(bytes, delta.partialSiblings());
                        yield new Content(TOUCH_DELTA_TYPE, bytes.toBytes());
                    }
                    case KeyWrite.Restore restore ->
                            new Content(RESTORE_TYPE, encodeRestore(restore));
                    case KeyWrite.Touch _ ->
                            throw new IllegalArgumentException(
                                    "a touch is forwarded only after its read");
                });
    }

    static KeyWrite decode(Input in) throws MalformedException {
        Value value = VersionCodec.decodeValue(in);
        if (value instanceof Content content && content.contentType().equals(RESTORE_TYPE)) {
            return decodeRestore(new Input(content.bytes()));
        }
        if (value instanceof Content content && content.contentType().equals(TOUCH_TYPE)) {
            return new KeyWrite.StoreTouched(
                    VersionCodec.decodeSiblings(new Input(content.bytes())));
        }
        if (value instanceof Content content && content.contentType().equals(TOUCH_DELTA_TYPE)) {
            Input bytes = new Input(content.bytes());
            BitSet omitted = VersionCodec.decodeOmitted(bytes);
            return new KeyWrite.StoreTouchedDelta(
                    new SiblingsDelta(VersionCodec.decodeSiblings(bytes), omitted));
        }
        return value instanceof Content content && content.contentType().equals(MAP_UPDATE_TYPE)
                ? new KeyWrite.UpdateMap(MapUpdateCodec.decode(content.bytes()))
                : new KeyWrite.Store(value);
    }

    private static byte[] encodeRestore(KeyWrite.Restore restore) {
        Output out = new Output();
        out.ensureCapacity(restore.values().stream().mapToInt(Value::storedBytes).sum());
        out.u64(restore.mapExpiresAtMillis());
        out.varint(restore.values().size());
        restore.values().forEach(value -> VersionCodec.encode(out, value));
        return out.toBytes();
    }

    private static KeyWrite decodeRestore(Input in) throws MalformedException {
        long mapExpiresAtMillis = in.u64();
        List<Value> values = new ArrayList<>();
        for (int remaining = in.count(1); remaining > 0; remaining--) {
            values.add(VersionCodec.decodeValue(in));
        }
        if (values.isEmpty()) {
            throw new MalformedException("a restore has no values");
        }
        return new KeyWrite.Restore(values, mapExpiresAtMillis);
    }
}
