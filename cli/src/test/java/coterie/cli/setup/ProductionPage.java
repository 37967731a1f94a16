package coterie.cli.setup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the examples of {@code docs/production.md}. */
public final class ProductionPage {
    private ProductionPage() {}

    static String section(String heading) throws IOException {
        Path page = Path.of(System.getProperty("coterie.root"), "docs/production.md");
        return Files.readString(page).split("\n## " + heading + "\n", -1)[1].split("\n## ", -1)[0];
    }

    /** Returns the {@link #pattern} of the section's last output. */
    public static String lastOutput(String heading) throws IOException {
        return pattern(section(heading).replaceFirst("(?s).*```text\n(.*?)\n```.*", "$1"));
    }

    /**
     * Returns a regular expression in which {@code …}, with the white space around it, is a
     * wildcard.
     */
    static String pattern(String output) {
        return Stream.of(output.split("\\s*…\\s*", -1))
                .map(Pattern::quote)
                .collect(Collectors.joining(".*", "(?s)", ""));
    }
}
