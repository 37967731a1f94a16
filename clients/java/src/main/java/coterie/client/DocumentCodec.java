package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/** Extracts the exact bytes of the values embedded in the API's JSON documents. */
final class DocumentCodec {

    /**
     * Raises Jackson's default limits, because a value can be longer, and embedding it in a
     * document nests it deeper.
     */
    static final JsonMapper JSON =
            JsonMapper.builder(
                            JsonFactory.builderWithJackson2Defaults()
                                    .streamReadConstraints(
                                            StreamReadConstraints.builder()
                                                    .maxStringLength(Integer.MAX_VALUE)
                                                    .maxNestingDepth(2_000)
                                                    .build())
                                    .streamWriteConstraints(
                                            StreamWriteConstraints.builder()
                                                    .maxNestingDepth(1_000)
                                                    .build())
                                    .build())
                    .configureForJackson2()
                    .build();

    /** Bounds the recursion on a malformed response. */
    private static final int MAX_SIBLING_DEPTH = 16;

    private DocumentCodec() {}

    /** A key with its values. The list is empty if the key is absent. */
    record Entry(String key, List<StoredValue> values, @Nullable String version) {

        /** The value of a strong key or of a sibling, which have at most one. */
        Optional<StoredValue> value() {
            return values.stream().findFirst();
        }
    }

    /** Reads the entries of the document's only array, such as its siblings. */
    static List<Entry> readEntries(byte[] document) {
        List<Entry> entries = new ArrayList<>();
        try (JsonParser parser = JSON.createParser(document)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.START_OBJECT
                        && parser.streamReadContext().getParent().inArray()) {
                    entries.add(readEntry(parser, document));
                }
            }
        } catch (IOException | JacksonException e) {
            throw unchecked(e);
        }
        return entries;
    }

    /** Applications catch one type for all that cannot be encoded or decoded. */
    static UncheckedIOException unchecked(Exception e) {
        return new UncheckedIOException(checked(e));
    }

    static IOException checked(Exception e) {
        return e instanceof IOException io ? io : new IOException(e.getMessage(), e);
    }

    /** Reads an object that has a value, siblings or neither. */
    static Entry readEntry(JsonParser parser, byte[] document) throws IOException {
        if (parser.streamReadContext().getNestingDepth() > MAX_SIBLING_DEPTH) {
            throw new IOException(
                    "siblings are nested more than " + MAX_SIBLING_DEPTH + " levels deep");
        }
        List<StoredValue> values = List.of();
        String key = "";
        byte[] value = null;
        String version = null;
        String type = "";
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
            String name = parser.currentName();
            parser.nextToken();
            switch (name) {
                case "version", "context" -> version = parser.getString();
                case "key" -> key = KeyText.unescape(parser.getString());
                case "siblings" -> values = readSiblings(parser, document);
                case "contentType" -> type = parser.getString();
                case "base64" -> value = parser.getBinaryValue();
                case "text" -> value = encode(parser.getString(), type);
                case "json" -> value = readEmbeddedJson(parser, document);
                default -> parser.skipChildren();
            }
        }
        return new Entry(
                key, value == null ? values : List.of(new StoredValue(value, type)), version);
    }

    /** Reads the values in an array of siblings, which omits the deleted ones. */
    static List<StoredValue> readSiblings(JsonParser parser, byte[] document) throws IOException {
        List<StoredValue> values = new ArrayList<>(1);
        while (parser.nextToken() == JsonToken.START_OBJECT) {
            values.addAll(readEntry(parser, document).values());
        }
        return values;
    }

    private static byte[] encode(String text, String type) throws IOException {
        Matcher charset = StoredValue.CHARSET.matcher(type);
        try {
            return text.getBytes(charset.find() ? Charset.forName(charset.group(1)) : UTF_8);
        } catch (IllegalArgumentException | UnsupportedOperationException e) {
            throw new IOException("the charset of a value is not supported: " + e.getMessage(), e);
        }
    }

    /** Includes the surrounding whitespace, which is part of the stored value. */
    static byte[] readEmbeddedJson(JsonParser parser, byte[] document) {
        int from = (int) parser.currentTokenLocation().getByteOffset();
        parser.skipChildren().finishToken();
        int to = (int) parser.currentLocation().getByteOffset();
        while (document[from - 1] != ':') {
            from--;
        }
        while (to < document.length && document[to] != '}' && document[to] != ',') {
            to++;
        }
        return Arrays.copyOfRange(document, from, to);
    }
}
