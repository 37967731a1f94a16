package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.CommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("ci")
class QuorumsCommandTest {

    private final CommandRunner command = new CommandRunner(QuorumsCommand::new);

    @Test
    @Tag("long")
    @Tag("tools")
    void aForkMeasuresEveryWorkloadAndOverlappingQuorumsAreNeverStale(@TempDir Path directory)
            throws IOException {
        String options =
                "--settings=3/2/2 --scenarios=slow-replica --runs=1 --seconds=0.05 --warmup=0 --clients=2";
        String[] arguments =
                Stream.concat(Stream.of(options.split(" ", -1)), Stream.of("--output=" + directory))
                        .toArray(String[]::new);

        assertThat(command.run(arguments)).as(command::err).isZero();

        assertThat(command.out())
                .contains("- version: ", "failed requests: 0", "| 3 | 2 | 2 | yes | 1, 1 | 0 of ");
        assertThat(
                        QuorumResults.parse(Files.readAllLines(directory.resolve("quorums.csv")))
                                .estimates())
                .hasSameSizeAs(QuorumMetric.values())
                .allMatch(estimate -> estimate.samples() > 0);
        assertThat(directory.resolve("quorums-chart.svg")).isNotEmptyFile();
    }

    @Test
    void everyRoundVisitsAllSettingsInDifferentOrder() {
        List<QuorumSetting> visited =
                new QuorumSchedule(
                                List.of(Scenario.LOOPBACK),
                                QuorumSetting.COMPARISON_SETTINGS,
                                2,
                                10)
                        .visits(3, new Random(0)).stream()
                                .flatMap(visit -> visit.measured().stream())
                                .filter(quorumCase -> quorumCase.workload() == QuorumWorkload.PACED)
                                .map(QuorumCase::setting)
                                .filter(setting -> setting.n() == 3)
                                .toList();

        assertThat(visited).hasSize(18);
        assertThat(visited.subList(0, 9))
                .doesNotHaveDuplicates()
                .hasSameElementsAs(visited.subList(9, 18))
                .isNotEqualTo(visited.subList(9, 18));
    }

    @Test
    void everyRoundVisitsAllScenariosAndSettlesAfterEachChange() {
        List<QuorumSchedule.Visit> visits =
                new QuorumSchedule(
                                List.of(Scenario.values()),
                                List.of(new QuorumSetting(3, 2, 2)),
                                4,
                                0)
                        .visits(3, new Random(0));

        for (QuorumWorkload workload : QuorumWorkload.values()) {
            assertThat(
                            visits.stream()
                                    .flatMap(visit -> visit.measured().stream())
                                    .filter(quorumCase -> quorumCase.workload() == workload)
                                    .map(QuorumCase::scenario)
                                    .gather(Gatherers.windowFixed(Scenario.values().length)))
                    .hasSize(4)
                    .allSatisfy(round -> assertThat(round).containsOnly(Scenario.values()));
        }
        for (QuorumSchedule.Visit visit : visits) {
            assertThat(visit.measured())
                    .extracting(QuorumCase::scenario)
                    .containsOnly(visit.settling().getLast().scenario());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "--settings=3/4/1, is not N/R/W",
        "--scenarios=wan, is not one of",
        "--seconds=NaN, --seconds must be from 0.01 to 300",
        "--max-wait=-1, --max-wait must be from 0 to 3600",
        "--clients=5000, --clients must be from 1 to 1000"
    })
    void invalidOptionsAreRejected(String option, String message) {
        assertThat(command.run(option)).isEqualTo(2);
        assertThat(command.err()).contains(message);
    }
}
