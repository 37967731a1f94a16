package coterie.storage.version;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The few siblings of a map that an update must know from other replicas: the expiry markers, the
 * registers that it assigns, and any receipt for its request id.
 *
 * @param identityHashes the {@linkplain EntryLayout#identityHash hashes} of the registers
 * @param receipt null if the update has no request id
 */
public record EntrySelection(List<Integer> identityHashes, @Nullable Receipt receipt) {

    public static final EntrySelection ONLY_MARKERS = new EntrySelection(List.of(), null);

    /**
     * The context and the selected siblings. The result must never be stored, and may be merged
     * only with other results of this selection.
     */
    public Siblings applyTo(Siblings siblings) {
        Set<Sibling> selected = new TreeSet<>(Comparator.comparing(Sibling::dot));
        selected.addAll(MapExpiry.markersOf(siblings.values()));
        if (!identityHashes.isEmpty()) {
            Set<Integer> hashes = Set.copyOf(identityHashes);
            if (siblings.values() instanceof PackedEntries packed) {
                selected.addAll(packed.select(hashes::contains));
            } else {
                siblings.values().stream()
                        .filter(sibling ->
                                sibling.value() instanceof Content entry
                                        && entry.isMapEntry()
                                        && hashes.contains(EntryLayout.identityHash(entry.bytes())))
                        .forEach(selected::add);
            }
        }
        if (receipt != null) {
            for (Sibling block : Receipt.blocksIn(siblings.values())) {
                if (receipt.findIdIn(block) != null) {
                    selected.add(block);
                }
            }
        }
        return new Siblings(siblings.context(), new ArrayList<>(selected), FinishedWrites.NONE);
    }
}
