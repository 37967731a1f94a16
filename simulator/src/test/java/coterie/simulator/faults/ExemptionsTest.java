package coterie.simulator.faults;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.simulator.cluster.Exemption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the manual and the oracle of the plain workload in agreement. */
class ExemptionsTest {

    @Test
    void theManualListsExactlyTheOraclesExceptions() throws IOException {
        List<String> manual =
                Files.readAllLines(
                        Path.of(System.getProperty("coterie.root"), "docs/consistency.md"));
        Pattern bold = Pattern.compile("\\*\\*(.+?)[.:]?\\*\\*");
        assertThat(
                        manual.stream()
                                .dropWhile(line -> !line.equals("## Exceptions"))
                                .skip(1)
                                .takeWhile(line -> !line.startsWith("## "))
                                .flatMap(line -> bold.matcher(line).results())
                                .map(title -> title.group(1)))
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(Exemption.values()).map(exemption -> exemption.title).toList());
    }
}
