package coterie.simulator.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class GitCommitTest {
    @TempDir private Path dir;

    @Test
    void commitIsUnknownOutsideRepository() throws Exception {
        assertThat(GitCommit.at(dir)).isEqualTo("unknown");
    }

    @Test
    @Tag("ci")
    void sourceChangeMakesCommitDirtyButDocumentationChangeDoesNot() throws Exception {
        Path sources = Files.createDirectories(dir.resolve("src"));
        Path source = sources.resolve("A.java");
        Path results = Files.createDirectories(dir.resolve("docs")).resolve("prices.md");
        Files.writeString(source, "a");
        Files.writeString(results, "1");
        git("init", "-q");
        git("add", "-A");
        git("-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-qm", "first");
        String commit = GitCommit.at(sources);

        Files.writeString(results, "2");

        assertThat(commit).matches("[0-9a-f]{12}");
        assertThat(GitCommit.at(sources)).isEqualTo(commit);
        Files.writeString(source, "b");
        assertThat(GitCommit.at(sources)).isEqualTo(commit + "-dirty");
    }

    private void git(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("git"));
        command.addAll(List.of(arguments));
        Process git = new ProcessBuilder(command).directory(dir.toFile()).inheritIO().start();
        assertThat(git.waitFor()).isZero();
    }
}
