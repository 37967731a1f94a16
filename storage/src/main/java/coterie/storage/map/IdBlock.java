package coterie.storage.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Content;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.Sibling;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A map entry that holds several increments of one counter, each with a hash of its request id.
 * Like a running total, it is extended only by its actor, under a new dot. {@link MapReceipts} have
 * the same layout, with the kind 7 and amounts of 0.
 *
 * <pre>
 * varint  revision, 0
 * u8      kind, 4
 * text    field
 * u8      count
 * the first 12 bytes of the SHA-256 of each id, and then each amount as a zigzag varint
 * </pre>
 */
public final class IdBlock {

    /**
     * The most ids in a block. An increment sends its whole block to the other replicas, so this
     * bounds the size of that message.
     */
    static final int MAX_IDS = 64;

    /**
     * An actor starts a new block if its latest one was written longer ago than this. A block thus
     * stops changing long before it can be listed for folding.
     */
    private static final long MAX_OPEN_MILLIS = CounterFolding.RETRY_WINDOW_MILLIS / 2;

    private static final int HASH_BYTES = Long.BYTES + Integer.BYTES;

    private final String field;
    private final ByteBuffer bytes;
    private final int hashesOffset;
    private final int size;

    /** The first 96 bits of a request id's SHA-256. */
    public record IdHash(long high, int low) {
        public static IdHash of(String requestId) {
            try {
                MessageDigest sha = MessageDigest.getInstance("SHA-256");
                ByteBuffer digest = ByteBuffer.wrap(sha.digest(requestId.getBytes(UTF_8)));
                return new IdHash(digest.getLong(), digest.getInt());
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("SHA-256 is not available", e);
            }
        }
    }

    private IdBlock(byte[] entry) {
        bytes = ByteBuffer.wrap(entry);
        try {
            Input in = new Input(bytes);
            in.skip(2);
            field = in.text();
            size = in.u8();
            hashesOffset = entry.length - in.remaining();
        } catch (MalformedException e) {
            throw new IllegalStateException("a block of request ids is malformed", e);
        }
    }

    public static IdBlock empty(String field) {
        return empty(EntryLayout.ID_BLOCK, field);
    }

    static IdBlock emptyForReceipts(String field) {
        return empty(EntryLayout.RECEIPTS, field);
    }

    static IdBlock ofReceipts(Sibling sibling) {
        return new IdBlock(((Content) sibling.value()).bytes());
    }

    private static IdBlock empty(int kind, String field) {
        Output out = new Output(field.length());
        out.varint(0);
        out.u8(kind);
        out.text(field);
        out.u8(0);
        return new IdBlock(out.toBytes());
    }

    /** The block that a sibling holds, or null if it holds something else. */
    public static @Nullable IdBlock of(Sibling sibling) {
        return sibling.value() instanceof Content content
                        && content.isMapEntry()
                        && EntryLayout.isIdBlock(content.bytes())
                ? new IdBlock(EntryLayout.withoutOrigin(content.bytes()))
                : null;
    }

    public IdBlock plus(IdHash id, long amount) {
        Output out = new Output(bytes.limit() + 2 * HASH_BYTES);
        out.bytes(Arrays.copyOf(bytes.array(), hashesOffset - 1));
        out.u8(size + 1);
        out.bytes(Arrays.copyOfRange(bytes.array(), hashesOffset, amountsOffset()));
        out.u64(id.high());
        out.u32(id.low());
        out.bytes(Arrays.copyOfRange(bytes.array(), amountsOffset(), bytes.limit()));
        out.varint((amount << 1) ^ (amount >> (Long.SIZE - 1)));
        return new IdBlock(out.toBytes());
    }

    /** The block of the increments whose indexes pass the test. */
    IdBlock filter(IntPredicate isKept) {
        if (IntStream.range(0, size).allMatch(isKept)) {
            return this;
        }
        long[] amounts = new long[size];
        readAmounts(amounts);
        IdBlock rest = empty(field);
        for (int i = 0; i < size; i++) {
            rest = isKept.test(i) ? rest.plus(id(i), amounts[i]) : rest;
        }
        return rest;
    }

    IdHash id(int index) {
        return new IdHash(hashHigh(index), hashLow(index));
    }

    List<IdHash> ids() {
        return IntStream.range(0, size).mapToObj(this::id).toList();
    }

    /** The amount of the increment with this id, if the block has it. */
    public OptionalLong amountOf(IdHash id) {
        for (int i = 0; i < size; i++) {
            if (hashHigh(i) == id.high() && hashLow(i) == id.low()) {
                long[] amounts = new long[size];
                readAmounts(amounts);
                return OptionalLong.of(amounts[i]);
            }
        }
        return OptionalLong.empty();
    }

    public String field() {
        return field;
    }

    /** Whether its actor may extend the block, which this sibling holds. */
    public boolean isOpen(Sibling sibling, long nowMillis) {
        return size < MAX_IDS && Math.abs(nowMillis - sibling.writtenAtMillis()) <= MAX_OPEN_MILLIS;
    }

    public Content toContent() {
        return new Content(Content.MAP_ENTRY_TYPE, bytes.array());
    }

    int size() {
        return size;
    }

    long hashHigh(int index) {
        return bytes.getLong(hashesOffset + index * HASH_BYTES);
    }

    int hashLow(int index) {
        return bytes.getInt(hashesOffset + index * HASH_BYTES + Long.BYTES);
    }

    /** Decodes the amounts into the start of an array. */
    void readAmounts(long[] amounts) {
        Input in = new Input(bytes.array(), amountsOffset(), bytes.limit() - amountsOffset());
        try {
            for (int i = 0; i < size; i++) {
                long zigzag = in.varint();
                amounts[i] = (zigzag >>> 1) ^ -(zigzag & 1);
            }
        } catch (MalformedException e) {
            throw new IllegalStateException("a block of request ids is malformed", e);
        }
    }

    private int amountsOffset() {
        return hashesOffset + size * HASH_BYTES;
    }
}
