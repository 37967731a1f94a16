package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.ServerResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

@Tag("ci")
class LoadReportTest {
    private static final LoadPlan PLAN =
            new LoadPlan(
                    "bench",
                    10,
                    PayloadGenerator.Values.random,
                    16,
                    Duration.ofSeconds(1),
                    Duration.ofSeconds(2),
                    3,
                    Duration.ofSeconds(9),
                    1,
                    false,
                    5,
                    1);
    private static final long MICRO = 1_000;

    @Test
    void percentilesMatchRecordedLatencies() {
        OperationStats stats = statsWithReads(1_000);
        assertThat(
                        Percentile.REPORTED.stream()
                                .map(percentile ->
                                        Math.round(
                                                percentile.microsOf(
                                                        stats.latencies(
                                                                ClientOperation.Kind.READ)))))
                .containsExactly(500L, 900L, 990L, 999L, 1_000L);
        assertThat(stats.latencies(ClientOperation.Kind.WRITE).getTotalCount()).isZero();
    }

    @Test
    void aSummaryTakesTheMedianAndTheSpreadOfTheRuns() {
        List<VariantSummary> summaries =
                VariantSummary.of(
                        List.of(
                                result("w=1", 1, 100),
                                result("w=3", 1, 50),
                                result("w=1", 2, 120),
                                result("w=3", 2, 70),
                                result("w=1", 3, 104),
                                result("w=3", 3, 52)));
        assertThat(summaries).extracting(VariantSummary::name).containsExactly("w=1", "w=3");
        assertThat(summaries.getFirst().median(RunResult::throughput)).isEqualTo(52);
        assertThat(summaries.getFirst().spread()).isEqualTo(10.0 / 52);
        assertThat(summaries.getLast().ratioTo(summaries.getFirst())).isEqualTo(0.5);
        assertThat(summaries.getFirst().serverMicros()).isEqualTo(7);
        assertThat(summaries.getFirst().generatorMicros()).isNaN();
    }

    @Test
    void medianOfEvenNumberOfRunsIsMeanOfMiddleTwo() {
        VariantSummary summary =
                VariantSummary.of(List.of(result("a", 1, 100), result("a", 2, 200))).getFirst();
        assertThat(summary.median(RunResult::throughput)).isEqualTo(75);
    }

    @Test
    void theTableShowsThroughputLatencyAndFailures() {
        assertThat(print(LoadReport.Format.table))
                .isEqualTo(
                        """

                        variant          ops/s   spread    ratio    server µs    client µs   siblings   failures
                        w=1                500  unknown    1.000          7.0      unknown      0.10%          2

                        latency, ms               p50        p90        p99      p99.9        max
                        w=1         read        0.500      0.900      0.990      0.999      1.000

                        failures of w=1: 2 × 503 quorum-not-met
                        """);
    }

    @Test
    void csvHasALineForEachRunAndKindOfOperation() {
        assertThat(print(LoadReport.Format.csv).lines())
                .containsExactly(
                        "variant,run,operation,seconds,operations,per_second,p50_us,p90_us,p99_us,p99.9_us,max_us,"
                                + "siblings,absent,run_failures,run_server_us_per_op,run_client_us_per_op",
                        "\"w=1\",1,read,2.000,1000,500.0,500.2,900.1,990.2,999.4,1000.4,1,0,2,7.00,",
                        "\"w=1\",1,write,2.000,0,0.0,0.0,0.0,0.0,0.0,0.0,0,0,2,7.00,");
    }

    @Test
    void jsonHasThePlanTheRunsAndTheVariants() throws IOException {
        JsonNode document = new ObjectMapper().readTree(print(LoadReport.Format.json));
        assertThat(document.at("/plan/keys").intValue()).isEqualTo(10);
        assertThat(document.at("/runs/0/read/operations").intValue()).isEqualTo(1_000);
        assertThat(document.at("/runs/0/read/p99").doubleValue()).isBetween(990.0, 991.0);
        assertThat(document.at("/runs/0/failures/503 quorum-not-met").intValue()).isEqualTo(2);
        assertThat(document.at("/runs/0/clientMicrosPerOperation").isNull()).isTrue();
        assertThat(document.at("/variants/0/perSecond").doubleValue()).isEqualTo(500);
        assertThat(document.at("/variants/0/ratio").doubleValue()).isEqualTo(1);
    }

