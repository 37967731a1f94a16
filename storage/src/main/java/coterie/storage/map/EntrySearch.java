package coterie.storage.map;

import coterie.storage.version.Content;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Finds entries in a large map by their hashes, without decoding the others. */
public final class EntrySearch {

    private EntrySearch() {}

    /** The siblings that an update may remove, replace or repeat, and possibly some others. */
    public static List<Sibling> affectedBy(MapUpdate update, Siblings siblings) {
        int changes =
                update.added().size() + update.removed().size() + update.removedFields().size();
        if (!(siblings.values() instanceof PackedEntries packed) || changes >= packed.size()) {
            return siblings.values();
        }
        IntStream.Builder identities = IntStream.builder().add(EntryLayout.TOMBSTONE_HASH);
        for (MapEntry entry : update.added()) {
            identities.add(hashOf(entry.toContent()));
            if (entry.hasRequestId()) {
                identities.add(hashOf(IdBlock.empty(entry.field()).toContent()));
            }
        }
        update.removed().forEach(entry -> identities.add(hashOf(entry.toContent())));
        Hashes byIdentity = new Hashes(identities.build());
        Hashes byField =
                new Hashes(
                        update.removedFields().stream()
                                .mapToInt(field -> hashOf(MapEntry.flag(field).toContent()))
                                .map(EntryLayout::fieldPart));
        return packed.select(
                hash -> byIdentity.contains(hash) || byField.contains(EntryLayout.fieldPart(hash)));
    }

    static List<Sibling> receiptBlocksIn(Siblings siblings) {
        return siblings.values() instanceof PackedEntries packed
                ? packed.receiptBlocks()
                : siblings.values().stream()
                        .filter(sibling -> sibling.value().isReceiptBlock())
                        .toList();
    }

    /** What the update must know from the other replicas, unless it reads the whole map. */
    public static EntrySelection selectionFor(MapUpdate update) {
        return new EntrySelection(
                update.added().stream()
                        .filter(entry -> entry.kind() == MapEntry.Kind.REGISTER)
                        .map(entry -> hashOf(MapEntry.register(entry.field(), "").toContent()))
                        .toList(),
                update.receipt());
    }

    /** The siblings with the same identity as one of these, and possibly some others. */
    static List<Sibling> sameIdentityAs(List<Sibling> entries, PackedEntries packed) {
        Hashes hashes = new Hashes(entries.stream().mapToInt(EntrySearch::hashOf));
        return packed.select(hashes::contains);
    }

    static int hashOf(Sibling sibling) {
        return sibling.value() instanceof Content content
                ? hashOf(content)
                : EntryLayout.TOMBSTONE_HASH;
    }

    private static int hashOf(Content entry) {
        return EntryLayout.identityHash(entry.bytes());
    }

    /** A set with a Bloom filter of one word, which saves most searches if the set is small. */
    private static final class Hashes {
        private final int[] sorted;
        private long filter;

        Hashes(IntStream hashes) {
            sorted = hashes.sorted().toArray();
            for (int hash : sorted) {
                filter |= 1L << hash;
            }
        }

        boolean contains(int hash) {
            return (filter & (1L << hash)) != 0 && Arrays.binarySearch(sorted, hash) >= 0;
        }
    }
}
