package coterie.dynamodb.request;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.value.DynamoException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.NullNode;
import tools.jackson.databind.node.StringNode;

/**
 * Checks parameters against the constraints of their shapes, and reports the violations together.
 */
final class Constraints {
    private static final int MAX_REPORTED = 10;
    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]+");

    private final List<String> violations = new ArrayList<>();
    private final List<String> path = new ArrayList<>();

    private Constraints() {}

    static void check(JsonNode request, Shape shape) {
        Constraints constraints = new Constraints();
        constraints.visit(request, shape);
        int count = constraints.violations.size();
        if (count > 0) {
            throw validation(
                    count
                            + (count == 1 ? " validation error" : " validation errors")
                            + " detected: "
                            + String.join("; ", constraints.violations));
        }
    }

    private void visit(JsonNode value, Shape shape) {
        if (value.isNull()) {
            report(value, "not be null");
            return;
        }
        switch (shape) {
            case Shape.Simple.TABLE_NAME ->
                    checkName(value, Parameters.tableName(value.asString()));
            case Shape.Simple.INDEX_NAME -> checkName(value, value.asString());
            case Shape.Simple _ -> {}
            case Shape.Text(int min, int max) ->
                    checkRange(value, "length", value.asString().length(), min, max);
            case Shape.Integral(long min, long max) ->
                    checkRange(value, "value", value.asLong(), min, max);
            case Shape.Choice(List<String> values) -> {
                if (!values.contains(value.asString())) {
                    report(value, "satisfy enum value set: " + values);
                }
            }
            case Shape.ListOf list -> {
                checkRange(value, "length", value.size(), list.min(), list.max());
                for (int i = 0; i < value.size(); i++) {
                    visitChild((i + 1) + ".member", value.get(i), list.element());
                }
            }
            case Shape.MapOf map -> {
                checkRange(value, "length", value.size(), map.min(), map.max());
                value.forEachEntry((key, child) -> {
                    visit(StringNode.valueOf(key), map.key());
                    visitChild(key + ".member", child, map.value());
                });
            }
            case Shape.Struct struct ->
                    struct.fields()
                            .forEach((name, field) -> {
                                JsonNode child = value.get(name);
                                if (child != null || field.isRequired()) {
                                    visitChild(
                                            name,
                                            child == null ? NullNode.instance : child,
                                            field.shape());
                                }
                            });
        }
    }

    private void visitChild(String step, JsonNode child, Shape shape) {
        path.add(step);
        visit(child, shape);
        path.removeLast();
    }

    private void checkName(JsonNode value, String name) {
        if (!NAME.matcher(name).matches()) {
            report(value, "satisfy regular expression pattern: " + NAME.pattern());
        }
        checkRange(value, "length", name.length(), 3, 255);
    }

    private void checkRange(JsonNode value, String measure, long actual, long min, long max) {
        if (actual < min) {
            report(value, "have " + measure + " greater than or equal to " + min);
        } else if (actual > max) {
            report(value, "have " + measure + " less than or equal to " + max);
        }
    }

    private void report(JsonNode value, String constraint) {
        if (violations.size() == MAX_REPORTED) {
            return;
        }
        String content = value.isEmpty() ? "" : value.size() + " members";
        String displayValue =
                value.isArray()
                        ? "[" + content + "]"
                        : value.isObject() ? "{" + content + "}" : value.asString("null");
        String location =
                path.stream()
                        .map(step ->
                                step.endsWith(".member")
                                        ? step
                                        : Character.toLowerCase(step.charAt(0)) + step.substring(1))
                        .collect(Collectors.joining("."));
        violations.add(
                DynamoException.formatMessage(
                        "Value {} at '{}' failed to satisfy constraint: Member must {}",
                        value.isNull() ? displayValue : "'" + displayValue + "'",
                        location,
                        constraint));
    }
}
