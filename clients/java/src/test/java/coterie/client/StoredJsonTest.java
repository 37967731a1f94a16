package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.Month;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.PropertyNamingStrategies;

/** The expected texts are what the client of 0.10.0 stored, where Jackson 3's defaults differ. */
class StoredJsonTest {

    public static final class Link {
        private final String title;
        private String url = "";

        Link() {
            this("", "");
        }

        public Link(String title, String url) {
            this.title = title;
            this.url = url;
        }

        public String getTitle() {
            return title;
        }

        public String getURL() {
            return url;
        }

        public int getLength() {
            return url.length();
        }
    }

    static final class Id {
        @JsonValue final String text;

        private Id(String text) {
            this.text = text;
        }
    }

    record Annotated(
            @JsonProperty("when") @JsonFormat(shape = JsonFormat.Shape.STRING) Date date,
            Map<Locale, Locale> languages) {}

    @SuppressWarnings("JavaUtilDate") // applications have stored dates
    static Stream<Arguments> values() {
        return Stream.of(
                arguments(new Link("t", "u"), "{'title':'t','url':'u','length':1}"),
                arguments(new Id("i"), "'i'"),
                arguments(
                        new Annotated(new Date(5), Map.of(Locale.UK, Locale.US)),
                        "{'when':'1970-01-01T00:00:00.005+00:00','languages':{'en_GB':'en_US'}}"),
                arguments(new Date(5), "5"),
                arguments(Month.MARCH, "'MARCH'"),
                arguments(ChronoUnit.DAYS, "'DAYS'"),
                arguments(Duration.ofMillis(1_500), "'PT1.5S'"),
                arguments(Instant.EPOCH, "'1970-01-01T00:00:00Z'"),
                arguments(
                        Instant.EPOCH.atZone(ZoneId.of("Europe/Paris")),
                        "'1970-01-01T01:00:00+01:00[Europe/Paris]'"),
                arguments(new BigDecimal("1.500"), "1.500"),
                arguments("/😀", "'/\\uD83D\\uDE00'"));
    }

    @ParameterizedTest
    @MethodSource("values")
    <T> void aValueIsReadAndWrittenWithTheSameBytes(T value, String stored) throws IOException {
        @SuppressWarnings("unchecked") // it is the value's own class
        Codec<T> codec = Codec.json((Class<T>) value.getClass());
        String json = stored.replace('\'', '"');

        assertThat(codec.encode(value)).asString(UTF_8).isEqualTo(json);
        assertThat(codec.encode(codec.decoder().apply(json.getBytes(UTF_8))))
                .asString(UTF_8)
                .isEqualTo(json);
    }

    @JsonNaming
    record OldNames(String firstName) {}

    record OldField(@JsonNaming String firstName) {}

    record Outer(OldNames inner) {}

    /** An application can serve both versions of Jackson. */
    @JsonNaming
    @tools.jackson.databind.annotation.JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record BothNames(String firstName) {}

    static Stream<Object> valuesWithOldAnnotations() {
        return Stream.of(new OldNames("a"), new OldField("a"), new Outer(new OldNames("a")));
    }

    @ParameterizedTest
    @MethodSource("valuesWithOldAnnotations")
    <T> void anAnnotationThatWouldBeIgnoredIsRejected(T value) {
        @SuppressWarnings("unchecked") // it is the value's own class
        Codec<T> codec = Codec.json((Class<T>) value.getClass());

        assertThatThrownBy(() -> codec.encode(value))
                .hasMessageContainingAll("Old", "@JsonNaming", "tools.jackson");
        assertThatThrownBy(() -> codec.decoder().apply("{}".getBytes(UTF_8)))
                .hasMessageContaining("@JsonNaming");
    }

    @Test
    void anOldAnnotationIsAllowedBesideItsSuccessor() {
        assertThat(Codec.json(BothNames.class).encode(new BothNames("a")))
                .asString(UTF_8)
                .isEqualTo("{\"first_name\":\"a\"}");
    }

    abstract static class OldNode implements JsonSerializable {
        public boolean isArray() {
            return false;
        }
    }

    static final class OldObjectNode extends OldNode {}

    record OldBody(OldNode body) {}

    static Stream<Object> valuesWithOldNodes() {
        OldNode node = new OldObjectNode();
        return Stream.of(node, new OldBody(node), Map.of("body", node));
    }

    @ParameterizedTest
    @MethodSource("valuesWithOldNodes")
    void anOldNodeIsNotStoredAsItsGetters(Object value) {
        assertThatThrownBy(() -> Codec.json(Object.class).encode(value))
                .hasMessageContainingAll("OldObjectNode", "Jackson 2", "tools.jackson");
    }

    @Test
    void anOldNodeIsNotReadAsAnEmptyOne() {
        byte[] stored = "{\"a\":1}".getBytes(UTF_8);

        assertThatThrownBy(() -> Codec.json(OldObjectNode.class).decoder().apply(stored))
                .hasMessageContainingAll("OldObjectNode", "Jackson 2");
    }
}
