package coterie.cli.endtoend.clients;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Compares the tests and guides in a release's checkout with today's. */
record ReleasedSources(Path checkout, Path today) {

    /** The start of a test, or a whole test that an {@link Exclusion} has disabled. */
    private static final Pattern BOUNDARY =
            Pattern.compile(
                    "(?m)^(?= *(?:@Test\\b|@ParameterizedTest|(?:async )?def test_|test\\())"
                            + "|^( *)(?:(?:async )?def excluded_|test\\.skip\\().*\n(?:\\1[ }].*\n|\n)*+");

    /**
     * Whether today's build no longer runs all that one of the release's files does. New tests, new
     * Java imports and a guide's prose make no difference.
     */
    boolean hasChanged(String... files) throws IOException {
        for (String file : files) {
            if (!Files.exists(checkout.resolve(file)) || !Files.exists(today.resolve(file))) {
                return true;
            }
            String released = Files.readString(checkout.resolve(file));
            String todays = Files.readString(today.resolve(file));
            if (file.endsWith(".md")
                    ? !codeBlocks(todays).equals(codeBlocks(released))
                    : !containsAll(sections(todays), sections(released))) {
                return true;
            }
        }
        return false;
    }

    /** Compares only one Java test, and the methods between it and the next. */
    boolean testHasChanged(String file, String method) throws IOException {
        List<String> todays = sections(Files.readString(today.resolve(file)));
        return sections(Files.readString(checkout.resolve(file))).stream()
                .filter(section -> section.contains("void " + method + "("))
                .noneMatch(todays::contains);
    }

    /** Omits the fragments of a POM, which name the version and which no test runs. */
    private static List<String> codeBlocks(String page) {
        return ClientScenariosTest.CODE_BLOCK
                .matcher(page)
                .results()
                .filter(block -> !block.group(1).equals("xml"))
                .map(MatchResult::group)
                .toList();
    }

    /** The code after a disabled test is only the end of one of today's sections. */
    private static boolean containsAll(List<String> todays, List<String> released) {
        return released.stream()
                .allMatch(section -> todays.stream().anyMatch(each -> each.endsWith(section)));
    }

    private static List<String> sections(String source) {
        return Stream.of(BOUNDARY.split(source.replaceAll("(?m)^import [\\w. ]+;\n", ""), -1))
                .map(String::strip)
                .filter(section -> !section.isEmpty())
                .toList();
    }
}
