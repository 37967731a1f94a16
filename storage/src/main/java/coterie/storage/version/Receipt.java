package coterie.storage.version;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proof that a map has applied the update with a request id. Receipts are stored in blocks,
 * which outlive the entries of their updates: see {@code MapReceipts}.
 *
 * @param idHash identifies the request id
 * @param digest identifies the changes, so that another update with the same id is detected
 */
public record Receipt(long idHash, int digest) {

    /** The offset of a block's count, after its revision, its kind and its empty field name. */
    private static final int COUNT_OFFSET = 3;

    private static final int BYTES = Long.BYTES + Integer.BYTES;

    static final int BLOCK_HASH = EntryLayout.identityHash(new byte[] {0, EntryLayout.RECEIPTS, 0});

    /** The tag of the update's entries. No context cancels it. */
    public Attempt toTag() {
        return new Attempt(idHash, (digest >>> 2) + 1);
    }

    /** The blocks of receipts among a map's siblings. */
    public static List<Sibling> blocksIn(List<Sibling> siblings) {
        if (EntryCounts.of(siblings).receipts() == 0) {
            return List.of();
        }
        List<Sibling> candidates =
                siblings instanceof PackedEntries packed
                        ? packed.select(hash -> hash == BLOCK_HASH)
                        : siblings;
        return candidates.stream().filter(Receipt::isBlock).toList();
    }

    private static boolean isBlock(Sibling sibling) {
        return sibling.value().isReceiptBlock()
                && ((Content) sibling.value()).bytes()[COUNT_OFFSET - 1] == 0;
    }

    static List<Receipt> allIn(Sibling block) {
        ByteBuffer bytes =
                ByteBuffer.wrap(((Content) block.value()).bytes()).position(COUNT_OFFSET);
        List<Receipt> receipts = new ArrayList<>();
        for (int remaining = bytes.get(); remaining > 0; remaining--) {
            receipts.add(new Receipt(bytes.getLong(), bytes.getInt()));
        }
        return receipts;
    }

    /** The block's receipt for this request id, whatever its digest, or null. */
    public @Nullable Receipt findIdIn(Sibling block) {
        ByteBuffer bytes = ByteBuffer.wrap(((Content) block.value()).bytes());
        for (int i = 0, count = bytes.get(COUNT_OFFSET); i < count; i++) {
            int offset = COUNT_OFFSET + 1 + i * BYTES;
            if (bytes.getLong(offset) == idHash) {
                return new Receipt(idHash, bytes.getInt(offset + Long.BYTES));
            }
        }
        return null;
    }
}
