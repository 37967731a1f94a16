package coterie.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds a released version from the project's history, and keeps it for later runs. */
final class ReleasedBuild {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final Path BUILDS = ROOT.resolve("target/released");
    private static final Path LOG = BUILDS.resolve("build.log");
    private static final long TIMEOUT_MINUTES = 30;

    private ReleasedBuild() {}

    /**
     * Returns the class path of a node of that version.
     *
     * @param jars the directory in which that version's launcher collects them
     */
    static String classPath(String version, String jars) throws IOException, InterruptedException {
        Path clone = Files.createDirectories(BUILDS).resolve(version);
        String commit = commitOf(version);
        assumeTrue(
                run(ROOT, "git", "cat-file", "-e", commit + "^{commit}"),
                "this clone has no history");
        if (!Files.exists(clone)) {
            require(ROOT, "git", "clone", "-q", "--shared", "--no-checkout", ".", clone.toString());
        }
        require(clone, "git", "checkout", "-q", commit);
        require(clone, "./coterie", "--version");
        return clone.resolve(jars) + "/*";
    }

    /** The changelog maps versions to commits. */
    private static String commitOf(String version) throws IOException {
        Matcher mapping =
                Pattern.compile(Pattern.quote(version) + " is (?:commit )?(\\p{XDigit}{7,})")
                        .matcher(Files.readString(ROOT.resolve("CHANGELOG.md")));
        assertThat(mapping.find()).as("CHANGELOG.md names the commit of %s", version).isTrue();
        return mapping.group(1);
    }

    private static void require(Path directory, String... command)
            throws IOException, InterruptedException {
        boolean succeeded = run(directory, command);
        assertThat(succeeded)
                .as("%s: %s", String.join(" ", command), Files.readString(LOG))
                .isTrue();
    }

    private static boolean run(Path directory, String... command)
            throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(LOG.toFile())
                        .start();
        try {
            return process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
