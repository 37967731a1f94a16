package coterie.conventions;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A Java source file, divided into its comments and its code.
 *
 * @param comments all comments, joined into one line
 * @param words the identifiers of the code, and the words of its strings
 * @param types the simple names of the types that it declares, nested ones included
 */
record CommentedSource(
        Path path, String packageName, String comments, Set<String> words, List<String> types) {

    /** Matches literals too, because they can contain the delimiters of a comment. */
    private static final Pattern LITERAL_OR_COMMENT =
            Pattern.compile(
                    "\"{3}(?s:.*?)(?<!\\\\)\"{3}|\"(?:[^\"\\\\]++|\\\\.)*+\"|'\\\\?.'"
                            + "|(//.*|/\\*(?s:.*?)\\*/)");

    private static final Pattern LINE_START = Pattern.compile("\n *\\*");
    private static final Pattern PACKAGE = Pattern.compile("(?m)^package ([\\w.]+);");
    private static final Pattern WORD = Pattern.compile("(\\w+)");
    private static final Pattern TYPE =
            Pattern.compile("\\b(?:class|interface|enum|record) ([A-Z]\\w*)");

    static CommentedSource read(Path path) {
        String text;
        try {
            text = Files.readString(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        StringBuilder comments = new StringBuilder();
        StringBuilder code = new StringBuilder();
        Matcher token = LITERAL_OR_COMMENT.matcher(text);
        while (token.find()) {
            if (token.group(1) != null) {
                comments.append(token.group()).append(' ');
                token.appendReplacement(code, " ");
            }
        }
        token.appendTail(code);
        return new CommentedSource(
                path,
                find(PACKAGE, code).findFirst().orElse(""),
                LINE_START.matcher(comments).replaceAll(" "),
                find(WORD, code).collect(Collectors.toSet()),
                find(TYPE, code).toList());
    }

    /** Returns the first group of each match in the comments. */
    Stream<String> mentions(Pattern pattern) {
        return find(pattern, comments);
    }

    private static Stream<String> find(Pattern pattern, CharSequence text) {
        return pattern.matcher(text).results().map(match -> match.group(1));
    }
}
