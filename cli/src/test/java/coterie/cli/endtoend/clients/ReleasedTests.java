package coterie.cli.endtoend.clients;

import static coterie.cli.endtoend.clients.ClientShell.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.EmbeddedCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs the clients' tests of each release from the Git history, against today's nodes. Today's
 * tests change with the code, so only these notice that a release's programs have stopped working.
 * {@code clients/released-exclusions.txt} lists the tests that are left out.
 */
final class ReleasedTests {

    record Release(String version, String commit) {}

    static final List<Release> RELEASES =
            List.of(
                    new Release("0.6.0", "566520b"),
                    new Release("0.7.0", "6e8da59"),
                    new Release("0.8.0", "1dd4ce8"));

    /** Only these run in the CI tier, so that it does not grow with each release. */
    static final List<Release> OLDEST_AND_NEWEST = List.of(RELEASES.getFirst(), RELEASES.getLast());

    static final List<Release> INTERMEDIATE = RELEASES.subList(1, RELEASES.size() - 1);

    /** The tests read the guides, and run their examples. */
    private static final String EXTRACT =
            """
            git -C "$RELEASE" archive "$COMMIT" .gitignore LICENSE README.md package.json pom.xml docs \\
                clients client/src "$NODE_TESTS" | tar -x
            cp "$RELEASE/coterie" .
            """;

    private static final String USE_TODAYS_CLIENTS =
            """
            rm -r clients/python/coterie clients/typescript/src
            tar -c -C "$RELEASE" package.json pom.xml clients/build clients/python/{coterie,pyproject.toml} \\
                clients/typescript/{src,package.json,package-lock.json,tsconfig.json} | tar -x
            """;

    /** Like an application's jar, the tests are compiled with the client of their release. */
    private static final String COMPILE =
            """
            javac() { "${JAVA}c" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -proc:none -parameters "$@"; }
            javac -d own-client -cp "$COTERIE_CLASSPATH" $(find client/src/main -name '*.java')
            javac -d tests -cp "own-client:$COTERIE_CLASSPATH" -sourcepath cli/src/test/java -Xprefer:source \\
                $(find client/src/test -name '*.java') $(printf "$NODE_TESTS/%s.java " $NODE_TEST_CLASSES)
            """;

    private final Path checkout;

    ReleasedTests(Path emptyDirectory) {
        checkout = emptyDirectory;
    }

    void assertPass(Release release, String clients) throws Exception {
        ClientShell shell =
                new ClientShell(
                        checkout,
                        Map.of(
                                "COMMIT",
                                release.commit(),
                                "NODE_TESTS",
                                ReleasedTestRun.JAVA_TESTS,
                                "NODE_TEST_CLASSES",
                                String.join(" ", ReleasedTestRun.NODE_TESTS)));
        shell.assumeToolsAreInstalled();
        assumeTrue(
                shell.command("git -C \"$RELEASE\" cat-file -e \"$COMMIT\"").start().waitFor() == 0,
                "this clone has no history");
        String preparation = clients.equals(ReleasedTestRun.TODAY) ? USE_TODAYS_CLIENTS : "";
        shell.assertSucceeds(EXTRACT + preparation + COMPILE);
        copyToReleasedTests(EmbeddedCluster.class);
        runInNewJvm(release.version(), clients);
    }

    /** A fixture that returns a client must be loaded with the client under test. */
    private void copyToReleasedTests(Class<?> fixture) throws IOException {
        String name = fixture.getName().replace('.', '/') + ".class";
        Path copy = checkout.resolve("tests").resolve(name);
        Files.createDirectories(copy.getParent());
        try (InputStream bytes = fixture.getResourceAsStream("/" + name)) {
            Files.copy(bytes, copy);
        }
    }

    /** The tests find their files through a system property, and may leave processes behind. */
    private void runInNewJvm(String version, String clients) throws Exception {
        List<String> command = new ArrayList<>(ArchivedClasses.javaCommand());
        command.addAll(List.of(ArchivedClasses.SHARING_OPTION, "-Xmx1g", "-ea"));
        command.add("-Dcoterie.root=" + checkout);
        Stream.of("tests.class.archive", "tests.await.seconds")
                .filter(name -> System.getProperty(name) != null)
                .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
        command.addAll(List.of(ReleasedTestRun.class.getName(), ROOT.toString(), version, clients));
        Path log = checkout.resolve("log.txt");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        // Today's tests cover the other runtimes.
        builder.environment().keySet().removeAll(List.of("TEST_PYTHONS", "TEST_NODE_RUNTIMES"));
        builder.environment().put("npm_config_prefer_offline", "true");
        Process tests = builder.start();
        try {
            assertThat(tests.waitFor()).as("the exit status of the tests above").isZero();
        } finally {
            tests.descendants().forEach(ProcessHandle::destroyForcibly);
            tests.destroyForcibly();
            System.out.write(Files.readAllBytes(log));
        }
    }
}
