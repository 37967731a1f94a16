package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.expression.Expression.Call;
import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expression.Literal;
import coterie.dynamodb.expression.Expression.Step;
import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.ListValue;
import coterie.dynamodb.value.MapValue;
import coterie.dynamodb.value.Scalar;
import coterie.dynamodb.value.SetValue;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates expressions on one item. A comparison with a missing value or a different type
 * evaluates to false instead of failing.
 */
public record Evaluator(Item item) {
    /** Whether the item meets the condition. A null condition matches every item. */
    public boolean matches(@Nullable Expression condition) {
        return condition == null || Scalar.TRUE.equals(evaluate(condition));
    }

    private @Nullable AttributeValue evaluate(Expression expression) {
        return switch (expression) {
            case Literal literal -> literal.value();
            case Call call -> call(call.operator(), call.operands());
            case DocumentPath path -> {
                AttributeValue value = new MapValue(item);
                for (Step step : path.steps()) {
                    value = step.select(value);
                }
                yield value;
            }
        };
    }

    /** Evaluates an operand of an update, which must exist. */
    AttributeValue evaluateRequired(Expression operand) {
        AttributeValue value = evaluate(operand);
        if (value == null) {
            throw validation(
                    "The provided expression refers to an attribute that does not exist in the item");
        }
        return value;
    }

    private AttributeValue evaluateRequired(Expression operand, AttributeType type) {
        AttributeValue value = evaluateRequired(operand);
        if (value.type() != type) {
            throw wrongType();
        }
        return value;
    }

    /** Unwraps chained negations iteratively, because the nesting limit does not apply to them. */
    private boolean evaluateNot(Expression condition) {
        boolean isNegated = true;
        Expression inner = condition;
        while (inner instanceof Call call && call.operator() == Operator.NOT) {
            isNegated = !isNegated;
            inner = call.operands().getFirst();
        }
        return matches(inner) != isNegated;
    }

    /** Uses a loop, because a stream would take ten stack frames for each nesting level. */
    private boolean anyEvaluatesTo(boolean result, List<Expression> conditions) {
        for (Expression condition : conditions) {
            if (matches(condition) == result) {
                return true;
            }
        }
        return false;
    }

    private @Nullable AttributeValue call(Operator operator, List<Expression> operands) {
        Expression first = operands.getFirst();
        Expression last = operands.getLast();
        return switch (operator) {
            case AND -> bool(!anyEvaluatesTo(false, operands));
            case OR -> bool(anyEvaluatesTo(true, operands));
            case NOT -> bool(evaluateNot(first));
            case EQ -> bool(areEqual(first, last));
            case NE -> bool(!areEqual(first, last));
            case LT -> bool(isAscending(first, last, false));
            case LE -> bool(isAscending(first, last, true));
            case GT -> bool(isAscending(last, first, false));
            case GE -> bool(isAscending(last, first, true));
            case BETWEEN ->
                    bool(
                            isAscending(operands.get(1), first, true)
                                    && isAscending(first, last, true));
            case IN -> bool(operands.stream().skip(1).anyMatch(other -> areEqual(first, other)));
            case ATTRIBUTE_EXISTS -> bool(evaluate(first) != null);
            case ATTRIBUTE_NOT_EXISTS -> bool(evaluate(first) == null);
            case ATTRIBUTE_TYPE -> bool(hasType(evaluate(first), evaluateRequired(last)));
            case BEGINS_WITH ->
                    bool(
                            evaluate(first) instanceof Scalar container
                                    && evaluate(last) instanceof Scalar prefix
                                    && beginsWith(container, prefix));
            case CONTAINS -> bool(contains(evaluate(first), evaluate(last)));
            case SIZE -> size(evaluate(first));
            case IF_NOT_EXISTS -> evaluateRequired(evaluate(first) == null ? last : first);
            case PLUS -> Scalar.number(decimal(first).add(decimal(last)).toString());
            case MINUS -> Scalar.number(decimal(first).subtract(decimal(last)).toString());
            case LIST_APPEND ->
                    append(
                            (ListValue) evaluateRequired(first, AttributeType.L),
                            (ListValue) evaluateRequired(last, AttributeType.L));
        };
    }

