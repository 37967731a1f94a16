package coterie.storage.version;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Inspects an encoded map entry without decoding it. An entry begins with a varint revision, a kind
 * byte and a field name. In a counter's entry, the request id follows. A share that extends an
 * earlier version has a flag in its kind, and ends with the counter of its origin.
 */
public final class EntryLayout {

    /** The kind of an entry that holds several increments with their request ids. */
    public static final int ID_BLOCK = 4;

    /** The kind of the sibling that holds a map's expiry. Its field name is empty. */
    static final int EXPIRY_MARKER = 5;

    /** The kind of the sibling that records what a removal has seen of a counter's share. */
    public static final int COUNTER_REMOVAL = 6;

    /** The kind of a block of receipts, or of the ids of a counter's removed increments. */
    public static final int RECEIPTS = 7;

    static final int EXPIRY_MARKER_HASH = identityHash(new byte[] {0, EXPIRY_MARKER, 0});

    /** Stands in for the {@link #identityHash} of a tombstone. */
    public static final int TOMBSTONE_HASH = 0;

    private static final int COUNTER = 0;
    private static final int SET = 1;
    private static final int HAS_ORIGIN = 0x40;
    private static final int FIELD_MASK = 0xFFFF_0000;
    private static final int HASH_MULTIPLIER = 0x9E37_79B1;

    private EntryLayout() {}

    /** Whether the other methods can read these bytes. */
    static boolean isWellFormed(byte[] entry) {
        return identityEnd(entry) <= entry.length;
    }

    public static boolean isIdBlock(byte[] entry) {
        return kind(entry) == ID_BLOCK;
    }

    static boolean isExpiryMarker(byte[] entry) {
        return kind(entry) == EXPIRY_MARKER;
    }

    static boolean isReceiptBlock(byte[] entry) {
        return kind(entry) == RECEIPTS;
    }

    static boolean isCounterRemoval(byte[] entry) {
        return kind(entry) == COUNTER_REMOVAL;
    }

    /** Whether this map entry names an earlier version of itself. */
    private static boolean hasOrigin(byte[] entry) {
        return (byteAt(entry, varintEnd(entry, 0)) & HAS_ORIGIN) != 0;
    }

    /** The dot of a map entry's first version, which is its own unless it names another. */
    public static Dot originOf(Sibling sibling) {
        byte[] entry = ((Content) sibling.value()).bytes();
        return hasOrigin(entry)
                ? new Dot(
                        sibling.dot().actor(),
                        ByteBuffer.wrap(entry).getLong(entry.length - Long.BYTES))
                : sibling.dot();
    }

    /** Makes a new entry the next version of one by the same actor. */
    public static Content extending(Sibling previous, Content next) {
        byte[] entry = Arrays.copyOf(next.bytes(), next.sizeBytes() + Long.BYTES);
        entry[varintEnd(entry, 0)] |= HAS_ORIGIN;
        ByteBuffer.wrap(entry).putLong(next.sizeBytes(), originOf(previous).counter());
        return new Content(Content.MAP_ENTRY_TYPE, entry);
    }

    /** The entry as it would be without an earlier version. */
    public static byte[] withoutOrigin(byte[] entry) {
        if (!hasOrigin(entry)) {
            return entry;
        }
        byte[] plain = Arrays.copyOf(entry, entry.length - Long.BYTES);
        plain[varintEnd(plain, 0)] = (byte) kind(entry);
        return plain;
    }

    static boolean isCounterTotal(byte[] entry) {
        return kind(entry) == COUNTER || isIdBlock(entry);
    }

    /** Whether the value is a running total or a block of increments, which its actor extends. */
    public static boolean isShare(Value value) {
        return value.isCounterTotal()
                && value.revision() == 0
                && (isIdBlock(((Content) value).bytes()) || !holdsRequestIds(value));
    }

    /** Whether the value is an increment with a request id, or a block of them. */
    public static boolean holdsRequestIds(Value value) {
        return value.isCounterTotal()
                && value instanceof Content content
                && (isIdBlock(content.bytes())
                        || byteAt(content.bytes(), fieldEnd(content.bytes())) != 0);
    }

    /**
     * A hash of the kind, the field, and the set element or request id. It only narrows a search,
     * so a collision costs no more than decoding an entry.
     */
    public static int identityHash(byte[] entry) {
        int kindOffset = varintEnd(entry, 0);
        return fieldPart(hash(0, entry, kindOffset + 1, fieldEnd(entry)))
                | hash(kind(entry), entry, kindOffset + 1, identityEnd(entry)) >>> Short.SIZE;
    }

    /** The part of an {@link #identityHash} that all entries of a field share. */
    public static int fieldPart(int identityHash) {
        return identityHash & FIELD_MASK;
    }

    private static int hash(int seed, byte[] bytes, int from, int to) {
        int hash = seed * HASH_MULTIPLIER;
        for (int i = from; i < to; i++) {
            hash = (hash + bytes[i]) * HASH_MULTIPLIER;
        }
        return hash;
    }

    private static int kind(byte[] entry) {
        return byteAt(entry, varintEnd(entry, 0)) & ~HAS_ORIGIN;
    }

    private static int fieldEnd(byte[] entry) {
        return textEnd(entry, varintEnd(entry, 0) + 1);
    }

    private static int identityEnd(byte[] entry) {
        return switch (kind(entry)) {
            case COUNTER -> textEnd(entry, fieldEnd(entry));
            case SET -> Math.max(fieldEnd(entry), entry.length);
            default -> fieldEnd(entry);
        };
    }

    /** The length of a name or a request id has at most two bytes. */
    private static int textEnd(byte[] entry, int offset) {
        int first = byteAt(entry, offset);
        return first >= 0
                ? offset + 1 + first
                : offset + 2 + (first & 0x7F) + ((byteAt(entry, offset + 1) & 0xFF) << 7);
    }

    private static int varintEnd(byte[] entry, int offset) {
        int last = offset;
        while (byteAt(entry, last) < 0) {
            last++;
        }
        return last + 1;
    }

    private static int byteAt(byte[] entry, int offset) {
        return offset < entry.length ? entry[offset] : 0;
    }
}
