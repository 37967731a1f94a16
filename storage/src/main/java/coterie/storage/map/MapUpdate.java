package coterie.storage.map;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's atomic update of a map. Its removals apply first.
 *
 * @param added increments, elements, assignments and flags, at most one of each identity
 * @param removed elements and flags
 * @param cleared the names of the fields to remove, of any kind
 * @param maxBytes the size beyond which it must not grow the map
 */
public record MapUpdate(
        List<MapEntry> added, List<MapEntry> removed, List<String> cleared, int maxBytes) {

    public static final int MAX_ENTRIES = 10_000;

    /** The type under which an update travels as the value of a write. No client can send it. */
    private static final String TYPE = "\0update";

    private static final int MIN_ENTRY_BYTES = 3;

    public boolean hasRemovals() {
        return !removed.isEmpty() || !cleared.isEmpty();
    }

    public boolean hasRequestId() {
        for (MapEntry entry : added) {
            if (entry.hasRequestId()) {
                return true;
            }
        }
        return false;
    }

    public static boolean isUpdate(Value value) {
        return value instanceof Content content && content.contentType().equals(TYPE);
    }

    public Content toContent() {
        Output out = new Output();
        out.u32(maxBytes);
        encode(out, added);
        encode(out, removed);
        out.varint(cleared.size());
        cleared.forEach(out::text);
        return new Content(TYPE, out.toBytes());
    }

    /** An empty name repeats the previous field, so that an update is no larger than its JSON. */
    private static void encode(Output out, List<MapEntry> entries) {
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

    /** The update that a write carries, or null if it is a plain write or a delete. */
    public static @Nullable MapUpdate of(Value value) {
        if (!isUpdate(value)) {
            return null;
        }
        try {
            Input in = new Input(((Content) value).bytes());
            int maxBytes = in.u32();
            List<MapEntry> added = entries(in);
            List<MapEntry> removed = entries(in);
            List<String> cleared = new ArrayList<>();
            for (int left = in.count(1); left > 0; left--) {
                cleared.add(in.text());
            }
            return new MapUpdate(added, removed, cleared, maxBytes);
        } catch (MalformedException e) {
            throw new IllegalStateException("an update of a map is malformed", e);
        }
    }

    private static List<MapEntry> entries(Input in) throws MalformedException {
        List<MapEntry> entries = new ArrayList<>();
        String field = "";
        for (int left = in.count(MIN_ENTRY_BYTES); left > 0; left--) {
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
