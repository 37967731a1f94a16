package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.dynamodb.expression.Expression.Call;
import coterie.dynamodb.expression.Expression.DocumentPath;
import coterie.dynamodb.expression.Expression.Literal;
import coterie.dynamodb.expression.Expression.Step;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Scalar;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses one expression by recursive descent, without backtracking. */
final class ExpressionParser {
    private static final int MAX_BYTES = 4_096;
    private static final int MAX_OPERATORS = 300;

    /**
     * SDKs put each AND and OR in parentheses, so {@link #MAX_OPERATORS} operators can nest 150
     * levels deep. Each level can take over a kilobyte of stack.
     */
    private static final int MAX_NESTING = 160;

    private static final Set<String> KEYWORDS =
            Set.of("AND", "OR", "NOT", "BETWEEN", "IN", "SET", "ADD", "DELETE");
    private static final Pattern LIST_INDEX = Pattern.compile("0|[1-9][0-9]*+");

    /**
     * The kinds of errors other than syntax errors, in order of priority. Only the first error of
     * the highest-priority kind is reported.
     */
    private enum ErrorKind {
        PARENTHESES,
        FUNCTION_NAME,
        FUNCTION_USE,
        RESERVED_WORD,
        SECTION,
        NAME,
        VALUE,
        PATHS,
        ACTION,
        OPERAND
    }

    private final String parameter;
    private final Lexer lexer;
    private final Placeholders placeholders;
    private final SortedMap<ErrorKind, String> errors = new TreeMap<>();
    private boolean isUpdate;
    private int operatorCount;
    private int nesting;
    private int lastGroupStart;
    private int lastGroupEnd;

    ExpressionParser(String parameter, String text, Placeholders placeholders) {
        this.parameter = parameter;
        this.placeholders = placeholders;
        this.lexer = new Lexer(parameter, text);
        int bytes = text.getBytes(UTF_8).length;
        if (bytes == 0) {
            throw invalid("The expression can not be empty;");
        }
        if (bytes > MAX_BYTES) {
            throw invalid(
                    "Expression size has exceeded the maximum allowed size; expression size: "
                            + bytes);
        }
    }

    Expression condition() {
        return finish(asCondition(logicalExpression()));
    }

    PathTree projection() {
        PathTree tree = new PathTree();
        do {
            recordError(ErrorKind.PATHS, tree.add(path()));
        } while (lexer.accept(","));
        return finish(tree);
    }

    Update update() {
        isUpdate = true;
        Map<DocumentPath, Update.Action> actions = new LinkedHashMap<>();
        PathTree targets = new PathTree();
        Set<Update.Kind> sections = EnumSet.noneOf(Update.Kind.class);
        do {
            Update.Kind kind = section();
            if (!sections.add(kind)) {
                recordError(
                        ErrorKind.SECTION,
                        "The \""
                                + kind
                                + "\" section can only be used once in an update expression;");
            }
            do {
                DocumentPath path = path();
                recordError(ErrorKind.PATHS, targets.add(path));
                actions.put(path, action(kind));
            } while (lexer.accept(","));
        } while (!lexer.isAtEnd());
        return finish(new Update(actions, targets, false));
    }

    private Update.Kind section() {
        for (Update.Kind kind : Update.Kind.values()) {
            if (lexer.accept(kind.name())) {
                return kind;
            }
        }
        throw lexer.syntaxError();
    }

    private Update.Action action(Update.Kind kind) {
        return switch (kind) {
            case REMOVE -> Update.Action.REMOVAL;
            case SET -> {
                lexer.expect("=");
                yield new Update.Action(kind, sum());
            }
            case ADD, DELETE -> {
                Literal literal = literal();
                recordError(ErrorKind.ACTION, OperandRules.violation(kind, literal.value().type()));
                yield new Update.Action(kind, literal);
            }
        };
    }

    private Expression sum() {
        Expression left = primary();
        Operator operator =
                lexer.accept("+") ? Operator.PLUS : lexer.accept("-") ? Operator.MINUS : null;
        return operator == null ? left : call(operator, List.of(left, primary()));
    }

