package coterie.storage.map;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Receipt;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes a map update. It can have hundreds of thousands of removals, so those stay
 * encoded until the storage writer needs them, and an event loop only copies their bytes.
 */
public final class MapUpdateCodec {

    private static final int MIN_ENTRY_BYTES = 3;

    /** Stands for the expiry of an update that has none, if further fields follow. */
    private static final long NO_EXPIRY = -1;

    private static final int EXPIRES_ONLY_IF_NEW = 1;
    private static final int HAS_RECEIPT = 2;

    private MapUpdateCodec() {}

    /** Returns an equal update that is cheap to hold and to encode. */
    public static MapUpdate withEncodedRemovals(MapUpdate update) {
        try {
            return update.hasRemovals() ? decode(encode(update)) : update;
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    public static byte[] encode(MapUpdate update) {
        Output out = new Output();
        out.u32(update.maxBytes());
        encodeList(out, update.added(), MapUpdateCodec::encodeEntries);
        encodeList(out, update.removed(), MapUpdateCodec::encodeEntries);
        encodeList(out, update.removedFields(), (to, fields) -> fields.forEach(to::text));
        Receipt receipt = update.receipt();
        int flags =
                (update.expiresOnlyIfNew() ? EXPIRES_ONLY_IF_NEW : 0)
                        | (receipt == null ? 0 : HAS_RECEIPT);
        if (flags == 0) {
            update.expiresAtMillis().ifPresent(out::u64);
        } else {
            out.u64(update.expiresAtMillis().orElse(NO_EXPIRY));
            out.u8(flags);
        }
        if (receipt != null) {
            out.u64(receipt.idHash());
            out.u32(receipt.digest());
        }
        return out.toBytes();
    }

    private static <T> void encodeList(
            Output out, List<T> list, BiConsumer<Output, List<T>> encoder) {
        out.varint(list.size());
        if (list instanceof EncodedList<T> encoded) {
            out.bytes(encoded.bytes);
        } else {
            encoder.accept(out, list);
        }
    }

    /** An empty name repeats the previous field, so that an update is no larger than its JSON. */
    private static void encodeEntries(Output out, List<MapEntry> entries) {
        String field = "";
        for (MapEntry entry : entries) {
            entry.kind().encode(out);
            out.text(entry.field().equals(field) ? "" : entry.field());
            out.text(entry.text());
            if (entry.kind() == MapEntry.Kind.COUNTER) {
                out.u64(entry.total().longValueExact());
            }
            field = entry.field();
        }
    }

    public static MapUpdate decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int maxBytes = in.u32();
        List<MapEntry> added = decodeEntries(in, in.count(MIN_ENTRY_BYTES));
        List<MapEntry> removed =
                skipList(bytes, in, MapUpdateCodec::skipEntry, MapUpdateCodec::decodeEntries);
        List<String> cleared =
                skipList(bytes, in, MapUpdateCodec::skipText, MapUpdateCodec::decodeFields);
        MapUpdate update = new MapUpdate(added, removed, cleared, maxBytes);
        if (in.remaining() == 0) {
            return update;
        }
        long millis = in.u64();
        int flags = in.remaining() == 0 ? 0 : in.u8();
        if (millis != NO_EXPIRY || flags == 0) {
            if (millis < 0 || (millis > Value.MAX_EXPIRY_MILLIS && millis != Value.NEVER)) {
                throw new MalformedException("expiry time is out of range: " + millis + " ms");
            }
            update = update.expiringAt(millis);
        }
        return ((flags & EXPIRES_ONLY_IF_NEW) == 0 ? update : update.keepingExpiry())
                .withReceipt((flags & HAS_RECEIPT) == 0 ? null : new Receipt(in.u64(), in.u32()));
    }

    /** Checks a list's layout, so that decoding it later cannot fail. */
    private static <T> List<T> skipList(byte[] bytes, Input in, Skipper skipper, Decoder<T> decoder)
            throws MalformedException {
        int count = in.count(1);
        int start = bytes.length - in.remaining();
        for (int i = 0; i < count; i++) {
            skipper.skip(in);
        }
        return count == 0
                ? List.of()
                : new EncodedList<>(
                        Arrays.copyOfRange(bytes, start, bytes.length - in.remaining()),
                        count,
                        decoder);
    }

    private static void skipEntry(Input in) throws MalformedException {
        MapEntry.Kind kind = MapEntry.Kind.decode(in);
        skipText(in);
        skipText(in);
        in.skip(kind == MapEntry.Kind.COUNTER ? Long.BYTES : 0);
    }

    private static void skipText(Input in) throws MalformedException {
        in.skip(in.count(1));
    }

    private static List<MapEntry> decodeEntries(Input in, int count) throws MalformedException {
        List<MapEntry> entries = new ArrayList<>(count);
        String field = "";
        while (entries.size() < count) {
            MapEntry.Kind kind = MapEntry.Kind.decode(in);
            String name = in.text();
            field = name.isEmpty() ? field : name;
            String text = in.text();
            long amount = kind == MapEntry.Kind.COUNTER ? in.u64() : 0;
            entries.add(new MapEntry(kind, field, text, BigInteger.valueOf(amount), 0));
        }
        return entries;
    }

    private static List<String> decodeFields(Input in, int count) throws MalformedException {
        List<String> fields = new ArrayList<>(count);
        while (fields.size() < count) {
            fields.add(in.text());
        }
        return fields;
    }

    private interface Skipper {
        void skip(Input in) throws MalformedException;
    }

    private interface Decoder<T> {
        List<T> decode(Input in, int count) throws MalformedException;
    }

    /** A list that is decoded when an element is first needed. */
    private static final class EncodedList<T> extends AbstractList<T> {
        private final byte[] bytes;
        private final int size;
        private final Decoder<T> decoder;
        private volatile @Nullable List<T> decoded;

        EncodedList(byte[] bytes, int size, Decoder<T> decoder) {
            this.bytes = bytes;
            this.size = size;
            this.decoder = decoder;
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        public T get(int index) {
            List<T> elements = decoded;
            if (elements == null) {
                elements = decodeAll();
                decoded = elements;
            }
            return elements.get(index);
        }

        /** Does not keep the elements, which take many times the memory of their bytes. */
        @Override
        public void forEach(Consumer<? super T> action) {
            decodeAll().forEach(action);
        }

        private List<T> decodeAll() {
            try {
                return decoder.decode(new Input(bytes), size);
            } catch (MalformedException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
