package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.expression.Expression.Call;
import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expression.Literal;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Scalar;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A query's condition on one key attribute, which is the operator's first operand. */
public record KeyCondition(Operator operator, List<AttributeValue> values) {
    public boolean isIndexable() {
        return switch (operator) {
            case EQ, LT, LE, GT, GE, BETWEEN, BEGINS_WITH -> true;
            default -> false;
        };
    }

    /**
     * Returns the bytes of the first value, which must already have been validated against the key
     * schema.
     */
    public byte[] firstValueBytes() {
        return ((Scalar) values.getFirst()).bytes();
    }

    public static DynamoException conditionCountError() {
        return validation("Conditions can be of length 1 or 2 only");
    }

    static KeyCondition of(Call call) {
        List<AttributeValue> values = new ArrayList<>();
        for (Expression operand : call.operands()) {
            if (operand instanceof Literal literal) {
                values.add(literal.value());
            }
        }
        Operator mirrored =
                switch (call.operator()) {
                    case LT -> Operator.GT;
                    case LE -> Operator.GE;
                    case GT -> Operator.LT;
                    case GE -> Operator.LE;
                    default -> call.operator();
                };
        return new KeyCondition(
                call.operands().getFirst() instanceof Literal ? mirrored : call.operator(), values);
    }

    /** Splits a {@code KeyConditionExpression} by attribute. */
    static void collect(Expression expression, Map<String, KeyCondition> conditions) {
        Call call = (Call) expression;
        if (call.operator() == Operator.AND) {
            call.operands().forEach(term -> collect(term, conditions));
            return;
        }
        KeyCondition condition = of(call);
        if (!condition.isIndexable()) {
            throw validation(
                    "Invalid operator used in KeyConditionExpression: {}", call.operator());
        }
        if (!Operator.COMPARATORS.contains(call.operator())
                && !(call.operands().getFirst() instanceof DocumentPath)) {
            throw invalid(
                    call.operator() + " operator must have the key attribute as its first operand");
        }
        if (call.operands().stream().anyMatch(Call.class::isInstance)) {
            throw validation("KeyConditionExpressions cannot contain nested operations");
        }
        List<DocumentPath> paths = call.paths().toList();
        if (paths.isEmpty()) {
            throw invalid("No key attribute specified");
        }
        if (paths.getFirst().isNested()) {
            throw validation("KeyConditionExpressions cannot have conditions on nested attributes");
        }
        if (paths.size() > 1) {
            throw invalid("Multiple attribute names used in one condition");
        }
        if (conditions.put(paths.getFirst().attribute(), condition) != null) {
            throw validation("KeyConditionExpressions must only contain one condition per key");
        }
    }

    private static DynamoException invalid(String reason) {
        return validation("Invalid condition in KeyConditionExpression: {}", reason);
    }
}
