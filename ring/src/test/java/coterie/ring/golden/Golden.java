package coterie.ring.golden;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares a test's output with a golden file under the module's {@code src/test/resources}.
 *
 * <p>On a mismatch, it reports a diff and the command that regenerates the file. Review a
 * regenerated file like any other change.
 */
public final class Golden {

    /**
     * The system property that makes tests regenerate their golden files instead of comparing them.
     */
    public static final String REWRITE = "golden.rewrite";

    /** Tests run in their module's directory. */
    private static final Path MODULE =
            Path.of(System.getProperty("coterie.root", ""))
                    .toAbsolutePath()
                    .relativize(Path.of("").toAbsolutePath());

    private static final Path RESOURCES = Path.of("src", "test", "resources");

    private Golden() {}

    /**
     * Compares the output with the file, or overwrites the file if {@value #REWRITE} is {@code
     * true}.
     *
     * @param test the calling test class
     * @param file the golden file's path under {@code src/test/resources}
     * @throws AssertionError if the output differs from the file
     */
    public static void check(Class<?> test, String file, String actual) throws IOException {
        Path path = RESOURCES.resolve(file);
        if (Boolean.getBoolean(REWRITE)) {
            Files.createDirectories(path.resolveSibling(""));
            Files.writeString(path, actual);
            return;
        }
        String expected = Files.exists(path) ? Files.readString(path) : "";
        if (!expected.equals(actual)) {
            throw new AssertionError(
                    """
                    %s differs from the test's output:
                    %s
                    If the new text is right, this writes it:
                    mvn -o -pl %s -am test -Dtest=%s -D%s=true
                    """
                            .formatted(
                                    file,
                                    difference(expected, actual),
                                    MODULE,
                                    test.getSimpleName(),
                                    REWRITE));
        }
    }

    /**
     * Returns a line diff, with {@code -} before missing lines and {@code +} before unexpected
     * lines.
     */
    static String difference(String expected, String actual) {
        List<String> before = expected.lines().toList();
        List<String> after = actual.lines().toList();
        int[][] common = commonSubsequenceLengths(before, after);
        List<String> lines = new ArrayList<>();
        int i = 0;
        int j = 0;
        while (i < before.size() || j < after.size()) {
            if (i < before.size() && j < after.size() && before.get(i).equals(after.get(j))) {
                lines.add("  " + before.get(i++));
                j++;
            } else if (j == after.size()
                    || (i < before.size() && common[i + 1][j] >= common[i][j + 1])) {
                lines.add("- " + before.get(i++));
            } else {
                lines.add("+ " + after.get(j++));
            }
        }
        return String.join("\n", lines);
    }

    /** Returns the length of the longest common subsequence for each pair of suffixes. */
    private static int[][] commonSubsequenceLengths(List<String> before, List<String> after) {
        int[][] common = new int[before.size() + 1][after.size() + 1];
        for (int i = before.size() - 1; i >= 0; i--) {
            for (int j = after.size() - 1; j >= 0; j--) {
                common[i][j] =
                        before.get(i).equals(after.get(j))
                                ? common[i + 1][j + 1] + 1
                                : Math.max(common[i + 1][j], common[i][j + 1]);
            }
        }
        return common;
    }
}