    private static Scalar bool(boolean value) {
        return value ? Scalar.TRUE : Scalar.FALSE;
    }

    private static boolean hasType(@Nullable AttributeValue value, AttributeValue name) {
        return value != null && Scalar.string(value.type().name()).equals(name);
    }

    private BigDecimal decimal(Expression operand) {
        return ((Scalar) evaluateRequired(operand, AttributeType.N)).decimal();
    }

    private boolean areEqual(Expression left, Expression right) {
        AttributeValue value = evaluate(left);
        return value != null && value.equals(evaluate(right));
    }

    private boolean isAscending(Expression lower, Expression upper, boolean mayBeEqual) {
        return evaluate(lower) instanceof Scalar low
                && evaluate(upper) instanceof Scalar high
                && low.type() == high.type()
                && low.type().isOrdered()
                && (mayBeEqual ? low.compareTo(high) <= 0 : low.compareTo(high) < 0);
    }

    private static boolean canContain(Scalar container, Scalar part) {
        return container.type() == part.type()
                && (container.type() == AttributeType.S || container.type() == AttributeType.B)
                && container.bytes().length >= part.bytes().length;
    }

    private static boolean beginsWith(Scalar container, Scalar prefix) {
        int length = prefix.bytes().length;
        return canContain(container, prefix)
                && Arrays.equals(container.bytes(), 0, length, prefix.bytes(), 0, length);
    }

    private static boolean contains(
            @Nullable AttributeValue container, @Nullable AttributeValue part) {
        return switch (container) {
            case ListValue list -> part != null && list.elements().contains(part);
            case SetValue set -> part instanceof Scalar element && set.elements().contains(element);
            case Scalar text ->
                    part instanceof Scalar pattern
                            && canContain(text, pattern)
                            && occursIn(pattern.bytes(), text.bytes());
            case null, default -> false;
        };
    }

    /** Uses Knuth-Morris-Pratt, because a quadratic search of 400 KB would block the event loop. */
    private static boolean occursIn(byte[] pattern, byte[] text) {
        int[] failureTable = new int[pattern.length + 1];
        failureTable[0] = -1;
        for (int i = 0; i < pattern.length; i++) {
            failureTable[i + 1] = extendMatch(pattern, failureTable, failureTable[i], pattern[i]);
        }
        int matched = 0;
        for (int i = 0; i < text.length && matched < pattern.length; i++) {
            matched = extendMatch(pattern, failureTable, matched, text[i]);
        }
        return matched == pattern.length;
    }

    private static int extendMatch(byte[] pattern, int[] failureTable, int matched, byte next) {
        int length = matched;
        while (length >= 0 && pattern[length] != next) {
            length = failureTable[length];
        }
        return length + 1;
    }

    private static @Nullable Scalar size(@Nullable AttributeValue value) {
        int size =
                switch (value) {
                    case ListValue list -> list.elements().size();
                    case SetValue set -> set.elements().size();
                    case MapValue map -> map.item().attributes().size();
                    case Scalar string when string.type() == AttributeType.S ->
                            string.text().length();
                    case Scalar binary when binary.type() == AttributeType.B ->
                            binary.bytes().length;
                    case null, default -> -1;
                };
        return size < 0 ? null : Scalar.number(Integer.toString(size));
    }

    static ListValue append(ListValue head, ListValue tail) {
        List<AttributeValue> elements = new ArrayList<>(head.elements());
        elements.addAll(tail.elements());
        ListValue list = ListValue.of(elements);
        checkItemSize(list.sizeBytes());
        return list;
    }

    /**
     * Also applies to intermediate results, since a short update can copy an attribute hundreds of
     * times.
     */
    static void checkItemSize(long sizeBytes) {
        if (sizeBytes > Item.MAX_BYTES) {
            throw validation("Item size to update has exceeded the maximum allowed size");
        }
    }

    static DynamoException wrongType() {
        return validation("An operand in the update expression has an incorrect data type");
    }
}
