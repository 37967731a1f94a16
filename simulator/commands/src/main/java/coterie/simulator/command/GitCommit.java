package coterie.simulator.command;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Asks git for the commit from which this build was made. */
public final class GitCommit {

    private static final String UNKNOWN = "unknown";
    private static final long TIMEOUT_SECONDS = 5;

    private GitCommit() {}

    /**
     * Returns the abbreviated commit id, or {@code unknown} outside a git repository. It ends in
     * {@code -dirty} if tracked files have changed. Changes to the documentation are ignored,
     * because benchmarks write their results there.
     */
    public static String current() throws InterruptedException {
        Path codeLocation =
                Path.of(
                        GitCommit.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .getPath());
        Path dir = codeLocation.getParent();
        return dir == null ? UNKNOWN : at(dir);
    }

    /** Returns the commit of the work tree that contains the directory. */
    static String at(Path dir) throws InterruptedException {
        try {
            GitResult id = git(dir, "rev-parse", "--short=12", "HEAD");
            if (id.status() != 0) {
                return UNKNOWN;
            }
            GitResult diff =
                    git(dir, "diff", "--quiet", "HEAD", "--", ":(top)", ":(top,exclude)docs");
            return diff.status() == 0 ? id.text() : id.text() + "-dirty";
        } catch (IOException noGit) {
            return UNKNOWN;
        }
    }

    private record GitResult(int status, String text) {}

    private static GitResult git(Path dir, String... arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("git"));
        command.addAll(List.of(arguments));
        Process git =
                new ProcessBuilder(command)
                        .directory(dir.toFile())
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
        git.getOutputStream().close();
        String text =
                new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (!git.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            git.destroyForcibly();
            throw new IOException("git timed out");
        }
        return new GitResult(git.exitValue(), text);
    }
}
