package coterie.client;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.deser.std.NumberDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.List;

/** The mapper of {@link Codec#json(Class)}, which is built only when it is used. */
final class JsonValues {

    static final ObjectMapper MAPPER = mapper();

    private JsonValues() {}

    /** Lets the parser truncate a fraction, so that {@link JsonDecoder} notices it. */
    private static final class BigIntegers extends NumberDeserializers.BigIntegerDeserializer {
        private static final long serialVersionUID = 1L;

        @Override
        public BigInteger deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            return parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT)
                    ? parser.getBigIntegerValue()
                    : super.deserialize(parser, context);
        }
    }

    private static ObjectMapper mapper() {
        ObjectMapper mapper =
                DocumentCodec.JSON
                        .copy()
                        .registerModule(new JavaTimeModule())
                        .registerModule(
                                new SimpleModule()
                                        .addDeserializer(BigInteger.class, new BigIntegers()))
                        .enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
                        .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        // Configured per type, because java.util.Date must remain a number,
        // as earlier versions stored it.
        for (Class<?> type :
                List.of(
                        Instant.class,
                        LocalDate.class,
                        LocalDateTime.class,
                        LocalTime.class,
                        OffsetDateTime.class,
                        OffsetTime.class,
                        ZonedDateTime.class,
                        YearMonth.class,
                        Duration.class)) {
            mapper.configOverride(type)
                    .setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.STRING));
        }
        return mapper;
    }
}
