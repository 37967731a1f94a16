package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A line of {@code clients/released-exclusions.txt}, which describes the fields. */
record Exclusion(String releases, String clients, String test, String title) {

    static List<Exclusion> readAll(Path root) throws IOException {
        List<Exclusion> exclusions = new ArrayList<>();
        String list = Files.readString(root.resolve("clients/released-exclusions.txt"));
        for (String paragraph : list.strip().split("\n\n", -1)) {
            assertThat(paragraph).as("a reason precedes its exclusions").startsWith("# ");
            paragraph
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> (line + " ").split(" ", 4))
                    .map(words -> new Exclusion(words[0], words[1], words[2], words[3].strip()))
                    .forEach(exclusions::add);
        }
        return exclusions;
    }

    boolean appliesTo(String version, String clientsUnderTest) {
        int order = Version.parse(version).compareTo(Version.parse(releases.replace("+", "")));
        return (releases.endsWith("+") ? order >= 0 : order == 0)
                && (clients.equals("both") || clients.equals(clientsUnderTest));
    }

    /** Returns false unless this names a test in a Python or TypeScript program. */
    boolean disableInProgram(Path checkout) throws IOException {
        Path program = checkout.resolve("clients").resolve(test);
        if (!Files.isRegularFile(program)) {
            return false;
        }
        String source = Files.readString(program);
        String disabled =
                source.replace("def " + title + "(", "def excluded_" + title + "(")
                        .replace("test(\"" + title, "test.skip(\"" + title);
        Files.writeString(program, disabled);
        return !disabled.equals(source);
    }
}
