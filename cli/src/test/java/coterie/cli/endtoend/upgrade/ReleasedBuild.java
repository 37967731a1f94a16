package coterie.cli.endtoend.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Builds a release from the project's history, and keeps it for later runs. */
final class ReleasedBuild {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final Path BUILDS = ROOT.resolve("target/released");
    private static final Path LOG = BUILDS.resolve("build.log");
    private static final long TIMEOUT_MINUTES = 30;

    static final String LAST = "f15fdc110";
    static final String BEFORE_LAST = "c2074e56";

    private ReleasedBuild() {}

    /** Returns the class path of its nodes. */
    static String classPath(String commit) throws IOException, InterruptedException {
        Path clone = Files.createDirectories(BUILDS).resolve(commit);
        assumeTrue(
                run(ROOT, "git", "cat-file", "-e", commit + "^{commit}"),
                "this clone has no history");
        if (!Files.exists(clone)) {
            runOrFail(
                    ROOT, "git", "clone", "-q", "--shared", "--no-checkout", ".", clone.toString());
        }
        runOrFail(clone, "git", "checkout", "-q", commit);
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
