package coterie.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code .ci/run} in a small repository, with a Maven that reports what the test dictates. */
@Tag("ci")
class LongResultsTest {

    private static final String SEED_FAILURE =
            "<testcase classname='a.SimTest$Inner' name='many(int)[2]'>"
                    + "<failure message='[seed 646] broke'/></testcase>";
    private static final String SEED_ARGUMENTS = "-Dtest=SimTest\\$Inner#many -Dseeds=646";

    @TempDir Path directory;
    private Shell shell;

    @BeforeEach
    void createRepository() throws Exception {
        shell = new Shell(directory);
        shell.assumeInstalled("git");
        shell.assumeInstalled("python3");
        shell.run(
                """
                mkdir .ci bin target
                for file in run long.sh failed-tests check-reports allowed-skips.txt; do
                    cp "$SOURCES/../.ci/$file" .ci
                done
                touch .ci/tools.sh
                printf '# A comment.\\nhosts unknown\\nseeds unknown\\nsoak unknown\\n' >.ci/long-results.txt
                echo '| `seeds` | Simulations | `-Dseeds=1..5` | `-Dseeds=1..900` |' >CONTRIBUTING.md
                echo target/ >.gitignore
                cat >bin/mvn <<'END'
                #!/bin/sh
                echo "$*" >>target/calls
                mkdir -p a/target/surefire-reports
                case "$*" in $FAILING) ;; *) CASES= STATUS=0 ;; esac
                echo "<testsuite name='a' time='1'>$CASES</testsuite>" >a/target/surefire-reports/TEST-a.xml
                eval "$DURING"
                exit "${STATUS:-1}"
                END
                chmod +x bin/mvn
                git init -q
                git config user.name Test
                git config user.email test@localhost
                git add .
                git commit -qm first
                """);
        shell = shell.with("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));
    }

    private Shell failing(String argumentPattern, String cases) {
        return shell.with("FAILING", argumentPattern).with("CASES", cases);
    }

    private static int run(Shell in, String arguments) throws Exception {
        return in.start(".ci/run " + arguments + " >target/output 2>&1").waitFor();
    }

    /** The lines of the part "seeds", without its name, the current commit and the time. */
    private List<String> results() throws Exception {
        String commit = shell.run("git rev-parse --short=12 HEAD").strip();
        return Files.readAllLines(directory.resolve(".ci/long-results.txt")).stream()
                .filter(line -> line.startsWith("seeds "))
                .map(line -> line.replaceAll("^seeds | " + commit + " \\S+Z", ""))
                .toList();
    }

    private List<String> calls() throws IOException {
        return Files.readAllLines(directory.resolve("target/calls"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " -Dseeds.first=7000", " -Dseeds=1..900"})
    void aWholeRunIsRecordedWithItsCommitAndSeeds(String arguments) throws Exception {
        assertThat(run(shell, "long seeds -o" + arguments)).isZero();

        assertThat(results()).containsExactly("passed" + arguments);
        assertThat(directory.resolve(".ci/long-results.txt"))
                .content()
                .startsWith("# A comment.\nhosts unknown\n")
                .endsWith("\nsoak unknown\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Dtest=SimTest", "-Dseeds=1..5", "-Dseeds=1..9", "-pl a"})
    void aRestrictedPassNeitherCountsNorErasesAFailure(String arguments) throws Exception {
        assertThat(run(failing("*", SEED_FAILURE), "long seeds")).isOne();

        assertThat(run(shell, "long seeds " + arguments)).isZero();

        assertThat(results()).containsExactly("failed", "replay " + SEED_ARGUMENTS);
    }

    @Test
    void aRecordedSeedFailsTheChecksUntilItIsFixed() throws Exception {
        assertThat(run(failing("*", SEED_FAILURE), "long seeds -Dseeds.first=600")).isOne();
        List<String> recorded = results();
        Shell unfixed = failing("*646", SEED_FAILURE);

        assertThat(run(unfixed, "job modules")).isOne();
        assertThat(calls().getLast())
                .endsWith("-Dgroups=seeds -Dseeds.first=600 -Dtest=SimTest$Inner#many -Dseeds=646");
        assertThat(run(unfixed, "long seeds -Dseeds.first=9000")).isOne();
        assertThat(run(shell, "job modules")).isZero();
        assertThat(results()).hasSize(2).isEqualTo(recorded);

        assertThat(run(shell, "long seeds")).isZero();
        assertThat(results()).containsExactly("passed");
    }

    @Test
    void aRestrictedRunRecordsEachFailureAndAReplayRemovesOnlyItsOwn() throws Exception {
        String cases =
                SEED_FAILURE.replace("broke", "and -Dseeds=958")
                        + "<testcase classname='a.SetupTest' name='initializationError'>"
                        + "<error/></testcase>";
        assertThat(run(failing("*", cases), "long seeds '-Dflags=-a -b'")).isOne();

        assertThat(run(shell, "long seeds '-Dflags=-a -b' " + SEED_ARGUMENTS)).isZero();

        assertThat(results())
                .containsExactly(
                        "unknown",
                        "replay -Dflags=-a\\ -b -Dtest=SetupTest",
                        "replay -Dflags=-a\\ -b " + SEED_ARGUMENTS.replace("646", "958"));
    }

    @Test
    void aFailureOutsideTheTestsIsReplayedWhole() throws Exception {
        assertThat(run(failing("*", ""), "long seeds -Dtest=Typo")).isOne();
        assertThat(results()).containsExactly("unknown");

        assertThat(run(failing("*", ""), "long seeds")).isOne();
        assertThat(results()).containsExactly("failed", "replay");
        assertThat(run(failing("*-Dgroups=seeds", ""), "job modules")).isOne();

        Files.delete(directory.resolve("target/calls"));
        assertThat(run(shell, "long seeds")).isZero();
        assertThat(results()).containsExactly("passed");
        assertThat(calls()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"touch New.java", "git commit -q --allow-empty -m next", "exit 130"})
    void aRunThatDidNotTestOneCommitToTheEndIsNotRecorded(String event) throws Exception {
        var _ = run(shell.with("DURING", event), "long seeds");

        assertThat(calls()).hasSize(1);
        assertThat(results()).containsExactly("unknown");
    }

    @Test
    void theOldestPartsRunWithNewSeedsUntilOneFails() throws Exception {
        shell.run(
                """
                printf '%s\\n' 'hosts unknown' 'load passed 1 2003-01-01T00:00:00Z' \\
                    'seeds passed 1 2001-01-01T00:00:00Z' 'soak unknown' >.ci/long-results.txt
                """);

        assertThat(run(failing("*load*", SEED_FAILURE), "oldest 60")).isOne();

        assertThat(calls())
                .map(call -> call.replaceAll(".*-Dgroups=(\\w+) -Dseeds.first=\\d{13}", "$1"))
                .containsExactly("soak", "seeds", "load");
    }

    @ParameterizedTest
    @ValueSource(strings = {"long", "long other", "long 's.*'", "oldest", "oldest 0", "oldest 1h"})
    void wrongArgumentsAreRejected(String arguments) throws Exception {
        assertThat(run(shell, arguments)).isEqualTo(2);
    }

    @Test
    void theResultsTheGuideAndTheNightlyWorkflowNameTheSameParts() throws Exception {
        List<String> parts = find(".ci/long-results.txt", "^([a-z-]+) (passed|failed|unknown)\\b");
        List<String> scheduled =
                new ArrayList<>(find(".github/workflows/nightly.yml", "^ +- ([a-z-]+)$"));
        scheduled.add("hosts");

        assertThat(parts)
                .containsExactlyInAnyOrderElementsOf(scheduled)
                .containsExactlyInAnyOrderElementsOf(
                        find("CONTRIBUTING.md", "^\\| `([a-z-]+)` \\|"));
    }

    private static List<String> find(String file, String regex) throws IOException {
        return Pattern.compile(regex, Pattern.MULTILINE)
                .matcher(Files.readString(Shell.ROOT.resolve(file)))
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
