package coterie.dynamodb.expression;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The operators and functions of expressions. */
public enum Operator {
    EQ("=", 0),
    NE("<>", 0),
    LT("<", 0),
    LE("<=", 0),
    GT(">", 0),
    GE(">=", 0),
    BETWEEN("BETWEEN", 0),
    IN("IN", 0),
    AND("AND", 0),
    OR("OR", 0),
    NOT("NOT", 0),
    PLUS("+", 0),
    MINUS("-", 0),
    ATTRIBUTE_EXISTS("attribute_exists", 1),
    ATTRIBUTE_NOT_EXISTS("attribute_not_exists", 1),
    ATTRIBUTE_TYPE("attribute_type", 2),
    BEGINS_WITH("begins_with", 2),
    CONTAINS("contains", 2),
    SIZE("size", 1),
    IF_NOT_EXISTS("if_not_exists", 2),
    LIST_APPEND("list_append", 2);

    static final List<Operator> COMPARATORS = List.of(EQ, NE, LT, LE, GT, GE);

    private final String symbol;

    /** The number of a function's arguments, or 0 if this is not a function. */
    final int arity;

    Operator(String symbol, int arity) {
        this.symbol = symbol;
        this.arity = arity;
    }

    static @Nullable Operator function(String name) {
        for (Operator operator : values()) {
            if (operator.arity > 0 && operator.symbol.equals(name)) {
                return operator;
            }
        }
        return null;
    }

    boolean isUpdateOnly() {
        return this == IF_NOT_EXISTS || this == LIST_APPEND || this == PLUS || this == MINUS;
    }

    @Override
    public String toString() {
        return symbol;
    }
}
