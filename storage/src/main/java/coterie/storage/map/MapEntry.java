package coterie.storage.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Content;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.Sibling;
import java.math.BigInteger;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a map: a partial total of a counter, an element of a set, a register's value or an
 * enabled flag.
 *
 * @param text the element, the register's JSON, or the request id of an increment; otherwise empty
 * @param total a counter's partial total, otherwise zero
 * @param revision how often other totals have been added into this entry; see {@link
 *     CounterFolding}
 */
public record MapEntry(Kind kind, String field, String text, BigInteger total, long revision) {

    public static final int MAX_FIELD_BYTES = 255;
    public static final int MAX_ELEMENT_BYTES = 1_024;

    /**
     * The ordinals are stored. The number 4 belongs to {@link IdBlock}, 5 to expiry markers, and 6
     * to removals.
     */
    public enum Kind {
        COUNTER,
        SET,
        REGISTER,
        FLAG;

        private static final List<Kind> ALL = List.of(values());

        public void encode(Output out) {
            out.u8(ALL.indexOf(this));
        }

        public static Kind decode(Input in) throws MalformedException {
            int number = in.u8();
            if (number >= ALL.size()) {
                throw new MalformedException("map entry has unknown kind " + number);
            }
            return ALL.get(number);
        }
    }

    /**
     * An increment.
     *
     * @param requestId empty for an amount that goes into a running total
     */
    public static MapEntry counter(String field, String requestId, long amount) {
        return new MapEntry(Kind.COUNTER, field, requestId, BigInteger.valueOf(amount), 0);
    }

    public static MapEntry element(String field, String element) {
        return new MapEntry(Kind.SET, field, element, BigInteger.ZERO, 0);
    }

    public static MapEntry register(String field, String json) {
        return new MapEntry(Kind.REGISTER, field, json, BigInteger.ZERO, 0);
    }

    public static MapEntry flag(String field) {
        return new MapEntry(Kind.FLAG, field, "", BigInteger.ZERO, 0);
    }

    public boolean hasRequestId() {
        return kind == Kind.COUNTER && !text.isEmpty();
    }

    /** Whether this is a counter total that the replica which wrote it may still increase. */
    public boolean isRunningTotal() {
        return kind == Kind.COUNTER && text.isEmpty() && revision == 0;
    }

    /**
     * Groups the entries that describe the same set element, flag, register or request id. All
     * totals of a counter that have no request id share one identity.
     */
    public record Identity(Kind kind, String field, String detail) implements Comparable<Identity> {
        private static final Comparator<Identity> ORDER =
                Comparator.comparing(Identity::detail)
                        .thenComparing(Identity::field)
                        .thenComparing(Identity::kind);

        /**
         * Lets a hash table keep colliding identities in a sorted tree, so that a client cannot
         * slow it down with strings that have equal hash codes.
         */
        @Override
        public int compareTo(Identity other) {
            return ORDER.compare(this, other);
        }
    }

    public Identity identity() {
        return new Identity(kind, field, kind == Kind.REGISTER ? "" : text);
    }

    public MapEntry plus(MapEntry other) {
        return new MapEntry(kind, field, text, total.add(other.total), revision);
    }

    public Content toContent() {
        Output out = new Output(field.length() + text.length());
        out.varint(revision);
        kind.encode(out);
        out.text(field);
        if (kind == Kind.COUNTER) {
            out.text(text);
            out.bytes(total.toByteArray());
        } else {
            out.bytes(text.getBytes(UTF_8));
        }
        return new Content(Content.MAP_ENTRY_TYPE, out.toBytes());
    }

    /**
     * The entry that a sibling holds, or null if it is a tombstone, a plain value, an expiry
     * marker, a removal or an {@link IdBlock}.
     */
    public static @Nullable MapEntry of(Sibling sibling) {
        if (!(sibling.value() instanceof Content content)
                || !content.isFieldEntry()
                || EntryLayout.isIdBlock(content.bytes())) {
            return null;
        }
        try {
            Input in = new Input(EntryLayout.withoutOrigin(content.bytes()));
            long revision = in.varint();
            Kind kind = Kind.decode(in);
            String field = in.text();
            return kind == Kind.COUNTER
                    ? new MapEntry(
                            kind,
                            field,
                            in.text(),
                            new BigInteger(in.bytes(in.remaining())),
                            revision)
                    : new MapEntry(
                            kind,
                            field,
                            new String(in.bytes(in.remaining()), UTF_8),
                            BigInteger.ZERO,
                            revision);
        } catch (MalformedException e) {
            throw new IllegalStateException("the entry " + sibling.dot() + " is malformed", e);
        }
    }
}
