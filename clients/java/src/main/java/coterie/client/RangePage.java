package coterie.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One page of a range read. It is not a snapshot.
 *
 * @param entries may be fewer than the limit, or none, even if more keys follow. One that cannot be
 *     decoded throws when it is accessed, and the others remain accessible by index
 * @param next the range of the following page, or null on the last page
 */
public record RangePage<T>(List<Versioned<T>> entries, @Nullable Range next) {

    /** See {@link KeyPage#isPartial}. */
    public boolean isPartial() {
        return PageContents.isPartial(entries);
    }

    /** See {@link KeyPage#missingRegions}. */
    public List<String> missingRegions() {
        return PageContents.missingRegions(entries);
    }

    static <T> RangePage<T> parse(
            Range range, Response response, Function<DocumentCodec.Entry, Versioned<T>> decode) {
        byte[] body = response.successful().body();
        PageContents<Versioned<T>> entries = new PageContents<>();
        Range next = null;
        try (JsonParser parser = DocumentCodec.JSON.createParser(body)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.START_OBJECT
                        && parser.getParsingContext().getParent().inArray()) {
                    DocumentCodec.Entry entry = DocumentCodec.readEntry(parser, body);
                    entries.addDecoded(() -> decode.apply(entry));
                } else if (token == JsonToken.VALUE_STRING && "next".equals(parser.currentName())) {
                    next = range.remainderAfter(parser.getText());
                } else if (token == JsonToken.VALUE_TRUE
                        && "partial".equals(parser.currentName())) {
                    entries.isPartial = true;
                } else if (token == JsonToken.START_ARRAY
                        && "missingRegions".equals(parser.currentName())) {
                    while (parser.nextToken() == JsonToken.VALUE_STRING) {
                        entries.missingRegions.add(parser.getText());
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new RangePage<>(entries, next);
    }
}
