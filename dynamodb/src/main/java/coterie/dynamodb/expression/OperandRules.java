package coterie.dynamodb.expression;

import coterie.dynamodb.expression.Expression.Call;
import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expression.Literal;
import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Scalar;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The rules for operands that can be checked without an item. */
final class OperandRules {
    private static final int MAX_IN_OPERANDS = 100;

    private OperandRules() {}

    /** The type of the operand, or null if it depends on the item. */
    static @Nullable AttributeType typeOf(Expression operand) {
        return switch (operand) {
            case Literal literal -> literal.value().type();
            case DocumentPath _ -> null;
            case Call call ->
                    switch (call.operator()) {
                        case SIZE, PLUS, MINUS -> AttributeType.N;
                        case LIST_APPEND -> AttributeType.L;
                        default -> null;
                    };
        };
    }

    /** Returns the error message for the first violated rule, or null. */
    static @Nullable String violation(Call call) {
        Operator operator = call.operator();
        List<Expression> operands = call.operands();
        Expression first = operands.getFirst();
        if (operator.arity > 0 && operator.arity != operands.size()) {
            return DynamoException.formatMessage(
                    "Incorrect number of operands for operator or function; operator or"
                            + " function: {}, number of operands: {}",
                    operator,
                    operands.size());
        }
        if (!operator.isUpdateOnly()
                && first instanceof DocumentPath
                && operands.lastIndexOf(first) > 0) {
            return DynamoException.formatMessage(
                    "The first operand must be distinct from the remaining operands for this"
                            + " operator or function; operator: {}, first operand: {}",
                    operator,
                    first);
        }
        return switch (operator) {
            case EQ, NE, AND, OR, NOT, CONTAINS -> null;
            case LT, LE, GT, GE -> checkTypes(call, AttributeType::isOrdered);
            case PLUS, MINUS -> checkTypes(call, AttributeType.N::equals);
            case LIST_APPEND -> checkTypes(call, AttributeType.L::equals);
            case BEGINS_WITH ->
                    checkTypes(call, type -> type == AttributeType.S || type == AttributeType.B);
            case SIZE ->
                    checkTypes(
                            call,
                            type ->
                                    type != AttributeType.N
                                            && type != AttributeType.BOOL
                                            && type != AttributeType.NULL);
            case BETWEEN -> checkBounds(call);
            case ATTRIBUTE_TYPE -> checkTypeName(operands.getLast());
            case IN ->
                    operands.size() - 1 > MAX_IN_OPERANDS
                            ? "The IN operator is provided with too many operands; number of operands: "
                                    + (operands.size() - 1)
                            : null;
            case ATTRIBUTE_EXISTS, ATTRIBUTE_NOT_EXISTS, IF_NOT_EXISTS ->
                    first instanceof DocumentPath
                            ? null
                            : "Operator or function requires a document path; operator or function: "
                                    + operator;
        };
    }

    /**
     * Returns the error message if an {@code ADD} or {@code DELETE} cannot take a value of this
     * type, or null.
     */
    static @Nullable String violation(Update.Kind kind, AttributeType type) {
        String name =
                switch (type) {
                    case SS, NS, BS -> null;
                    case N -> kind == Update.Kind.ADD ? null : "NUMBER";
                    case S -> "STRING";
                    case B -> "BINARY";
                    case BOOL -> "BOOLEAN";
                    case NULL -> "NULL";
                    case L -> "LIST";
                    case M -> "MAP";
                };
        return name == null
                ? null
                : DynamoException.formatMessage(
                        "Incorrect operand type for operator or function; operator: {}, operand type: {}",
                        kind,
                        name);
    }

    private static @Nullable String checkTypes(Call call, Predicate<AttributeType> isAllowed) {
        for (Expression operand : call.operands()) {
            AttributeType type = typeOf(operand);
            if (type != null && !isAllowed.test(type)) {
                return wrongType(call.operator(), type);
            }
        }
        return null;
    }

    private static String wrongType(Operator operator, Object type) {
        return DynamoException.formatMessage(
                "Incorrect operand type for operator or function; operator or function:"
                        + " {}, operand type: {}",
                operator,
                type);
    }

    private static @Nullable String checkBounds(Call between) {
        if (between.operands().get(1) instanceof Literal(Scalar low)
                && between.operands().get(2) instanceof Literal(Scalar high)
                && (low.type() != high.type() || low.compareTo(high) > 0)) {
            return DynamoException.formatMessage(
                    "The BETWEEN operator requires {}; lower bound operand: AttributeValue:"
                            + " {}, upper bound operand: AttributeValue: {}",
                    low.type() == high.type()
                            ? "upper bound to be greater than or equal to lower bound"
                            : "same data type for lower and upper bounds",
                    low,
                    high);
        }
        return checkTypes(between, AttributeType::isOrdered);
    }

    private static @Nullable String checkTypeName(Expression operand) {
        if (operand instanceof Literal(Scalar name) && name.type() == AttributeType.S) {
            return AttributeType.named(name.text()) != null
                    ? null
                    : DynamoException.formatMessage(
                            "Invalid attribute type name found; type: {}, valid types:"
                                    + " {B,NULL,SS,BOOL,L,BS,N,NS,S,M}",
                            name.text());
        }
        AttributeType type = typeOf(operand);
        return wrongType(
                Operator.ATTRIBUTE_TYPE, type == null ? "{NS,SS,L,BS,N,M,B,BOOL,NULL,S}" : type);
    }
}
