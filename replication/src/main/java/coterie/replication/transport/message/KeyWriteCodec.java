package coterie.replication.transport.message;

import coterie.replication.api.KeyWrite;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;

/** Encodes and decodes the action of a forwarded write, in the layout of a value. */
final class KeyWriteCodec {

    /** The content type that marks a map update on the wire. No client can send it. */
    private static final String MAP_UPDATE_TYPE = "\0update";

    private static final int MIN_ENTRY_BYTES = 3;

    private KeyWriteCodec() {}

    static void encode(Output out, KeyWrite action) {
        VersionCodec.encode(
                out,
                switch (action) {
                    case KeyWrite.Store(Value value) -> value;
                    case KeyWrite.UpdateMap(MapUpdate update) ->
                            new Content(MAP_UPDATE_TYPE, encodeUpdate(update));
                });
    }

    static KeyWrite decode(Input in) throws MalformedException {
        Value value = VersionCodec.decodeValue(in);
        return value instanceof Content content && content.contentType().equals(MAP_UPDATE_TYPE)
                ? new KeyWrite.UpdateMap(decodeUpdate(new Input(content.bytes())))
                : new KeyWrite.Store(value);
    }

    private static byte[] encodeUpdate(MapUpdate update) {
        Output out = new Output();
        out.u32(update.maxBytes());
        encodeEntries(out, update.added());
        encodeEntries(out, update.removed());
        out.varint(update.removedFields().size());
        update.removedFields().forEach(out::text);
        return out.toBytes();
    }

    private static MapUpdate decodeUpdate(Input in) throws MalformedException {
        int maxBytes = in.u32();
        List<MapEntry> added = decodeEntries(in);
        List<MapEntry> removed = decodeEntries(in);
        List<String> cleared = new ArrayList<>();
        for (int remaining = in.count(1); remaining > 0; remaining--) {
            cleared.add(in.text());
        }
        return new MapUpdate(added, removed, cleared, maxBytes);
    }

    /** An empty name repeats the previous field, so that an update is no larger than its JSON. */
    private static void encodeEntries(Output out, List<MapEntry> entries) {
        out.varint(entries.size());
        String field = "";
        for (MapEntry entry : entries) {
            entry.kind().encode(out);
            out.text(entry.field().equals(field) ? "" : entry.field());
            out.text(entry.text());
            if (entry.kind() == MapEntry.Kind.COUNTER) {
                out.u64(entry.total().longValueExact());
            }
            field = entry.field();
        }
    }

    private static List<MapEntry> decodeEntries(Input in) throws MalformedException {
        List<MapEntry> entries = new ArrayList<>();
        String field = "";
        for (int remaining = in.count(MIN_ENTRY_BYTES); remaining > 0; remaining--) {
            MapEntry.Kind kind = MapEntry.Kind.decode(in);
            String name = in.text();
            field = name.isEmpty() ? field : name;
            String text = in.text();
            long amount = kind == MapEntry.Kind.COUNTER ? in.u64() : 0;
            entries.add(new MapEntry(kind, field, text, BigInteger.valueOf(amount), 0));
        }
        return entries;
    }
}
