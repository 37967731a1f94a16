package coterie.dynamodb.request;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The JSON type of a parameter, and the constraints on its value. */
public sealed interface Shape {
    /** A shape without parameters. */
    enum Simple implements Shape {
        BOOLEAN,
        ATTRIBUTE_VALUE,
        ITEM,
        INDEX_NAME,
        /** A table's name or ARN. */
        TABLE_NAME
    }

    /** A string with a length in this range. */
    record Text(int min, int max) implements Shape {}

    /** One of these strings. */
    record Choice(List<String> values) implements Shape {}

    /** An integer in this range. */
    record Integral(long min, long max) implements Shape {}

    /** An array with a length in this range. */
    record ListOf(Shape element, int min, int max) implements Shape {}

    /** An object with any field names. */
    record MapOf(Shape key, Shape value, int min, int max) implements Shape {}

    /** An object with known fields, in the order in which DynamoDB reports their errors. */
    record Struct(Map<String, Field> fields) implements Shape {
        Struct optional(String name, Shape shape) {
            return and(new Struct(Map.of(name, new Field(shape, false))));
        }

        Struct required(String name, Shape shape) {
            return and(new Struct(Map.of(name, new Field(shape, true))));
        }

        Struct and(Struct more) {
            Map<String, Field> all = new LinkedHashMap<>(fields);
            all.putAll(more.fields);
            return new Struct(all);
        }
    }

    /** A field of a {@link Struct}. */
    record Field(Shape shape, boolean isRequired) {}
}
