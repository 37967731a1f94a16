package coterie.cli.setup;

import coterie.manual.Example;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the examples of {@code docs/production.md}. */
public final class ProductionPage {
    private ProductionPage() {}

    private static String section(String heading) throws IOException {
        Path page = Path.of(System.getProperty("coterie.root"), "docs/production.md");
        return Files.readString(page).split("\n## " + heading + "\n", -1)[1].split("\n## ", -1)[0];
    }

    /** Returns the {@link Example#pattern} of the section's last output. */
    public static String lastOutput(String heading) throws IOException {
        return Example.pattern(section(heading).replaceFirst("(?s).*```text\n(.*?)\n```.*", "$1"));
    }
}
