package coterie.manual;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A block of shell commands in the manual.
 *
 * @param output the block that follows it, or {@code …} if there is none
 */
public record Example(String commands, String output) {

    private static final Pattern BLOCKS =
            Pattern.compile("(?s)```sh\n(.*?) *```(?:\n\n *```text\n(.*?)```)?");

    public static List<Example> allIn(String text) {
        return BLOCKS.matcher(text)
                .results()
                .map(blocks ->
                        new Example(
                                blocks.group(1),
                                Objects.requireNonNullElse(blocks.group(2), "…")
                                        .replaceAll("(?m)^ +", "")
                                        .strip()))
                .toList();
    }

    /**
     * Returns a regular expression in which {@code …}, with the white space around it, is a
     * wildcard.
     */
    public static String pattern(String output) {
        return Stream.of(output.split("\\s*…\\s*", -1))
                .map(Pattern::quote)
                .collect(Collectors.joining(".*", "(?s)", ""));
    }
}
