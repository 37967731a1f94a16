package coterie.benchmarks.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.CommandRunner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class TreeMaintenanceCommandTest {
    private final CommandRunner command = new CommandRunner(TreeMaintenanceCommand::new);

    @Test
    void commandReportsCpuTimeOfShardAndOfTreeMaintenance() {
        assertThat(command.run("--keys=100", "--writes=50", "--turns=2"))
                .as(command.err())
                .isZero();
        assertThat(command.out())
                .contains("shard's threads, µs", "upkeep alone, µs", "upkeep adds, %");
    }

    @Test
    void invalidOptionIsUsageError() {
        assertThat(command.run("--turns=1")).isEqualTo(2);
        assertThat(command.err()).contains("--turns at least 2");
    }
}
