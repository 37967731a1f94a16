package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.expression.Expression.Call;
import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expression.Literal;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Scalar;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Converts the parameters that predate expressions into expression trees. */
final class LegacyParameters {
    private static final String OPERATOR = "ComparisonOperator";
    private static final String VALUE_LIST = "AttributeValueList";

    /**
     * Roughly the number of operands that fit in an expression. It bounds the time needed to filter
     * a page.
     */
    private static final int MAX_OPERANDS = 2_000;

    private LegacyParameters() {}

    /** Converts {@code AttributesToGet}. */
    static PathTree projection(JsonNode names) {
        checkCount("AttributesToGet", names.size());
        PathTree tree = new PathTree();
        for (JsonNode name : names) {
            if (tree.add(path(name.asString())) != null) {
                throw invalidParameter("Duplicate value in attribute name: {}", name.asString());
            }
        }
        return tree;
    }

    /** Converts {@code AttributeUpdates}, which may be missing. */
    static Update update(JsonNode updates) {
        Map<DocumentPath, Update.Action> actions = new LinkedHashMap<>();
        updates.forEachEntry((name, update) -> actions.put(path(name), action(update)));
        return new Update(actions, PathTree.of(actions.keySet()), true);
    }

    private static Update.Action action(JsonNode update) {
        String action = update.path("Action").asString("PUT");
        Update.Kind kind = action.equals("PUT") ? Update.Kind.SET : Update.Kind.valueOf(action);
        if (!update.has("Value")) {
            if (kind != Update.Kind.DELETE) {
                throw invalidParameter(
                        "Only DELETE action is allowed when no attribute value is specified");
            }
            return Update.Action.REMOVAL;
        }
        AttributeValue value = Parameters.value(update.get("Value"));
        AttributeType type = value.type();
        if (kind == Update.Kind.DELETE && !type.isSet()) {
            throw invalidParameter(
                    "DELETE action with value is not supported for the type {}", type);
        }
        if (kind == Update.Kind.ADD
                && !type.isSet()
                && type != AttributeType.N
                && type != AttributeType.L) {
            throw invalidParameter("ADD action is not supported for the type {}", type);
        }
        return new Update.Action(kind, new Literal(value));
    }

    /**
     * Converts {@code Expected}, {@code QueryFilter} or {@code ScanFilter}, and returns null if it
     * is empty.
     */
    static @Nullable Expression condition(JsonNode request, String parameter) {
        List<Expression> terms = new ArrayList<>();
        request.path(parameter)
                .forEachEntry((name, term) ->
                        terms.add(
                                parameter.equals("Expected")
                                        ? expectation(name, term)
                                        : comparison(name, term)));
        checkCount(
                parameter, terms.stream().mapToInt(term -> ((Call) term).operands().size()).sum());
        if (terms.isEmpty() && request.has("ConditionalOperator")) {
            throw validation("ConditionalOperator cannot be used without {}", parameter);
        }
        return terms.isEmpty()
                ? null
                : new Call(
                        Operator.valueOf(request.path("ConditionalOperator").asString("AND")),
                        terms);
    }

    private static Call expectation(String name, JsonNode term) {
        boolean hasValue = term.has("Value");
        if (hasValue && term.has(VALUE_LIST)) {
            throw invalidFor(name, "Value and AttributeValueList cannot be used together");
        }
        if (term.has(OPERATOR)) {
            String operator = term.get(OPERATOR).asString();
            if (term.has("Exists")) {
                throw invalidFor(name, "Exists and ComparisonOperator cannot be used together");
            }
            if (!hasValue && !term.has(VALUE_LIST) && !operator.endsWith("NULL")) {
                throw invalidFor(
                        name,
                        "Value or AttributeValueList must be used with ComparisonOperator: "
                                + operator);
            }
            return comparison(name, term);
        }
        if (term.has(VALUE_LIST)) {
            throw invalidFor(name, "AttributeValueList can only be used with a ComparisonOperator");
        }
        if (term.path("Exists").asBoolean(true) != hasValue) {
            throw invalidFor(
                    name,
                    hasValue
                            ? "Value cannot be used when Exists is false"
                            : "Value must be provided when Exists is " + term.get("Exists"));
        }
        return hasValue
                ? comparison(name, term)
                : new Call(Operator.ATTRIBUTE_NOT_EXISTS, path(name));
    }

    private static DynamoException invalidFor(String attribute, String reason) {
        return invalidParameter("{} for Attribute: {}", reason, attribute);
    }

    static Call comparison(String name, JsonNode term) {
        String operator = term.path(OPERATOR).asString("EQ");
        List<AttributeValue> values =
                term.has("Value")
                        ? List.of(Parameters.value(term.get("Value")))
                        : term.path(VALUE_LIST).valueStream().map(Parameters::value).toList();
        check(operator, values);
        List<Expression> operands = new ArrayList<>(List.of(path(name)));
        values.forEach(value -> operands.add(new Literal(value)));
        return switch (operator) {
            case "NULL" -> new Call(Operator.ATTRIBUTE_NOT_EXISTS, operands);
            case "NOT_NULL" -> new Call(Operator.ATTRIBUTE_EXISTS, operands);
            case "NOT_CONTAINS" -> new Call(Operator.NOT, new Call(Operator.CONTAINS, operands));
            default -> new Call(Operator.valueOf(operator), operands);
        };
    }

    private static void check(String operator, List<AttributeValue> values) {
        int expected =
                switch (operator) {
                    case "NULL", "NOT_NULL" -> 0;
                    case "BETWEEN" -> 2;
                    case "IN" -> Math.max(1, values.size());
                    default -> 1;
                };
        if (values.size() != expected) {
            throw invalidParameter(
                    "Invalid number of argument(s) for the {} ComparisonOperator", operator);
        }
        if (values.isEmpty() || operator.equals("EQ") || operator.equals("NE")) {
            return;
        }
        AttributeType type = values.getFirst().type();
        if (values.stream().anyMatch(value -> value.type() != type)) {
            throw invalidParameter(
                    "AttributeValues inside AttributeValueList must be of same type");
        }
        if (!type.isOrdered() || (operator.equals("BEGINS_WITH") && type == AttributeType.N)) {
            throw invalidParameter(
                    "ComparisonOperator {} is not valid for {} AttributeValue type",
                    operator,
                    type);
        }
        if (operator.equals("BETWEEN")
                && ((Scalar) values.getFirst()).compareTo((Scalar) values.getLast()) > 0) {
            throw validation(
                    "The BETWEEN condition was provided a range where the lower bound is"
                            + " greater than the upper bound");
        }
    }

    private static void checkCount(String parameter, int count) {
        if (count > MAX_OPERANDS) {
            throw invalidParameter(
                    "{} has more than {} attributes and values", parameter, MAX_OPERANDS);
        }
    }

    private static DocumentPath path(String name) {
        if (name.isEmpty()) {
            throw invalidParameter("Empty attribute name");
        }
        return DocumentPath.of(name);
    }
}
