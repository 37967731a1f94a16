package coterie.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A page of the manual. */
public final class ManualPage {

    /** Whether generated tables are rewritten instead of checked. */
    private static final boolean REGENERATE = Boolean.getBoolean("coterie.renew");

    private static final Path DOCS =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root"))).resolve("docs");

    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    private final Path file;
    private final List<String> lines;

    private ManualPage(Path file, List<String> lines) {
        this.file = file;
        this.lines = lines;
    }

    /** The page of this name below {@code docs/}. */
    public static ManualPage named(String name) {
        Path file = DOCS.resolve(name + ".md");
        try {
            return new ManualPage(file, Files.readAllLines(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The lines from a heading to the next heading of the same or a higher level. */
    public List<String> section(String heading) {
        int from = lines.indexOf(heading);
        if (from < 0) {
            throw new IllegalArgumentException("the page has no heading '" + heading + "'");
        }
        String headingMarker = heading.substring(0, heading.indexOf(' '));
        int to = from + 1;
        while (to < lines.size()
                && !lines.get(to).matches("#{2," + headingMarker.length() + "} .*")) {
            to++;
        }
        return lines.subList(from + 1, to);
    }

    /** The shell examples of a section, in order. */
    public List<Example> examples(String heading) {
        return Example.allIn(String.join("\n", section(heading)));
    }

    /** The cells of all table rows in a section, without header rows. */
    public List<List<String>> rows(String heading) {
        List<String> section = section(heading);
        List<List<String>> rows = new ArrayList<>();
        for (int i = 0; i < section.size(); i++) {
            String line = section.get(i);
            boolean isHeaderRow = i + 1 < section.size() && section.get(i + 1).startsWith("| ---");
            if (line.startsWith("| ") && !line.startsWith("| ---") && !isHeaderRow) {
                String inner = line.substring(1, line.lastIndexOf('|'));
                rows.add(Arrays.stream(inner.split("\\|", -1)).map(String::strip).toList());
            }
        }
        return rows;
    }

    /**
     * Fails if the section's table differs from this one. With {@code -Dcoterie.renew=true},
     * rewrites the table instead.
     */
    public void assertTable(String heading, List<String> table) {
        List<String> section = section(heading);
        int from = 0;
        while (from < section.size() && !section.get(from).startsWith("|")) {
            from++;
        }
        int to = from;
        while (to < section.size() && section.get(to).startsWith("|")) {
            to++;
        }
        List<String> existingTable = section.subList(from, to);
        if (!REGENERATE) {
            assertThat(existingTable)
                    .as("%s of %s; -Dcoterie.renew=true regenerates it", heading, file)
                    .isEqualTo(table);
            return;
        }
        existingTable.clear();
        existingTable.addAll(table);
        try {
            Files.write(file, lines);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The contents of the inline code spans in the text, in order. */
    public static Set<String> codeSpans(String text) {
        Set<String> code = new LinkedHashSet<>();
        CODE.matcher(text).results().map((MatchResult match) -> match.group(1)).forEach(code::add);
        return code;
    }
}
