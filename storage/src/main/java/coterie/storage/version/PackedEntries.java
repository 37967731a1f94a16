package coterie.storage.version;

import coterie.ring.Key;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The siblings of a large map, sorted by dot, in immutable chunks. An edit rebuilds only the chunks
 * that it changes, and a comparison of two versions skips the chunks that they share.
 *
 * <p>{@link #get} creates a sibling on each call, so code that runs for every update must use the
 * other methods.
 */
public final class PackedEntries extends AbstractList<Sibling> implements RandomAccess {

    /** A smaller map is cheaper to process as a whole. */
    public static final int MIN_ENTRIES = 32;

    private final EntryChunk[] chunks;

    /** The index of each chunk's first entry, followed by the size. */
    private final int[] starts;

    private final EntryCounts counts;
    private volatile @Nullable CachedDigest cachedDigest;

    /**
     * The digest for a replica count of 1, which identifies the version that clients see. It has
     * its own field, so that computing it does not evict the digest for the Merkle tree.
     */
    private volatile @Nullable CachedDigest cachedSingleReplicaDigest;

    private volatile @Nullable ValueChecksum valueChecksum;

    private volatile @Nullable Object derived;

    /** A digest of these entries, with its other inputs. */
    public record CachedDigest(
            Key key,
            CausalContext context,
            FinishedWrites finished,
            int replicaCount,
            long high,
            long low) {}

    /**
     * What a read's digest adds to that of the version.
     *
     * @param metadataHash a hash of the write times and content types
     * @param crc the CRC-32C of all values
     */
    public record ValueChecksum(long metadataHash, long crc) {}

    private PackedEntries(List<EntryChunk> chunks) {
        this.chunks = chunks.toArray(new EntryChunk[0]);
        this.counts = EntryCounts.sum(this.chunks);
        this.starts = new int[chunks.size() + 1];
        for (int i = 0; i < this.chunks.length; i++) {
            starts[i + 1] = starts[i] + this.chunks[i].size();
        }
    }

    /** Packs sorted siblings if they are a large map, and otherwise returns a plain list. */
    static List<Sibling> packIfLargeMap(List<Sibling> siblings) {
        if (siblings instanceof PackedEntries) {
            return siblings.size() < MIN_ENTRIES ? List.copyOf(siblings) : siblings;
        }
        if (siblings.size() < MIN_ENTRIES
                || !canPack(siblings)
                || siblings.stream().allMatch(Sibling::isTombstone)) {
            return siblings;
        }
        List<EntryChunk> chunks = new ArrayList<>();
        appendAll(chunks, siblings);
        return new PackedEntries(chunks);
    }

    private static boolean canPack(List<Sibling> siblings) {
        for (Sibling sibling : siblings) {
            if (sibling.value().hasExpiry()
                    || (sibling.value() instanceof Content content
                            && !(content.isMapEntry()
                                    && EntryLayout.isWellFormed(content.bytes())))) {
                return false;
            }
        }
        return true;
    }

    private static void appendAll(List<EntryChunk> chunks, List<Sibling> siblings) {
        int from = 0;
        for (int to = 1; to <= siblings.size(); to++) {
            if (to == siblings.size()
                    || to - from == EntryChunk.MAX_ENTRIES
                    || !siblings.get(to).dot().actor().equals(siblings.get(from).dot().actor())) {
                append(chunks, new EntryChunk(siblings.subList(from, to)));
                from = to;
            }
        }
    }

    /** Joins neighbours that fit in one chunk, so that chunks are half full on average. */
    private static void append(List<EntryChunk> chunks, EntryChunk chunk) {
        if (!chunks.isEmpty()
                && chunks.getLast().size() + chunk.size() <= EntryChunk.MAX_ENTRIES
                && chunks.getLast().actor.equals(chunk.actor)) {
            List<Sibling> joined = chunks.removeLast().unpack();
            joined.addAll(chunk.unpack());
            chunks.add(new EntryChunk(joined));
        } else {
            chunks.add(chunk);
        }
    }

    /**
     * Removes and then adds siblings, whether they are packed or not. An added sibling replaces one
     * with the same dot. All lists must be sorted.
     */
    static List<Sibling> edit(List<Sibling> siblings, List<Dot> removed, List<Sibling> added) {
        return siblings instanceof PackedEntries packed && canPack(added)
                ? packed.editChunks(removed, added)
                : List.copyOf(editList(siblings, removed, added));
    }

    private PackedEntries editChunks(List<Dot> removed, List<Sibling> added) {
        if (removed.isEmpty() && added.isEmpty()) {
            return this;
        }
        List<EntryChunk> edited = new ArrayList<>(chunks.length + 1);
        int removedEnd = 0;
        int addedEnd = 0;
        for (int i = 0; i < chunks.length; i++) {
            int removedStart = removedEnd;
            int addedStart = addedEnd;
            while (removedEnd < removed.size() && !belongsAfter(i, removed.get(removedEnd))) {
                removedEnd++;
            }
            while (addedEnd < added.size() && !belongsAfter(i, added.get(addedEnd).dot())) {
                addedEnd++;
            }
            if (removedStart == removedEnd && addedStart == addedEnd) {
                append(edited, chunks[i]);
            } else {
                appendAll(
                        edited,
                        editList(
                                chunks[i].unpack(),
                                removed.subList(removedStart, removedEnd),
                                added.subList(addedStart, addedEnd)));
            }
        }
        return new PackedEntries(edited);
    }

    private boolean belongsAfter(int chunk, Dot dot) {
        return chunk + 1 < chunks.length
                && chunks[chunk + 1].compare(0, dot.actor(), dot.counter()) <= 0;
    }

    private static List<Sibling> editList(
            List<Sibling> siblings, List<Dot> removed, List<Sibling> added) {
        List<Sibling> edited = new ArrayList<>(siblings.size() + added.size());
        int nextRemoved = 0;
        int nextAdded = 0;
        for (Sibling sibling : siblings) {
            Dot dot = sibling.dot();
            boolean isDropped = false;
            while (nextRemoved < removed.size() && removed.get(nextRemoved).compareTo(dot) <= 0) {
                isDropped |= removed.get(nextRemoved++).equals(dot);
            }
            while (nextAdded < added.size() && added.get(nextAdded).dot().compareTo(dot) <= 0) {
                isDropped |= added.get(nextAdded).dot().equals(dot);
                edited.add(added.get(nextAdded++));
            }
            if (!isDropped) {
                edited.add(sibling);
            }
        }
        edited.addAll(added.subList(nextAdded, added.size()));
        return edited;
    }

    /** The siblings that only one of two versions has. A dot with two values is in both lists. */
    public record Difference(List<Sibling> onlyHere, List<Sibling> onlyThere) {
        boolean isEmpty() {
            return onlyHere.isEmpty() && onlyThere.isEmpty();
        }
    }

    public Difference compareWith(PackedEntries other) {
        Difference difference = new Difference(new ArrayList<>(), new ArrayList<>());
        Cursor here = new Cursor(chunks);
        Cursor there = new Cursor(other.chunks);
        while (here.hasEntry() || there.hasEntry()) {
            int order = here.compareWith(there);
            if (order < 0) {
                difference.onlyHere.add(here.take());
            } else if (order > 0) {
                difference.onlyThere.add(there.take());
            } else if (here.chunk().equals(there.chunk())) {
                here.skipChunk();
                there.skipChunk();
            } else if (here.chunk().hasSameValue(here.index, there.chunk(), there.index)) {
                here.skip();
                there.skip();
            } else {
                difference.onlyHere.add(here.take());
                difference.onlyThere.add(there.take());
            }
        }
        return difference;
    }

    private static final class Cursor {
        private final EntryChunk[] chunks;
        private int chunkIndex;
        private int index;

        Cursor(EntryChunk[] chunks) {
            this.chunks = chunks;
        }

        boolean hasEntry() {
            return chunkIndex < chunks.length;
        }

        EntryChunk chunk() {
            return chunks[chunkIndex];
        }

        /** An exhausted cursor sorts last. */
        int compareWith(Cursor other) {
            if (!hasEntry() || !other.hasEntry()) {
                return hasEntry() ? -1 : 1;
            }
            return chunk().compare(index, other.chunk().actor, other.chunk().counters[other.index]);
        }

        Sibling take() {
            Sibling sibling = chunk().get(index);
            skip();
            return sibling;
        }

        void skip() {
            if (++index == chunk().size()) {
                skipChunk();
            }
        }

        void skipChunk() {
            chunkIndex++;
            index = 0;
        }
    }

    /** The siblings whose {@link EntryLayout#identityHash} passes the filter. */
    public List<Sibling> select(IntPredicate hashFilter) {
        List<Sibling> selected = new ArrayList<>();
        for (EntryChunk chunk : chunks) {
            int[] hashes = chunk.hashes;
            for (int i = 0; i < hashes.length; i++) {
                if (hashFilter.test(hashes[i])) {
                    selected.add(chunk.get(i));
                }
            }
        }
        return selected;
    }

    /** The blocks of receipts and of removed ids. */
    public List<Sibling> receiptBlocks() {
        List<Sibling> blocks = new ArrayList<>();
        for (EntryChunk chunk : chunks) {
            for (int i = 0; chunk.counts.receipts() > 0 && i < chunk.size(); i++) {
                if (EntryLayout.isReceiptBlock(chunk.values[i])) {
                    blocks.add(chunk.get(i));
                }
            }
        }
        return blocks;
    }

    /** Receives what identifies the version of a sibling. */
    @FunctionalInterface
    public interface VersionVisitor {
        void visit(Actor actor, long counter, boolean isTombstone, long revision);
    }

    public void forEachVersion(VersionVisitor visitor) {
        for (EntryChunk chunk : chunks) {
            Actor actor = chunk.actor;
            long[] counters = chunk.counters;
            byte[] flags = chunk.flags;
            for (int i = 0; i < counters.length; i++) {
                long revision = flags[i] == EntryChunk.FOLDED ? chunk.value(i).revision() : 0;
                visitor.visit(actor, counters[i], flags[i] == EntryChunk.TOMBSTONE, revision);
            }
        }
    }

    /** Takes constant time after the first call. */
    public ValueChecksum valueChecksum() {
        ValueChecksum checksum = valueChecksum;
        if (checksum == null) {
            checksum = computeValueChecksum();
            valueChecksum = checksum;
        }
        return checksum;
    }

    /** Caches one further value that depends only on these entries. */
    public <T> T derive(Class<T> type, Supplier<T> computation) {
        Object cached = derived;
        T value = type.isInstance(cached) ? type.cast(cached) : computation.get();
        derived = value;
        return value;
    }

    private ValueChecksum computeValueChecksum() {
        CRC32C checksum = new CRC32C();
        long hash = 0;
        for (EntryChunk chunk : chunks) {
            for (int i = 0; i < chunk.size(); i++) {
                hash = 31 * hash + chunk.writtenAtMillis[i];
                if (chunk.flags[i] != EntryChunk.TOMBSTONE) {
                    checksum.update(chunk.values[i]);
                    hash = 31 * hash + Content.MAP_ENTRY_TYPE.hashCode();
                }
            }
        }
        return new ValueChecksum(hash, checksum.getValue());
    }

    /** Visits each actor at least once. */
    void forEachActor(Consumer<Actor> visitor) {
        for (EntryChunk chunk : chunks) {
            visitor.accept(chunk.actor);
        }
    }

    public EntryCounts counts() {
        return counts;
    }

    /**
     * Returns the cached digest, or null. Each read needs the digest again, and so does the next
     * update, to subtract it from the Merkle tree.
     */
    public @Nullable CachedDigest cachedDigest(int replicaCount) {
        return replicaCount == 1 ? cachedSingleReplicaDigest : cachedDigest;
    }

    public void cache(CachedDigest digest) {
        if (digest.replicaCount() == 1) {
            cachedSingleReplicaDigest = digest;
        } else {
            cachedDigest = digest;
        }
    }

    @Override
    public Sibling get(int index) {
        int found = Arrays.binarySearch(starts, index);
        int chunk = found >= 0 ? found : -found - 2;
        return chunks[chunk].get(index - starts[chunk]);
    }

    @Override
    public int size() {
        return starts[chunks.length];
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PackedEntries that
                ? size() == that.size() && compareWith(that).isEmpty()
                : super.equals(other);
    }

    @Override
    public int hashCode() {
        return List.copyOf(this).hashCode();
    }
}
