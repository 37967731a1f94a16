package coterie.client;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonFormat;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonSerializable;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.jdk.NumberDeserializers;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.util.StdDateFormat;

/** The mapper of {@link Codec#json(Class)}, which is built only when it is used. */
final class JsonValues {

    static final ObjectMapper MAPPER = mapper();

    private JsonValues() {}

    /** Lets the parser truncate a fraction, so that {@link JsonDecoder} notices it. */
    private static final class BigIntegers extends NumberDeserializers.BigIntegerDeserializer {

        @Override
        public BigInteger deserialize(JsonParser parser, DeserializationContext context) {
            return parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT)
                    ? parser.getBigIntegerValue()
                    : super.deserialize(parser, context);
        }
    }

    /**
     * Names the property of {@code getURL} "url", as stored values do. Jackson 3 would name it
     * "URL".
     */
    private static final class PropertyNames extends DefaultAccessorNamingStrategy.Provider {
        private static final long serialVersionUID = 1L;
        private static final Pattern CAPITALS = Pattern.compile("^\\p{Lu}+");

        @Override
        public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
            return new DefaultAccessorNamingStrategy(config, type, "set", "get", "is", null) {
                @Override
                protected @Nullable String stdManglePropertyName(String method, int prefixLength) {
                    return propertyName(method.substring(prefixLength));
                }
            };
        }

        @Override
        public AccessorNamingStrategy forRecord(MapperConfig<?> config, AnnotatedClass type) {
            return new DefaultAccessorNamingStrategy.RecordNaming(config, type) {
                @Override
                protected @Nullable String stdManglePropertyName(String method, int prefixLength) {
                    return propertyName(method.substring(prefixLength));
                }
            };
        }

        private static @Nullable String propertyName(String name) {
            return name.isEmpty()
                    ? null
                    : CAPITALS.matcher(name)
                            .replaceFirst(capitals -> capitals.group().toLowerCase(Locale.ROOT));
        }
    }

    /** Writes "en_GB", as stored values do, instead of "en-GB". */
    private static final class LocaleKeys extends ValueSerializer<Locale> {
        @Override
        public void serialize(Locale key, JsonGenerator json, SerializationContext context) {
            json.writeName(key.toString());
        }
    }

    /**
     * Jackson 3 does not see the annotations of Jackson 2's databind, and takes its {@code
     * JsonNode} for a bean. It would silently read and write other JSON than the class has stored
     * so far.
     */
    private static final class OldDatabindCheck extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;
        private static final String OLD_PACKAGE = "com.fasterxml.jackson.databind.annotation.";
        private static final String NEW_PACKAGE = "tools.jackson.databind.annotation.";
        private static final String OLD_INTERFACE =
                "com.fasterxml.jackson.databind.JsonSerializable";

        @Override
        public @Nullable Object findSerializer(MapperConfig<?> config, Annotated element) {
            return super.findSerializer(config, checked(element));
        }

        @Override
        public @Nullable Object findDeserializer(MapperConfig<?> config, Annotated element) {
            return super.findDeserializer(config, checked(element));
        }

        private static Annotated checked(Annotated element) {
            List<String> names =
                    element.annotations()
                            .map(annotation -> annotation.annotationType().getName())
                            .toList();
            for (String name : names) {
                if (name.startsWith(OLD_PACKAGE)
                        && !names.contains(name.replace(OLD_PACKAGE, NEW_PACKAGE))) {
                    throw new IllegalArgumentException(
                            "%s has Jackson 2's @%s, which would be ignored: use %s"
                                    .formatted(
                                            element,
                                            name.substring(OLD_PACKAGE.length()),
                                            name.replace(OLD_PACKAGE, NEW_PACKAGE)));
                }
            }
            if (element instanceof AnnotatedClass
                    && hasOldInterface(element.getRawType())
                    && !JacksonSerializable.class.isAssignableFrom(element.getRawType())) {
                throw new IllegalArgumentException(
                        ("%s is a JsonNode or JsonSerializable of Jackson 2, whose content would be lost:"
                                        + " use those of tools.jackson.databind")
                                .formatted(element.getName()));
            }
            return element;
        }

        private static boolean hasOldInterface(@Nullable Class<?> type) {
            return type != null
                    && (type.getName().equals(OLD_INTERFACE)
                            || hasOldInterface(type.getSuperclass())
                            || Stream.of(type.getInterfaces())
                                    .anyMatch(OldDatabindCheck::hasOldInterface));
        }
    }

    /** Stored values were written with the defaults of Jackson 2, so it keeps those. */
    private static ObjectMapper mapper() {
        JsonMapper.Builder mapper =
                DocumentCodec.JSON
                        .rebuild()
                        .accessorNaming(new PropertyNames())
                        .annotationIntrospector(new OldDatabindCheck())
                        .changeDefaultVisibility(visibility ->
                                visibility
                                        .withCreatorVisibility(Visibility.ANY)
                                        .withScalarConstructorVisibility(Visibility.ANY))
                        .addModule(
                                new SimpleModule()
                                        .addSerializer(Locale.class, ToStringSerializer.instance)
                                        .addKeySerializer(Locale.class, new LocaleKeys())
                                        .addSerializer(Month.class, ToStringSerializer.instance)
                                        .addDeserializer(BigInteger.class, new BigIntegers()))
                        .disable(MapperFeature.ALLOW_VOID_VALUED_PROPERTIES)
                        .defaultDateFormat(new StdDateFormat().withZeroOffsetAsZ(false))
                        .enable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                        .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
                        .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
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
            mapper.withConfigOverride(
                    type,
                    override ->
                            override.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.STRING)));
        }
        return mapper.build();
    }
}
