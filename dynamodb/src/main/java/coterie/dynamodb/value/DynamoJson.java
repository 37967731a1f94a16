package coterie.dynamodb.value;

import static coterie.dynamodb.value.DynamoException.validation;

import java.io.ByteArrayOutputStream;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Writes JSON trees, which may hold items and attribute values as POJO nodes. */
public final class DynamoJson {
    private static final ObjectMapper MAPPER =
            JsonMapper.builderWithJackson2Defaults()
                    .addModule(
                            new SimpleModule()
                                    .addSerializer(Item.class, new Serializer())
                                    .addSerializer(AttributeValue.class, new Serializer()))
                    .build();

    private static final ObjectWriter WRITER = MAPPER.writer();

    /**
     * A number that counts as two bytes can print as 130 digits, so the item size limits do not
     * bound the JSON size.
     */
    private static final int MAX_BYTES = 64 << 20;

    private DynamoJson() {}

    public static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    public static ArrayNode array() {
        return MAPPER.createArrayNode();
    }

    public static byte[] bytes(JsonNode tree) {
        return write(WRITER, tree);
    }

    private static byte[] write(ObjectWriter writer, JsonNode tree) {
        try {
            ByteArrayOutputStream out = new BoundedOutput();
            writer.writeValue(out, tree);
            return out.toByteArray();
        } catch (JacksonException e) {
            throw e.getCause() instanceof DynamoException tooLarge ? tooLarge : e;
        }
    }

    /** Bytes that do not depend on the order of fields. */
    public static byte[] canonicalBytes(JsonNode tree) {
        return write(WRITER.with(JsonNodeFeature.WRITE_PROPERTIES_SORTED), tree);
    }

    /** Parses a trusted JSON object that Coterie itself has stored. */
    public static ObjectNode parse(byte[] json) {
        return (ObjectNode) MAPPER.readTree(json);
    }

    private static final class BoundedOutput extends ByteArrayOutputStream {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            if (count + length > MAX_BYTES) {
                throw validation(
                        "The items take more than {} MiB as JSON; use fewer in one request",
                        MAX_BYTES >> 20);
            }
            super.write(bytes, offset, length);
        }
    }

    private static final class Serializer extends ValueSerializer<Object> {
        @Override
        public void serialize(Object value, JsonGenerator json, SerializationContext provider) {
            if (value instanceof Item item) {
                writeItem(json, item);
            } else {
                writeValue(json, (AttributeValue) value);
            }
        }
    }

    private static void writeItem(JsonGenerator json, Item item) {
        json.writeStartObject();
        for (Map.Entry<String, AttributeValue> attribute : item.attributes().entrySet()) {
            json.writeName(attribute.getKey());
            writeValue(json, attribute.getValue());
        }
        json.writeEndObject();
    }

    private static void writeValue(JsonGenerator json, AttributeValue value) {
        json.writeStartObject();
        json.writeName(value.type().name());
        switch (value) {
            case Scalar scalar -> writeScalar(json, scalar);
            case MapValue map -> writeItem(json, map.item());
            case SetValue set -> {
                json.writeStartArray();
                for (Scalar element : set.elements()) {
                    writeScalar(json, element);
                }
                json.writeEndArray();
            }
            case ListValue list -> {
                json.writeStartArray();
                for (AttributeValue element : list.elements()) {
                    writeValue(json, element);
                }
                json.writeEndArray();
            }
        }
        json.writeEndObject();
    }

    private static void writeScalar(JsonGenerator json, Scalar scalar) {
        switch (scalar.type()) {
            case S -> json.writeUTF8String(scalar.bytes(), 0, scalar.bytes().length);
            case N -> json.writeString(scalar.text());
            case B -> json.writeBinary(scalar.bytes());
            default -> json.writeBoolean(!scalar.equals(Scalar.FALSE));
        }
    }
}
