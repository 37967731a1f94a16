package coterie.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the release script in a small repository. A real release checks its own files. */
@Tag("ci")
class ReleaseTest {

    @TempDir Path directory;
    private Shell shell;

    @BeforeEach
    void createRepository() throws Exception {
        shell = new Shell(directory);
        shell.assumeInstalled("git");
        shell.run(
                """
                mkdir -p .ci packaging clients/python clients/typescript
                cp "$SOURCES/../.ci/long.sh" .ci
                cp "$SOURCES/release.sh" packaging
                echo '<version>1.2.0-SNAPSHOT</version>' >pom.xml
                echo 'python 1.2.0.dev0' >clients/python/pyproject.toml
                echo 'npm 1.2.0-SNAPSHOT' >clients/typescript/package.json
                echo '## 1.2.0 (unreleased)' >CHANGELOG.md
                echo '[ "$1" = --check-java ] || echo "$JAVA_HOME"' >coterie
                echo 'cat pom.xml clients/*/*; touch "$1/half"; exit 7' >clients/build
                chmod +x coterie clients/build
                git init -q
                git config user.name Test
                git config user.email test@localhost
                git add .
                git commit -qm first
                echo "soak passed $(git rev-parse HEAD) 2040-01-01T00:00:00Z" >.ci/long-results.txt
                git add .
                git commit -qm results
                """);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    true | --help | usage:
                    true | v1.2.0 | is not a version
                    true | 1.2.0-rc.01 | is not a version
                    true | 1.2.0 nowhere | is not a commit
                    true | 1.3.0 | pom.xml has version 1.2.0-SNAPSHOT
                    true | 1.2.0 | needs the heading
                    touch New.java | 1.2.0-rc.1 | uncommitted changes
                    echo false >coterie | 1.2.0-rc.1 HEAD | set ALLOW_UNPATCHED_JAVA=yes
                    mkdir -p target/release/1.2.0 | 1.2.0 | already exists
                    echo >CHANGELOG.md; git commit -qam next | 1.2.0-rc.1 | no section for 1.2.0
                    git tag v1.2.0; git commit --allow-empty -qm next | 1.2.0 | v1.2.0 is the tag of
                    """)
    void aMistakeIsRejectedBeforeTheBuild(String setup, String arguments, String message)
            throws Exception {
        shell.run(setup);

        assertThat(shell.run("packaging/release.sh " + arguments + " || echo status $?"))
                .contains(message)
                .endsWith("status 2\n");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    touch New.java | soak last passed at \\w+, which has other sources: .ci/run long soak
                    echo load passed 0123abc 2040 >>$R | load last passed at 0123abc, .*: .ci/run long load
                    echo load unknown >>$R | load has no result: .ci/run long load
                    echo load failed abc 2040 >>$R | load failed at abc: .ci/run long load
                    echo soak replay abc 2040 -Dseeds=7 >>$R | soak failed at abc: .ci/run long soak -Dseeds=7
                    rm $R | \\w+ has no .ci/long-results.txt
                    """)
    void aLongPartThatHasNotPassedIsRejectedUnlessOverruled(String setup, String problem)
            throws Exception {
        shell.with("R", ".ci/long-results.txt").run(setup + "; git add .; git commit -qm next");
        // The check of the JDK follows, and ends the run.
        shell.run("echo false >coterie");
        String release = "packaging/release.sh 1.2.0-rc.1 HEAD || echo status $?";

        assertThat(shell.run(release))
                .matches(problem + "\n.*set ALLOW_UNTESTED=yes.*\nstatus 2\n");
        assertThat(shell.with("ALLOW_UNTESTED", "yes").run(release))
                .matches(problem + "\n.*set ALLOW_UNPATCHED_JAVA=yes\nstatus 2\n");
    }

    @Test
    void theBuildSeesTheNamedCommitWithItsVersionAndLeavesNothingIfItFails() throws Exception {
        for (String program : new String[] {"mvn", "npm", "python3", "shasum"}) {
            shell.assumeInstalled(program);
        }
        String output =
                shell.run(
                        """
                        echo '## 1.2.0 (2040-01-02)' >CHANGELOG.md
                        git commit -qam dated
                        echo later >pom.xml
                        git commit -qam later
                        mkdir tmp
                        TMPDIR=$PWD/tmp packaging/release.sh 1.2.0 HEAD~ || echo status $?
                        git status --porcelain
                        """);

        assertThat(output)
                .isEqualTo("<version>1.2.0</version>\npython 1.2.0\nnpm 1.2.0\nstatus 7\n");
        assertThat(directory.resolve("tmp")).isEmptyDirectory();
        assertThat(directory.resolve("target")).doesNotExist();
    }
}
