package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.value.Item;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The parsed expressions of a request, or their equivalents from legacy parameters.
 *
 * @param condition the condition of a write, or the filter of a read
 * @param keyConditions by attribute name; empty except in a query
 */
public record Expressions(
        @Nullable Update update,
        @Nullable Expression condition,
        @Nullable PathTree projection,
        Map<String, KeyCondition> keyConditions) {
    private static final String UPDATE = "UpdateExpression";
    private static final String CONDITION = "ConditionExpression";
    private static final String PROJECTION = "ProjectionExpression";
    private static final String FILTER = "FilterExpression";
    private static final String KEY_CONDITION = "KeyConditionExpression";
    private static final List<String> EXPRESSION_PARAMETERS =
            List.of(UPDATE, CONDITION, PROJECTION, FILTER, KEY_CONDITION);
    private static final List<String> LEGACY_PARAMETERS =
            List.of(
                    "AttributesToGet",
                    "AttributeUpdates",
                    "Expected",
                    "QueryFilter",
                    "ScanFilter",
                    "ConditionalOperator",
                    "KeyConditions");

    /** The kinds of requests that differ in their expressions. */
    public enum RequestKind {
        GET("", "", ""),
        WRITE(CONDITION, "Expected", "ConditionExpression is"),
        UPDATE(CONDITION, "Expected", "UpdateExpression and ConditionExpression are"),
        QUERY(FILTER, "QueryFilter", "FilterExpression and KeyConditionExpression are"),
        SCAN(FILTER, "ScanFilter", "FilterExpression is");

        private final String conditionParameter;
        private final String legacyConditionParameter;
        private final String missingExpressionsPhrase;

        RequestKind(
                String conditionParameter,
                String legacyConditionParameter,
                String missingExpressionsPhrase) {
            this.conditionParameter = conditionParameter;
            this.legacyConditionParameter = legacyConditionParameter;
            this.missingExpressionsPhrase = missingExpressionsPhrase;
        }
    }

    /**
     * Rejects mutually exclusive parameters. DynamoDB checks this before it validates keys and
     * items.
     */
    public static void checkParameterCombination(JsonNode request, RequestKind requestKind) {
        List<String> expressions = presentParameters(request, EXPRESSION_PARAMETERS);
        if (!expressions.isEmpty()) {
            List<String> legacy = presentParameters(request, LEGACY_PARAMETERS);
            if (!request.has(KEY_CONDITION)) {
                legacy.remove("KeyConditions");
            }
            if (!legacy.isEmpty()) {
                throw validation(
                        "Can not use both expression and non-expression parameters in the same"
                                + " request: Non-expression parameters: {{}} Expression parameters: {{}}",
                        String.join(", ", legacy),
                        String.join(", ", expressions));
            }
        } else if (request.has(Placeholders.NAMES)) {
            throw validation(
                    "ExpressionAttributeNames can only be specified when using expressions");
        }
        expressions.remove(PROJECTION);
        if (expressions.isEmpty() && request.has(Placeholders.VALUES)) {
            throw validation(
                    "ExpressionAttributeValues can only be specified when using expressions: {} null",
                    requestKind.missingExpressionsPhrase);
        }
    }

    private static List<String> presentParameters(JsonNode request, List<String> parameters) {
        List<String> present = new ArrayList<>();
        for (String parameter : parameters) {
            if (request.has(parameter)) {
                present.add(parameter);
            }
        }
        return present;
    }

    /** Parses a request that has passed {@link #checkParameterCombination}. */
    public static Expressions parse(JsonNode request, RequestKind requestKind) {
        if (requestKind == RequestKind.QUERY
                && !request.has(KEY_CONDITION)
                && !request.has("KeyConditions")) {
            throw validation(
                    "Either the KeyConditions or KeyConditionExpression parameter must be"
                            + " specified in the request.");
        }
        Placeholders placeholders = new Placeholders(request);
        Function<String, ExpressionParser> parser =
                parameter ->
                        new ExpressionParser(
                                parameter, request.get(parameter).asString(), placeholders);
        Update update = null;
        if (requestKind == RequestKind.UPDATE) {
            update =
                    request.has(UPDATE)
                            ? parser.apply(UPDATE).update()
                            : LegacyParameters.update(request.path("AttributeUpdates"));
        }
        Expression keyExpression =
                request.has(KEY_CONDITION) ? parser.apply(KEY_CONDITION).condition() : null;
        Expression condition =
                request.has(requestKind.conditionParameter)
                        ? parser.apply(requestKind.conditionParameter).condition()
                        : LegacyParameters.condition(request, requestKind.legacyConditionParameter);
        PathTree projection =
                request.has(PROJECTION) ? parser.apply(PROJECTION).projection() : null;
        if (request.has("AttributesToGet")) {
            projection = LegacyParameters.projection(request.get("AttributesToGet"));
        }
        placeholders.requireAllUsed();
        return new Expressions(
                update,
                condition,
                projection,
                requestKind == RequestKind.QUERY
                        ? keyConditions(request, keyExpression)
                        : Map.of());
    }

    private static Map<String, KeyCondition> keyConditions(
            JsonNode request, @Nullable Expression expression) {
        Map<String, KeyCondition> conditions = new HashMap<>();
        if (expression != null) {
            KeyCondition.collect(expression, conditions);
        }
        request.path("KeyConditions")
                .forEachEntry((name, term) ->
                        conditions.put(
                                name, KeyCondition.of(LegacyParameters.comparison(name, term))));
        if (conditions.isEmpty() || (conditions.size() > 2 && !request.has("IndexName"))) {
            throw KeyCondition.conditionCountError();
        }
        return conditions;
    }

    public boolean matches(Item item) {
        return new Evaluator(item).matches(condition);
    }

    public Item project(Item item) {
        return projection == null ? item : projection.project(item);
    }

    public List<DocumentPath> conditionPaths() {
        return condition == null ? List.of() : condition.paths().toList();
    }

    public List<DocumentPath> projectionPaths() {
        return projection == null ? List.of() : projection.paths();
    }
}
