package coterie.dynamodb.store;

import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.register.Condition;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.ItemCodec;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Content;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * An item as it was read. Its stored form is a format byte, a varint count of index entries, each
 * entry's index id and nonce, and the attributes.
 *
 * @param item empty if there is none, or it has expired
 * @param indexEntryNonces identify the item's current entry in each index, by the index's id
 * @param unchanged the condition that nobody has written the item since
 */
public record StoredItem(
        Item item, Map<Long, Long> indexEntryNonces, ItemExpiry expiry, Condition unchanged) {
    private static final int FORMAT = 1;

    static final StoredItem ABSENT =
            new StoredItem(Item.EMPTY, Map.of(), ItemExpiry.NEVER, Condition.Absent.ABSENT);

    /** A placeholder for the old item in a blind write, which does not read it. */
    static final StoredItem UNREAD =
            new StoredItem(Item.EMPTY, Map.of(), ItemExpiry.NEVER, Condition.Always.ALWAYS);

    static StoredItem of(Table table, @Nullable Found found) {
        if (found == null || !hasExpired(table, found.content())) {
            return evenIfExpired(found);
        }
        // Its index entries expire by themselves.
        return new StoredItem(
                Item.EMPTY,
                Map.of(),
                ItemExpiry.of(found.content()),
                new Condition.Unchanged(found.version()));
    }

    static StoredItem evenIfExpired(@Nullable Found found) {
        return found == null
                ? ABSENT
                : decode(found.content(), new Condition.Unchanged(found.version()));
    }

    /** Whether an item or index entry has expired, although storage still has it. */
    public static boolean hasExpired(Table table, Content content) {
        return ItemExpiry.of(content).hasPassed(table);
    }

    /** Decodes the attributes of a stored item, even if it has expired. */
    public static Item attributesOf(Content content) {
        return decode(content, Condition.Always.ALWAYS).item();
    }

    private static StoredItem decode(Content content, Condition unchanged) {
        try {
            Input in = new Input(content.bytes());
            int format = in.u8();
            if (format != FORMAT) {
                throw new MalformedException("unknown format " + format);
            }
            Map<Long, Long> indexEntryNonces = new HashMap<>();
            for (int remaining = in.count(2 * Long.BYTES); remaining > 0; remaining--) {
                indexEntryNonces.put(in.u64(), in.u64());
            }
            return new StoredItem(
                    ItemCodec.decode(in), indexEntryNonces, ItemExpiry.of(content), unchanged);
        } catch (MalformedException e) {
            throw new IllegalStateException("a stored item cannot be decoded", e);
        }
    }

    static Content encode(Item item, SortedMap<Long, Long> indexEntryNonces, ItemExpiry expiry) {
        Output out = new Output((int) (item.sizeBytes() + 4 * item.valueCount()) + 64);
        out.u8(FORMAT);
        out.varint(indexEntryNonces.size());
        indexEntryNonces.forEach((index, nonce) -> {
            out.u64(index);
            out.u64(nonce);
        });
        ItemCodec.encode(out, item);
        return expiry.applyTo(out.toBytes());
    }

    /** Whether the item references this index entry. An entry's key ends with its nonce. */
    boolean references(Key entry) {
        return indexEntryNonces.containsValue(
                ByteBuffer.wrap(entry.bytes()).getLong(entry.bytes().length - Long.BYTES));
    }
}
