package coterie.storage.map;

import coterie.storage.version.Actor;
import coterie.storage.version.Content;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.Receipt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a map remembers of request ids, whatever happens to its entries. Both kinds are {@link
 * IdBlock}s, which stay until a fold drops them after the retry window.
 *
 * <ul>
 *   <li>A {@link Receipt} stops a repeated update. Its block has no field name.
 *   <li>A <em>removed id</em> is that of an increment that was cleared or deleted. It hides any
 *       copy of that increment that another replica has stored for an earlier attempt.
 * </ul>
 */
public final class MapReceipts {

    private MapReceipts() {}

    /** The map's receipt for this request id, or null. An equal one takes precedence. */
    public static @Nullable Receipt find(Siblings siblings, Receipt wanted) {
        Receipt found = null;
        for (Sibling block : Receipt.blocksIn(siblings.values())) {
            Receipt stored = wanted.findIdIn(block);
            found = stored == null || wanted.equals(found) ? found : stored;
        }
        return found;
    }

    /** The block that this actor may still extend, or null. */
    public static @Nullable Sibling openBlock(
            Siblings siblings, @Nullable Actor actor, long nowMillis) {
        return Receipt.blocksIn(siblings.values()).reversed().stream()
                .filter(block -> block.dot().actor().equals(actor))
                .limit(1)
                .filter(block -> IdBlock.ofReceipts(block).isOpen(block, nowMillis))
                .findFirst()
                .orElse(null);
    }

    /** The next version of a block, or a new block. */
    public static Content append(@Nullable Sibling block, Receipt receipt) {
        return (block == null ? IdBlock.emptyForReceipts("") : IdBlock.ofReceipts(block))
                .plus(new IdBlock.IdHash(receipt.idHash(), receipt.digest()), 0)
                .toContent();
    }

    /**
     * The blocks that an update drops, because the retry window has passed and ids take half of
     * their space. Folding waits while a member is down, and receipts must not fill the map then.
     */
    public static List<Sibling> surplus(Siblings siblings, IdSpace space, long nowMillis) {
        EntryCounts counts = EntryCounts.of(siblings.values());
        return 2 * (counts.idBytes() + counts.receiptBytes()) <= space.maxBytes()
                ? List.of()
                : allIn(siblings).stream()
                        .filter(block -> CounterFolding.isOldEnough(block, nowMillis))
                        .toList();
    }

    public static List<Sibling> allIn(Siblings siblings) {
        return EntryCounts.of(siblings.values()).receipts() == 0
                ? List.of()
                : EntrySearch.receiptBlocksIn(siblings);
    }

    /** A block of removed ids that has no dot yet. It is as old as its latest increment. */
    record RemovedIds(Content content, long writtenAtMillis) {}

    static List<RemovedIds> blocksFor(List<Subtotal> removed) {
        Map<String, List<IdBlock.IdHash>> ids = new TreeMap<>();
        for (Subtotal total : removed) {
            if (total.ids() != null) {
                ids.computeIfAbsent(total.field(), _ -> new ArrayList<>())
                        .addAll(total.ids().ids());
            }
        }
        long millis =
                removed.stream()
                        .map(total -> total.sibling().writtenAtMillis())
                        .max(Comparator.naturalOrder())
                        .orElse(0L);
        List<RemovedIds> blocks = new ArrayList<>();
        ids.forEach((field, hashes) -> {
            for (int from = 0; from < hashes.size(); from += IdBlock.MAX_IDS) {
                IdBlock block = IdBlock.emptyForReceipts(field);
                for (var id :
                        hashes.subList(from, Math.min(hashes.size(), from + IdBlock.MAX_IDS))) {
                    block = block.plus(id, 0);
                }
                blocks.add(new RemovedIds(block.toContent(), millis));
            }
        });
        return blocks;
    }

    /** The removed ids of each counter. */
    static Map<String, Set<IdBlock.IdHash>> removedIds(Siblings siblings) {
        Map<String, Set<IdBlock.IdHash>> ids = new HashMap<>();
        for (Sibling sibling : allIn(siblings)) {
            IdBlock block = IdBlock.ofReceipts(sibling);
            if (!block.field().isEmpty()) {
                ids.computeIfAbsent(block.field(), _ -> new HashSet<>()).addAll(block.ids());
            }
        }
        return ids;
    }

    /** The blocks that hide no increment among these siblings. */
    static List<Sibling> idle(Siblings siblings) {
        List<Sibling> blocks = allIn(siblings);
        Map<String, Set<IdBlock.IdHash>> hidden = removedIds(siblings);
        Map<String, Set<IdBlock.IdHash>> present = new HashMap<>();
        for (int i = 0; !hidden.isEmpty() && i < siblings.values().size(); i++) {
            Sibling sibling = siblings.values().get(i);
            Subtotal total = sibling.value().isCounterTotal() ? Subtotal.of(sibling) : null;
            if (total != null && total.ids() != null && hidden.containsKey(total.field())) {
                present.computeIfAbsent(total.field(), _ -> new HashSet<>())
                        .addAll(Objects.requireNonNull(total.ids()).ids());
            }
        }
        return blocks.stream()
                .filter(sibling -> {
                    IdBlock block = IdBlock.ofReceipts(sibling);
                    return block.ids().stream()
                            .noneMatch(present.getOrDefault(block.field(), Set.of())::contains);
                })
                .toList();
    }
}