    /**
     * Parses terms joined by {@code OR}, {@code AND} and {@code NOT}. A separate method for each
     * operator would double the stack usage of a nesting level.
     */
    private Expression logicalExpression() {
        Expression disjunction = null;
        do {
            Expression conjunction = null;
            do {
                int negations = 0;
                while (lexer.accept("NOT")) {
                    negations++;
                }
                conjunction =
                        join(Operator.AND, conjunction, negate(negations, comparison(primary())));
            } while (acceptLogicalOperator(Operator.AND, conjunction));
            disjunction = join(Operator.OR, disjunction, conjunction);
        } while (acceptLogicalOperator(Operator.OR, disjunction));
        return disjunction;
    }

    private boolean acceptLogicalOperator(Operator operator, Expression left) {
        if (lexer.isAt(operator.name())) {
            var _ = asCondition(left);
        }
        return lexer.accept(operator.name());
    }

    private Expression join(Operator operator, @Nullable Expression left, Expression right) {
        return left == null ? right : call(operator, List.of(left, asCondition(right)));
    }

    private Expression negate(int times, Expression term) {
        Expression result = term;
        for (int i = 0; i < times; i++) {
            result = call(Operator.NOT, List.of(asCondition(result)));
        }
        return result;
    }

    /**
     * May return a bare operand, because a parenthesis can open either a condition or an operand.
     */
    private Expression comparison(Expression left) {
        for (Operator comparator : Operator.COMPARATORS) {
            if (lexer.accept(comparator.toString())) {
                return call(comparator, List.of(asOperand(left), asOperand(primary())));
            }
        }
        if (lexer.accept("BETWEEN")) {
            Expression low = asOperand(primary());
            lexer.expect("AND");
            return call(Operator.BETWEEN, List.of(asOperand(left), low, asOperand(primary())));
        }
        if (lexer.accept("IN")) {
            List<Expression> operands = arguments();
            operands.addFirst(asOperand(left));
            return call(Operator.IN, operands);
        }
        return left;
    }

    private Expression primary() {
        if (++nesting > MAX_NESTING) {
            throw invalid("The expression has more than " + MAX_NESTING + " nesting levels;");
        }
        Expression primary;
        if (lexer.isAt("(")) {
            primary = group();
        } else if (lexer.peek().startsWith(":")) {
            primary = literal();
        } else {
            primary = lexer.isBeforeParenthesis() ? function() : path();
        }
        nesting--;
        return primary;
    }

    private Expression group() {
        int start = lexer.tokenIndex();
        lexer.advance();
        Expression inner = isUpdate ? sum() : logicalExpression();
        if (lastGroupStart == start + 1 && lastGroupEnd == lexer.tokenIndex() - 1) {
            recordError(ErrorKind.PARENTHESES, "The expression has redundant parentheses;");
        }
        lastGroupStart = start;
        lastGroupEnd = lexer.tokenIndex();
        lexer.expect(")");
        return inner;
    }

    private Expression function() {
        String name = word();
        Operator function = Operator.function(name);
        List<Expression> arguments = arguments();
        if (function == null) {
            recordError(ErrorKind.FUNCTION_NAME, "Invalid function name; function: " + name);
            // Returns a dummy call so that parsing continues,
            // because a later syntax error takes precedence.
            return new Call(Operator.SIZE, arguments);
        }
        if (function.isUpdateOnly() != isUpdate) {
            recordError(
                    ErrorKind.FUNCTION_NAME,
                    "The function is not allowed in "
                            + (isUpdate ? "an update" : "a condition")
                            + " expression; function: "
                            + name);
        }
        return call(function, arguments);
    }

    private List<Expression> arguments() {
        lexer.expect("(");
        List<Expression> arguments = new ArrayList<>();
        do {
            arguments.add(asOperand(primary()));
        } while (lexer.accept(","));
        lexer.expect(")");
        return arguments;
    }

