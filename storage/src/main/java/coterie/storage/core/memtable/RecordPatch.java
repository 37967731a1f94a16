package coterie.storage.core.memtable;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes and applies the commit log row that holds the changes to a large map's record. */
public final class RecordPatch {

    private RecordPatch() {}

    static void encode(Output out, StoredRecord record, MapPatch patch) {
        out.varint(record.siblings().values().size());
        VersionCodec.encode(out, patch);
        RecordCodec.encode(out, record.withSiblings(Siblings.NONE));
    }

    /** Returns the patched record, or null if the patch was made for other siblings. */
    public static @Nullable StoredRecord apply(ByteBuffer row, Siblings previous)
            throws MalformedException {
        Input in = new Input(row);
        long siblingCount = in.varint();
        MapPatch patch = VersionCodec.decodePatch(in);
        StoredRecord header = RecordCodec.decode(in.slice(in.remaining()));
        Siblings patched = patch.applyTo(previous);
        // Folding counters leaves the context unchanged, so equal contexts do not prove that the
        // patch was made for these siblings. If a fold is missing, the count differs.
        return previous.context().equals(patch.baseContext())
                        && patched.values().size() == siblingCount
                ? header.withSiblings(patched)
                : null;
    }
}
