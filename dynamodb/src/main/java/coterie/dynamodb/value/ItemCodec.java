package coterie.dynamodb.value;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Encodes items in a binary storage format, because their JSON can be seven times as large.
 *
 * <p>An item or map is a varint count, then each name and value. A value is its type's tag, then a
 * scalar's varint length and bytes, or a varint count and the elements. Elements of sets have no
 * tag.
 */
public final class ItemCodec {
    private ItemCodec() {}

    public static void encode(Output out, Item item) {
        out.varint(item.attributes().size());
        item.attributes()
                .forEach((name, value) -> {
                    out.text(name);
                    encodeValue(out, value);
                });
    }

    private static void encodeValue(Output out, AttributeValue value) {
        out.u8(value.type().tag);
        switch (value) {
            case Scalar scalar -> encodeScalar(out, scalar);
            case MapValue map -> encode(out, map.item());
            case SetValue set -> {
                out.varint(set.elements().size());
                set.elements().forEach(element -> encodeScalar(out, element));
            }
            case ListValue list -> {
                out.varint(list.elements().size());
                list.elements().forEach(element -> encodeValue(out, element));
            }
        }
    }

    private static void encodeScalar(Output out, Scalar scalar) {
        out.varint(scalar.bytes().length);
        out.bytes(scalar.bytes());
    }

    public static Item decode(Input in) throws MalformedException {
        return decode(in, 1);
    }

    private static Item decode(Input in, int depth) throws MalformedException {
        SortedMap<String, AttributeValue> attributes = new TreeMap<>();
        for (int remaining = in.count(3); remaining > 0; remaining--) {
            attributes.put(in.text(), decodeValue(in, depth));
        }
        return Item.of(attributes);
    }

    private static AttributeValue decodeValue(Input in, int depth) throws MalformedException {
        int tag = in.u8();
        if (tag < 1 || tag > AttributeType.ALL.size() || depth > AttributeValue.MAX_DEPTH) {
            throw new MalformedException(
                    "unknown type or excessive nesting: tag " + tag + " at depth " + depth);
        }
        AttributeType type = AttributeType.ALL.get(tag - 1);
        return switch (type) {
            case S, N, B, BOOL, NULL -> decodeScalar(in, type);
            case M -> new MapValue(decode(in, depth + 1));
            case SS, NS, BS -> {
                SortedSet<Scalar> elements = new TreeSet<>();
                for (int remaining = in.count(1); remaining > 0; remaining--) {
                    elements.add(decodeScalar(in, type.elementType()));
                }
                yield new SetValue(type, elements);
            }
            case L -> {
                List<AttributeValue> elements = new ArrayList<>();
                for (int remaining = in.count(2); remaining > 0; remaining--) {
                    elements.add(decodeValue(in, depth + 1));
                }
                yield ListValue.of(elements);
            }
        };
    }

    private static Scalar decodeScalar(Input in, AttributeType type) throws MalformedException {
        byte[] bytes = in.bytes(in.count(1));
        if (type == AttributeType.N && !Decimals.isDecodable(bytes)) {
            throw new MalformedException("a stored number has an invalid encoding");
        }
        return new Scalar(type, bytes);
    }
}