    @Test
    void oneRunHasNoSpreadInTablesButANumberInJson() throws IOException {
        StringWriter markdown = new StringWriter();
        new LoadReport(PLAN, List.of(result("w=1", 1, 1_000))).markdown(new PrintWriter(markdown));
        JsonNode document = new ObjectMapper().readTree(print(LoadReport.Format.json));

        assertThat(markdown.toString()).contains("| w=1 | 500 | – | 1.00 |");
        assertThat(document.at("/variants/0/spread").toString()).isEqualTo("0.0");
        assertThat(VariantSummary.of(List.of(result("failed", 1, 0))).getFirst().spread()).isNaN();
    }

    @Test
    void variantsAreComparedWithTheFirstWithinEachRound() {
        // The machine's speed doubles in each round, which hides r=1 unless the rounds are paired.
        List<RunResult> results =
                List.of(
                        result("r=2", 1, 100),
                        result("r=1", 1, 120),
                        result("strict", 1, 90),
                        result("r=2", 2, 200),
                        result("r=1", 2, 260),
                        result("strict", 2, 220),
                        result("r=2", 3, 400),
                        result("r=1", 3, 500),
                        result("strict", 3, 400));
        StringWriter text = new StringWriter();
        StringWriter markdown = new StringWriter();
        StringWriter oneRound = new StringWriter();

        new LoadReport(PLAN, results).print(LoadReport.Format.table, new PrintWriter(text));
        new LoadReport(PLAN, results).markdown(new PrintWriter(markdown));
        new LoadReport(PLAN, results.subList(0, 3)).markdown(new PrintWriter(oneRound));

        assertThat(List.of(text.toString(), markdown.toString()))
                .allSatisfy(report ->
                        assertThat(report)
                                .contains(
                                        "paired rounds, r=1 ÷ r=2: throughput 1.25× (1.20–1.30), CPU time",
                                        "strict ÷ r=2: throughput within the spread (0.90–1.10)"));
        assertThat(oneRound.toString()).doesNotContain("paired rounds");
    }

    @Test
    void aVariantThatWasNamedTwiceIsNotPaired() {
        List<RunResult> results =
                IntStream.rangeClosed(1, 3)
                        .boxed()
                        .flatMap(run ->
                                Stream.of("r=2", "r=1", "r=1").map(name -> result(name, run, 100)))
                        .toList();
        StringWriter markdown = new StringWriter();

        new LoadReport(PLAN, results).markdown(new PrintWriter(markdown));

        assertThat(markdown.toString()).contains("| r=1 |").doesNotContain("paired rounds");
    }

    private static String print(LoadReport.Format format) {
        RunResult result = result("w=1", 1, 1_000);
        result.stats().recordFailure("503 quorum-not-met");
        result.stats().recordFailure("503 quorum-not-met");
        StringWriter printed = new StringWriter();
        new LoadReport(PLAN, List.of(result)).print(format, new PrintWriter(printed));
        return printed.toString();
    }

    private static RunResult result(String variant, int run, int reads) {
        return new RunResult(variant, run, 2, statsWithReads(reads), 7, Double.NaN);
    }

    /** Records reads with latencies of 1 µs, 2 µs and so on. The first read returns siblings. */
    private static OperationStats statsWithReads(int reads) {
        OperationStats stats = new OperationStats(true);
        for (int i = 1; i <= reads; i++) {
            stats.recordResponse(
                    ClientOperation.read(i),
                    new ServerResponse(i == 1 ? 300 : 200, 16, null, null),
                    i * MICRO);
        }
        return stats;
    }
}
