package coterie.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * One page of a range read. It is not a snapshot.
 *
 * @param entries may be fewer than the limit, or none, even if more keys follow. One that cannot be
 *     decoded throws when it is accessed, and the others remain accessible by index
 * @param next the range of the following page, or null on the last page
 * @param isPartial see {@link KeyPage#isPartial}
 * @param missingRegions see {@link KeyPage#missingRegions}
 */
public record RangePage<T>(
        List<Versioned<T>> entries,
        @Nullable Range next,
        boolean isPartial,
        List<String> missingRegions) {

    static <T> RangePage<T> parse(
            Range range, Response response, Function<DocumentCodec.Entry, Versioned<T>> decode) {
        byte[] body = response.successful().body();
        DecodedList<Versioned<T>> entries = new DecodedList<>();
        List<String> missingRegions = new ArrayList<>();
        boolean isPartial = false;
        Range next = null;
        try (JsonParser parser = DocumentCodec.JSON.createParser(body)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.START_OBJECT
                        && parser.streamReadContext().getParent().inArray()) {
                    DocumentCodec.Entry entry = DocumentCodec.readEntry(parser, body);
                    entries.addDecoded(() -> decode.apply(entry));
                } else if (token == JsonToken.VALUE_STRING && "next".equals(parser.currentName())) {
                    next = range.remainderAfter(parser.getString());
                } else if (token == JsonToken.VALUE_TRUE
                        && "partial".equals(parser.currentName())) {
                    isPartial = true;
                } else if (token == JsonToken.START_ARRAY
                        && "missingRegions".equals(parser.currentName())) {
                    while (parser.nextToken() == JsonToken.VALUE_STRING) {
                        missingRegions.add(parser.getString());
                    }
                }
            }
        } catch (IOException | JacksonException e) {
            throw DocumentCodec.unchecked(e);
        }
        return new RangePage<>(entries, next, isPartial, missingRegions);
    }
}
