package coterie.storage.version;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An immutable run of one actor's entries in {@link PackedEntries}, stored column by column. */
final class EntryChunk {

    static final int MAX_ENTRIES = 64;

    static final int TOMBSTONE = 1;
    static final int FOLDED = 2;

    private static final byte[] NO_BYTES = {};

    final Actor actor;
    final long[] counters;
    final long[] writtenAtMillis;
    final byte[][] values;
    final int[] hashes;
    final byte[] flags;
    final EntryCounts counts;

    /** Packs map entries and tombstones that have one actor and are sorted by dot. */
    EntryChunk(List<Sibling> siblings) {
        int size = siblings.size();
        actor = siblings.getFirst().dot().actor();
        counters = new long[size];
        writtenAtMillis = new long[size];
        values = new byte[size][];
        hashes = new int[size];
        flags = new byte[size];
        counts = EntryCounts.of(siblings);
        for (int i = 0; i < size; i++) {
            Sibling sibling = siblings.get(i);
            counters[i] = sibling.dot().counter();
            writtenAtMillis[i] = sibling.writtenAtMillis();
            if (sibling.value() instanceof Content content) {
                values[i] = content.bytes();
                hashes[i] = EntryLayout.identityHash(values[i]);
                flags[i] = (byte) (content.revision() > 0 ? FOLDED : 0);
            } else {
                values[i] = NO_BYTES;
                hashes[i] = EntryLayout.TOMBSTONE_HASH;
                flags[i] = TOMBSTONE;
            }
        }
    }

    int size() {
        return counters.length;
    }

    Value value(int index) {
        return flags[index] == TOMBSTONE
                ? Tombstone.TOMBSTONE
                : new Content(Content.MAP_ENTRY_TYPE, values[index]);
    }

    Sibling get(int index) {
        return new Sibling(new Dot(actor, counters[index]), writtenAtMillis[index], value(index));
    }

    List<Sibling> unpack() {
        List<Sibling> siblings = new ArrayList<>(size());
        for (int i = 0; i < size(); i++) {
            siblings.add(get(i));
        }
        return siblings;
    }

    /** Compares the dot of an entry with another dot. */
    int compare(int index, Actor otherActor, long otherCounter) {
        int byActor = actor.compareTo(otherActor);
        return byActor != 0 ? byActor : Long.compare(counters[index], otherCounter);
    }

    boolean hasSameValue(int index, EntryChunk other, int otherIndex) {
        return writtenAtMillis[index] == other.writtenAtMillis[otherIndex]
                && Arrays.equals(values[index], other.values[otherIndex]);
    }
}
