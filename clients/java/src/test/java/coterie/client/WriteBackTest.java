package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** What is read and written back is unchanged, or the call fails. */
class WriteBackTest {

    private static final int SEEDS = 3_000;

    private static final List<String> SCALARS =
            List.of(
                    "0",
                    "-0",
                    "-0.0",
                    "7",
                    "1.50",
                    "1e3",
                    "0.1",
                    "4294967296",
                    "9007199254740993",
                    "0.1234567890123456789012",
                    "1e400",
                    "1e-400",
                    "NaN",
                    "true",
                    "null",
                    "''",
                    "'7'",
                    "'true'",
                    "'NaN'",
                    "'é😀'",
                    "'\\ud800'",
                    "'\\ufeff'",
                    "'\\u0000'",
                    "'2040-01-02'",
                    "'2040-01-02T03:04:05'",
                    "'2040-01-02T03:04:05Z'");

    private static final List<String> NAMES =
            List.of(
                    "count",
                    "rate",
                    "flag",
                    "text",
                    "at",
                    "day",
                    "local",
                    "date",
                    "set",
                    "numbered",
                    "any",
                    "next",
                    "unknown",
                    "1",
                    "01",
                    "");

    private static final ObjectMapper EXACT =
            JsonMapper.builder()
                    .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .build();

    record Typed(
            int count,
            double rate,
            boolean flag,
            String text,
            Instant at,
            LocalDate day,
            LocalDateTime local,
            Date date,
            Set<Object> set,
            Map<Integer, Object> numbered,
            Object any,
            Typed next) {}

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static String json(Random random, int depth) {
        int kind = depth == 0 ? 0 : random.nextInt(6);
        if (kind > 1 || depth == 3) {
            return pick(random, SCALARS).replace('\'', '"');
        }
        return Stream.generate(() ->
                        (kind == 0 ? '"' + pick(random, NAMES) + "\":" : "")
                                + json(random, depth + 1))
                .limit(random.nextInt(4))
                .collect(Collectors.joining(",", kind == 0 ? "{" : "[", kind == 0 ? "}" : "]"));
    }

    private static <T> Optional<byte[]> rewrite(Codec<T> codec, byte[] stored) {
        return rewrite(codec, new StoredValue(stored, codec.contentType()));
    }

    private static <T> Optional<byte[]> rewrite(Codec<T> codec, StoredValue stored) {
        try {
            Versioned<T> read = codec.read("k", Optional.of(stored), "1");
            read.requireExact();
            return read.value().map(codec::encode);
        } catch (UncheckedIOException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * A type may add defaults, omit a null, reorder a set, and write a value in another notation.
     */
    private static boolean keeps(JsonNode written, JsonNode stored) {
        if (stored.isObject()) {
            return written.isObject()
                    && stored.properties().stream()
                            .allMatch(
                                    field -> keeps(written.path(field.getKey()), field.getValue()));
        }
        if (stored.isArray()) {
            List<JsonNode> elements = new ArrayList<>();
            written.forEach(elements::add);
            boolean keepsAll = written.isArray() && written.size() == stored.size();
            for (JsonNode element : stored) {
                keepsAll &= elements.stream().anyMatch(each -> keeps(each, element));
            }
            return keepsAll;
        }
        return stored.isNumber()
                ? written.isNumber() && written.decimalValue().compareTo(stored.decimalValue()) == 0
                : written.equals(stored) || (stored.isNull() && written.isMissingNode());
    }

    @Test
    void jsonIsWrittenBackUnchangedOrNotAtAll() throws IOException {
        for (Class<?> type : List.of(Typed.class, Object.class, JsonNode.class)) {
            int rewritten = 0;
            for (int seed = 0; seed < SEEDS; seed++) {
                Random random = new Random(seed * 0x9E3779B97F4A7C15L);
                String stored = json(random, 0);
                byte[] bytes = ((random.nextInt(8) == 0 ? "\uFEFF" : "") + stored).getBytes(UTF_8);
                for (Codec<?> codec : List.of(Codec.json(type), Codec.json(type).forUpdate())) {
                    for (byte[] written : rewrite(codec, bytes).stream().toList()) {
                        rewritten++;
                        assertThat(
                                        keeps(
                                                EXACT.readTree(written),
                                                EXACT.readTree(stored.getBytes(UTF_8))))
                                .as(
                                        "seed %d: %s as %s became %s",
                                        seed, stored, type, new String(written, UTF_8))
                                .isTrue();
                    }
                }
            }
            assertThat(rewritten).as("the rewritten values of %s", type).isGreaterThan(SEEDS / 2);
        }
    }

    @Test
    void textIsReadInItsCharsetAndWrittenBackUnchanged() {
        List<String> characters =
                List.of("a", "é", "€", "😀", "\uFEFF", "\uFFFD", "\0", "\u0080", "\r\n");
        List<String> charsets =
                List.of("UTF-8", "UTF-16", "UTF-16LE", "UTF-16BE", "ISO-8859-1", "windows-1252");
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed * 0x9E3779B97F4A7C15L);
            Charset charset = Charset.forName(pick(random, charsets));
            String text =
                    Stream.generate(() -> pick(random, characters))
                            .limit(random.nextInt(5))
                            .filter(charset.newEncoder()::canEncode)
                            .collect(Collectors.joining());
            StoredValue stored =
                    new StoredValue(text.getBytes(charset), "text/plain; charset=" + charset);
            assertThat(rewrite(Codec.TEXT, stored).orElseThrow())
                    .as("seed %d", seed)
                    .isEqualTo(text.getBytes(UTF_8));
            assertThat(rewrite(Codec.BYTES, stored).orElseThrow())
                    .isEqualTo(text.getBytes(charset));
        }
    }
}
