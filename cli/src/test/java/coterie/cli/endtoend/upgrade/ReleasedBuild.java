package coterie.cli.endtoend.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Builds a released version from the project's history, and keeps it for later runs. */
final class ReleasedBuild {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final Path BUILDS = ROOT.resolve("target/released");
    private static final Path LOG = BUILDS.resolve("build.log");
    private static final long TIMEOUT_MINUTES = 30;

    private static final Map<String, String> COMMITS =
            Map.of(
                    "0.1.0", "5c7f553", "0.2.0", "702b986", "0.3.0", "9eec08f", "0.4.0", "afd6034",
                    "0.5.0", "04d8cbd", "0.6.0", "566520b", "0.7.0", "6e8da59", "0.8.0", "1dd4ce8");

    private ReleasedBuild() {}

    /**
     * Returns the class path of a node of that version.
     *
     * @param jars the directory in which that version's launcher collects its jars
     */
    static String classPath(String version, String jars) throws IOException, InterruptedException {
        Path clone = Files.createDirectories(BUILDS).resolve(version);
        String commit = Objects.requireNonNull(COMMITS.get(version), version);
        assumeTrue(
                run(ROOT, "git", "cat-file", "-e", commit + "^{commit}"),
                "this clone has no history");
        if (!Files.exists(clone)) {
            runOrFail(
                    ROOT, "git", "clone", "-q", "--shared", "--no-checkout", ".", clone.toString());
        }
        runOrFail(clone, "git", "checkout", "-q", commit);
        runOrFail(clone, "./coterie", "--version");
        return clone.resolve(jars) + "/*";
    }

    /** Returns the directory in which {@link #classPath} has built that version. */
    static Path checkout(String version) {
        return BUILDS.resolve(version);
    }

    private static void runOrFail(Path directory, String... command)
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
