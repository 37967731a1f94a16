package coterie.dynamodb.expression;

import static coterie.dynamodb.value.DynamoException.validation;

import coterie.dynamodb.value.DynamoException;

/** Splits an expression into words, placeholders and symbols, one token at a time. */
final class Lexer {
    private final String parameter;
    private final String text;
    private int previousStart;
    private int start;
    private int end;
    private int tokenIndex;

    Lexer(String parameter, String text) {
        this.parameter = parameter;
        this.text = text;
        advance();
        previousStart = start;
    }

    static boolean isWordCharacter(int c) {
        return c == '_' || (c < 128 && Character.isLetterOrDigit(c));
    }

    /** The current token, which is empty at the end. */
    String peek() {
        return text.substring(start, end);
    }

    /** The number of the current token. */
    int tokenIndex() {
        return tokenIndex;
    }

    boolean isAtEnd() {
        return start == text.length();
    }

    /** Whether the current token equals the argument, ignoring case. */
    boolean isAt(String token) {
        return end - start == token.length()
                && text.regionMatches(true, start, token, 0, token.length());
    }

    boolean isBeforeParenthesis() {
        return text.startsWith("(", skipSpaces(end));
    }

    boolean accept(String token) {
        boolean matches = isAt(token);
        if (matches) {
            advance();
        }
        return matches;
    }

    void expect(String token) {
        if (!accept(token)) {
            throw syntaxError();
        }
    }

    void advance() {
        previousStart = start;
        start = skipSpaces(end);
        end = endOfToken(start);
        tokenIndex++;
    }

    private int skipSpaces(int from) {
        int offset = from;
        while (offset < text.length() && " \t\r\n".indexOf(text.charAt(offset)) >= 0) {
            offset++;
        }
        return offset;
    }

    private int endOfToken(int from) {
        if (from == text.length()) {
            return from;
        }
        if (text.startsWith("<>", from)
                || text.startsWith("<=", from)
                || text.startsWith(">=", from)) {
            return from + 2;
        }
        int first = text.codePointAt(from);
        int offset = from + Character.charCount(first);
        boolean isWord = first == '#' || first == ':' || (first != '_' && isWordCharacter(first));
        while (isWord && offset < text.length() && isWordCharacter(text.charAt(offset))) {
            offset++;
        }
        return offset;
    }

    DynamoException syntaxError() {
        return validation(
                "Invalid {}: Syntax error; token: \"{}\", near: \"{}\"",
                parameter,
                isAtEnd() ? "<EOF>" : peek(),
                text.substring(previousStart, endOfToken(skipSpaces(end))).strip());
    }
}
