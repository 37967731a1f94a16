package coterie.storage.update;

import coterie.storage.map.IdBlock;
import coterie.storage.map.IdSpace;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the size of an updated map. Request ids have their own limits, so that they never block an
 * update without one. Merges can exceed the limits, so only growth is rejected.
 */
final class MapLimits {

    /** The largest size of a counter's entry once its request ids have been folded. */
    private static final int MAX_TOTAL_BYTES = MapEntry.MAX_FIELD_BYTES + 32;

    private MapLimits() {}

    /**
     * @param mayAddCounter whether an increment with a request id may have created its counter
     * @param addsReceipt whether the update has stored a receipt
     */
    static Change.@Nullable WriteRejection check(
            Siblings before,
            Siblings after,
            int maxBytes,
            IdSpace idSpace,
            boolean mayAddCounter,
            boolean addsReceipt) {
        EntryCounts earlier = EntryCounts.of(before.values());
        EntryCounts later = EntryCounts.of(after.values());
        long maxIdBytes = idSpace.maxBytes();
        int maxIdEntries = idSpace.maxEntries();
        if (later.idEntries() > Math.max(maxIdEntries, earlier.idEntries())) {
            return new Change.TooManySiblings(maxIdEntries);
        }
        if ((addsReceipt || later.idBytes() > earlier.idBytes())
                && IdSpace.usedBytes(later) > Math.max(maxIdBytes, IdSpace.usedBytes(earlier))) {
            return new Change.SiblingsTooLarge(maxIdBytes);
        }
        // Dropping the record of a removal could bring its count back, and removals must always
        // succeed. So the counters whose removal would add further records are rejected instead.
        if (later.totals() > earlier.totals()
                && later.removals() > MapUpdate.MAX_ENTRIES
                && idSpace.isFull(later)) {
            return new Change.SiblingsTooLarge(maxIdBytes);
        }
        Size earlierSize = Size.withoutIds(earlier);
        Size laterSize = Size.withoutIds(later);
        long maxFoldedBytes = Math.min(later.idBytes(), (long) later.idEntries() * MAX_TOTAL_BYTES);
        if (mayAddCounter
                && (later.entries() > MapUpdate.MAX_ENTRIES
                        || laterSize.bytes() + maxFoldedBytes > maxBytes)) {
            earlierSize = earlierSize.plusCountersWithOnlyIds(before);
            laterSize = laterSize.plusCountersWithOnlyIds(after);
        }
        if (laterSize.entries() > Math.max(MapUpdate.MAX_ENTRIES, earlierSize.entries())) {
            return new Change.TooManySiblings(MapUpdate.MAX_ENTRIES);
        }
        return laterSize.bytes() > Math.max(maxBytes, earlierSize.bytes())
                ? new Change.SiblingsTooLarge(maxBytes)
                : null;
    }

    private record Size(int entries, long bytes) {
        static Size withoutIds(EntryCounts counts) {
            return new Size(
                    counts.entries() - counts.idEntries(), counts.bytes() - counts.idBytes());
        }

        /**
         * Adds the counters that so far consist only of increments with request ids. Folding turns
         * each into an ordinary entry, so a client could otherwise use request ids to grow a map
         * beyond its limits.
         */
        Size plusCountersWithOnlyIds(Siblings siblings) {
            Set<String> withIds = new HashSet<>();
            Set<String> withTotals = new HashSet<>();
            for (Sibling sibling : siblings.values()) {
                if (sibling.value().isCounterTotal()) {
                    IdBlock block = IdBlock.of(sibling);
                    String field =
                            block != null
                                    ? block.field()
                                    : Objects.requireNonNull(MapEntry.of(sibling)).field();
                    (EntryLayout.holdsRequestIds(sibling.value()) ? withIds : withTotals)
                            .add(field);
                }
            }
            withIds.removeAll(withTotals);
            long addedBytes = 0;
            for (String field : withIds) {
                addedBytes += MapEntry.counter(field, "", 0).toContent().sizeBytes();
            }
            return new Size(entries + withIds.size(), bytes + addedBytes);
        }
    }
}
