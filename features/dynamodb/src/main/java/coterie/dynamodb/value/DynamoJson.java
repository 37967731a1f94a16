package coterie.dynamodb.value;

import static coterie.dynamodb.value.DynamoException.validation;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/** Writes JSON trees, which may hold items and attribute values as POJO nodes. */
public final class DynamoJson {
    private static final ObjectMapper MAPPER =
            new ObjectMapper()
                    .registerModule(
                            new SimpleModule()
                                    .addSerializer(Item.class, new Serializer())
                                    .addSerializer(AttributeValue.class, new Serializer()));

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
        } catch (IOException e) {
            throw e.getCause() instanceof DynamoException tooLarge
                    ? tooLarge
                    : new UncheckedIOException(e);
        }
    }

    /** Bytes that do not depend on the order of fields. */
    public static byte[] canonicalBytes(JsonNode tree) {
        return write(WRITER.with(JsonNodeFeature.WRITE_PROPERTIES_SORTED), tree);
    }

    /** Parses a trusted JSON object that Coterie itself has stored. */
    public static ObjectNode parse(byte[] json) {
        try {
            return (ObjectNode) MAPPER.readTree(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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

    private static final class Serializer extends JsonSerializer<Object> {
        @Override
        public void serialize(Object value, JsonGenerator json, SerializerProvider provider)
                throws IOException {
            if (value instanceof Item item) {
                writeItem(json, item);
            } else {
                writeValue(json, (AttributeValue) value);
            }
        }
    }

    private static void writeItem(JsonGenerator json, Item item) throws IOException {
        json.writeStartObject();
        for (Map.Entry<String, AttributeValue> attribute : item.attributes().entrySet()) {
            json.writeFieldName(attribute.getKey());
            writeValue(json, attribute.getValue());
        }
        json.writeEndObject();
    }

    private static void writeValue(JsonGenerator json, AttributeValue value) throws IOException {
        json.writeStartObject();
        json.writeFieldName(value.type().name());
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

    private static void writeScalar(JsonGenerator json, Scalar scalar) throws IOException {
        switch (scalar.type()) {
            case S -> json.writeUTF8String(scalar.bytes(), 0, scalar.bytes().length);
            case N -> json.writeString(scalar.text());
            case B -> json.writeBinary(scalar.bytes());
            default -> json.writeBoolean(!scalar.equals(Scalar.FALSE));
        }
    }
}