    private Literal literal() {
        String placeholder = placeholder(":");
        AttributeValue value = placeholders.value(placeholder);
        if (value == null) {
            recordError(
                    isUpdate ? ErrorKind.VALUE : ErrorKind.NAME,
                    "An expression attribute value used in expression is not defined; attribute value: "
                            + placeholder);
        }
        return new Literal(value == null ? Scalar.NULL : value);
    }

    private DocumentPath path() {
        List<Step> steps = new ArrayList<>();
        do {
            steps.add(Step.ofName(name()));
            while (lexer.accept("[")) {
                steps.add(new Step("", index()));
                lexer.expect("]");
            }
        } while (lexer.accept("."));
        if (steps.size() > AttributeValue.MAX_DEPTH) {
            recordError(
                    ErrorKind.NAME,
                    "The document path has too many nesting levels; nesting levels: "
                            + steps.size());
        }
        return new DocumentPath(steps);
    }

    private int index() {
        String digits = lexer.peek();
        if (!LIST_INDEX.matcher(digits).matches()) {
            throw lexer.syntaxError();
        }
        lexer.advance();
        try {
            return Integer.parseInt(digits);
        } catch (NumberFormatException _) {
            throw invalid("List index is not within the allowable range; index: [" + digits + "]");
        }
    }

    private String name() {
        if (!lexer.peek().startsWith("#")) {
            String word = word();
            if (ReservedWords.contains(word)) {
                recordError(
                        ErrorKind.RESERVED_WORD,
                        "Attribute name is a reserved keyword; reserved keyword: " + word);
            }
            return word;
        }
        String placeholder = placeholder("#");
        String name = placeholders.name(placeholder);
        if (name == null) {
            recordError(
                    ErrorKind.NAME,
                    "An expression attribute name used in the document path is not defined;"
                            + " attribute name: "
                            + placeholder);
        }
        return name == null ? placeholder : name;
    }

    private String placeholder(String sigil) {
        String token = lexer.peek();
        if (token.length() < 2 || !token.startsWith(sigil)) {
            throw lexer.syntaxError();
        }
        lexer.advance();
        return token;
    }

    private String word() {
        String token = lexer.peek();
        if (token.isEmpty()
                || token.charAt(0) > 'z'
                || !Character.isLetter(token.charAt(0))
                || KEYWORDS.contains(token.toUpperCase(Locale.ROOT))) {
            throw lexer.syntaxError();
        }
        lexer.advance();
        return token;
    }

    private Expression asCondition(Expression term) {
        if (!(term instanceof Call call)) {
            throw lexer.syntaxError();
        }
        if (call.operator() == Operator.SIZE) {
            recordFunctionMisuse(call);
        }
        return term;
    }

    private Expression asOperand(Expression term) {
        if (!isUpdate && term instanceof Call call && call.operator() != Operator.SIZE) {
            if (call.operator().arity == 0) {
                throw lexer.syntaxError();
            }
            recordFunctionMisuse(call);
        }
        return term;
    }

    private void recordFunctionMisuse(Call call) {
        recordError(
                ErrorKind.FUNCTION_USE,
                "The function is not allowed to be used this way in an expression; function: "
                        + call.operator());
    }

    private Call call(Operator operator, List<Expression> operands) {
        if (++operatorCount > MAX_OPERATORS) {
            throw invalid(
                    "The expression contains too many operators; operator count: " + operatorCount);
        }
        Call call = new Call(operator, operands);
        // In conditions, the leftmost term with an undefined placeholder
        // or a wrong operand is reported.
        recordError(isUpdate ? ErrorKind.OPERAND : ErrorKind.NAME, OperandRules.violation(call));
        return call;
    }

    private void recordError(ErrorKind kind, @Nullable String message) {
        if (message != null) {
            errors.putIfAbsent(kind, message);
        }
    }

    private <T> T finish(T result) {
        if (!lexer.isAtEnd()) {
            throw lexer.syntaxError();
        }
        if (!errors.isEmpty()) {
            throw invalid(errors.firstEntry().getValue());
        }
        return result;
    }

    private DynamoException invalid(String reason) {
        return validation("Invalid {}: {}", parameter, reason);
    }
}
