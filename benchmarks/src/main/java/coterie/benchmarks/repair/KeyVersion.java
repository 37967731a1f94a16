package coterie.benchmarks.repair;

import coterie.ring.Key;
import coterie.storage.StoredRecord;
import coterie.storage.binary.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * One version of a key with a single writer. Each version supersedes the previous one.
 *
 * @param version the version number, starting at 1
 */
record KeyVersion(Key key, Siblings siblings, int version) {

    private static final long INCARNATION = 0x5EED_0F_AC70125L;
    private static final long WRITTEN_AT_MILLIS = 1_795_000_000_000L;

    /**
     * The gap between the dot counters of a key's versions, so that no two keys share a counter.
     */
    private static final long COUNTER_STRIDE = 1L << 32;

    /**
     * Creates a version of the key with this index.
     *
     * @param valueBytes the length of its value
     */
    static KeyVersion of(int keyIndex, int version, int valueBytes) {
        Actor actor = new Actor(INCARNATION, keyIndex + 1L);
        Siblings siblings = Siblings.NONE;
        Dot dot = new Dot(actor, keyIndex + 1L + (version - 1) * COUNTER_STRIDE);
        Content value = new Content("application/octet-stream", new byte[valueBytes]);
        siblings = siblings.write(CausalContext.EMPTY, new Sibling(dot, WRITTEN_AT_MILLIS, value));
        byte[] name =
                String.format(Locale.ROOT, "user%012d", keyIndex)
                        .getBytes(StandardCharsets.US_ASCII);
        return new KeyVersion(Key.of("bench", name), siblings, version);
    }

    /** Returns the size of the stored record. */
    long storedBytes() {
        Output out = new Output();
        RecordCodec.encode(out, new StoredRecord(siblings, TwoReplicas.REPLICA_COUNT, null, true));
        return out.toBytes().length;
    }
}
