package coterie.cli.endtoend.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Builds the last release from the project's history, and keeps it for later runs. */
final class ReleasedBuild {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final Path BUILDS = ROOT.resolve("target/released");
    private static final Path LOG = BUILDS.resolve("build.log");
    private static final long TIMEOUT_MINUTES = 30;

    private static final String COMMIT = "c2074e56";

    private ReleasedBuild() {}

    /** Returns the class path of its nodes. */
    static String classPath() throws IOException, InterruptedException {
        Path clone = Files.createDirectories(BUILDS).resolve(COMMIT);
        assumeTrue(
                run(ROOT, "git", "cat-file", "-e", COMMIT + "^{commit}"),
                "this clone has no history");
        if (!Files.exists(clone)) {
            runOrFail(
                    ROOT, "git", "clone", "-q", "--shared", "--no-checkout", ".", clone.toString());
        }
        runOrFail(clone, "git", "checkout", "-q", COMMIT);
        runOrFail(clone, "./coterie", "--version");
        return clone.resolve("target/launcher/node") + "/*";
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
