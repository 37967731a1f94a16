package coterie.storage.version;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

    /** Null if no entry has a tag. */
    private final @Nullable Tags tags;

    /** The number of an entry without a tag is 0. */
    private static final class Tags {
        final long[] ids;
        final int[] numbers;

        Tags(int size) {
            ids = new long[size];
            numbers = new int[size];
        }
    }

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
        Tags columns = null;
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
            Attempt tag = sibling.tag();
            if (tag != null) {
                columns = columns == null ? new Tags(size) : columns;
                columns.ids[i] = tag.id();
                columns.numbers[i] = tag.number();
            }
        }
        tags = columns;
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
        Attempt tag =
                tags == null || tags.numbers[index] == 0
                        ? null
                        : new Attempt(tags.ids[index], tags.numbers[index]);
        return new Sibling(
                new Dot(actor, counters[index]), writtenAtMillis[index], value(index), 0, tag);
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
