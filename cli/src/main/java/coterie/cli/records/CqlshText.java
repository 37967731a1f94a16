package coterie.cli.records;

import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Restores text that cqlsh has formatted. Its {@code COPY TO} writes values as for the screen, with
 * doubled backslashes, and with Python's escapes for control characters.
 *
 * <p>Without {@code ESCAPE = '"'}, the CSV writer adds a second layer of backslashes. That layer
 * depends on the version of Python, and so cannot be undone.
 */
final class CqlshText {

    static final String ADVICE = "write the file with COPY TO and the option ESCAPE = '\"'";

    private static final Pattern ESCAPE =
            Pattern.compile(
                    "\\\\(x\\p{XDigit}{2}|u\\p{XDigit}{4}|U00(?:0\\p{XDigit}|10)\\p{XDigit}{4}|.?)");

    private CqlshText() {}

    /**
     * @throws IllegalArgumentException with the escape as its message, if cqlsh does not write it
     */
    static String unescape(String cell) {
        return ESCAPE.matcher(cell).replaceAll(escape -> Matcher.quoteReplacement(decode(escape)));
    }

    private static String decode(MatchResult escape) {
        String code = escape.group(1);
        return switch (code) {
            case "\\" -> "\\";
            case "n" -> "\n";
            case "r" -> "\r";
            case "t" -> "\t";
            case String _ when code.length() > 2 ->
                    Character.toString(Integer.parseInt(code.substring(1), 16));
            default -> throw new IllegalArgumentException(escape.group());
        };
    }
}
