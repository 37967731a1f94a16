package coterie.benchmarks.endtoend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
@EnabledOnOs(OS.LINUX)
class SickDiskTest {
    @Test
    void syncsFailOnlyDuringTheFault(@TempDir Path directory) throws Exception {
        assumeTrue(new ProcessBuilder("sh", "-c", "command -v gcc").start().waitFor() == 0);
        SickDisk disk = SickDisk.build(directory);
        String script = "while read -r line; do sync .; echo $?; done";
        Process process =
                new ProcessBuilder(disk.wrap(List.of("sh", "-c", script)))
                        .directory(directory.toFile())
                        .start();
        try {
            assertThat(syncStatus(process)).isEqualTo("0");
            try (Closeable _ = disk.inject(process, SickDisk.Fault.FAILING)) {
                assertThat(syncStatus(process)).isEqualTo("1");
            }
            assertThat(syncStatus(process)).isEqualTo("0");
        } finally {
            process.destroyForcibly();
        }
    }

    private static String syncStatus(Process process) throws IOException {
        process.outputWriter(StandardCharsets.UTF_8).append('\n').flush();
        return process.inputReader(StandardCharsets.UTF_8).readLine();
    }
}
