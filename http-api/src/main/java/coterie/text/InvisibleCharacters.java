package coterie.text;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Finds what an operator cannot see in text that was pasted, or saved on Windows. */
public final class InvisibleCharacters {
    private static final String ANY = "[\\p{Cc}\\p{Cf}\\p{Z}]";
    private static final Pattern UNEXPECTED = Pattern.compile("(?![ \t\n])" + ANY);
    private static final Pattern AT_THE_ENDS = Pattern.compile("^" + ANY + "+|" + ANY + "+\\z");

    private InvisibleCharacters() {}

    /** Removes them, and ordinary white space, from both ends. */
    public static String strip(String text) {
        return AT_THE_ENDS.matcher(text).replaceAll("");
    }

    /** Replaces each by its name, such as {@code <U+00A0 no-break space>}. */
    public static String reveal(String text) {
        return UNEXPECTED.matcher(text).replaceAll(InvisibleCharacters::name);
    }

    /** Returns a sentence about the subject that names the first one, without quoting the text. */
    public static Optional<String> describe(String subject, String text) {
        return UNEXPECTED
                .matcher(text)
                .results()
                .findFirst()
                .map(found -> subject + " contains the invisible character " + name(found));
    }

    private static String name(MatchResult found) {
        int character = found.group().codePointAt(0);
        return String.format(
                Locale.ROOT,
                "<U+%04X %s>",
                character,
                Character.getName(character).toLowerCase(Locale.ROOT).replaceFirst(" \\(.*", ""));
    }
}
