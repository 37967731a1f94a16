package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A wrong "unchanged" would silently leave out a release's tests. */
class ReleasedSourcesTest {

    private static final String PROGRAM =
            """
            class Calls:
                client = connect()

                def test_one(self):
                    first()

                    second()

                def helper(self):
                    pass

                def test_two(self):
                    third()
            """;

    @TempDir private Path checkout;
    @TempDir private Path today;

    private boolean hasChanged(String file, String released, String todays) throws IOException {
        Files.writeString(checkout.resolve(file), released);
        Files.writeString(today.resolve(file), todays);
        return new ReleasedSources(checkout, today).hasChanged(file);
    }

    @Test
    void anAddedTestIsNoChangeButARemovedOneIs() throws IOException {
        String longer = PROGRAM + "\n    def test_three(self):\n        pass\n";

        assertThat(hasChanged("calls.py", PROGRAM, longer)).isFalse();
        assertThat(hasChanged("calls.py", longer, PROGRAM)).isTrue();
    }

    @Test
    void anAdditionToATestOrToSharedCodeIsAChange() throws IOException {
        for (String code : new String[] {"connect()", "first()", "second()", "pass", "third()"}) {
            String todays = PROGRAM.replace(code, code + "\n\n        more()");
            assertThat(hasChanged("calls.py", PROGRAM, todays)).as(code).isTrue();
        }
    }

    @Test
    void anExcludedTestMayChangeButNotTheCodeAfterIt() throws IOException {
        String withoutOne = PROGRAM.replace("def test_one", "def excluded_test_one");

        assertThat(hasChanged("calls.py", withoutOne, PROGRAM.replace("second", "x"))).isFalse();
        assertThat(hasChanged("calls.py", withoutOne, PROGRAM.replace("pass", "x"))).isTrue();
    }

    @Test
    void oneJavaTestIsComparedAlone() throws IOException {
        String source = "setUp\n@Test\nvoid one() { first }\n@Test\nvoid two() { second }\n";
        assertThat(hasChanged("A.java", source, source.replace("second", "x"))).isTrue();
        ReleasedSources sources = new ReleasedSources(checkout, today);

        assertThat(sources.testHasChanged("A.java", "one")).isFalse();
        assertThat(sources.testHasChanged("A.java", "two")).isTrue();
        assertThat(sources.testHasChanged("A.java", "absent")).isTrue();
    }

    @Test
    void onlyTheCodeOfAGuideCounts() throws IOException {
        String guide = "Prose\n\n```py\ncode\n```\n";

        assertThat(hasChanged("guide.md", guide, guide.replace("Prose", "Text"))).isFalse();
        assertThat(hasChanged("guide.md", guide, guide.replace("code", "other"))).isTrue();
    }
}
