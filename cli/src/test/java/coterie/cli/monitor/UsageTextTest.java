package coterie.cli.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.console.Usage;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import java.util.List;
import org.junit.jupiter.api.Test;

class UsageTextTest {
    private static Usage.Count count(String node, long serial, long requests) {
        return new Usage.Count(
                node, serial, requests, requests / 10, 1_024 * requests, 500 * requests);
    }

    private static Usage.Row row(String caller, int w, Usage.Count... counts) {
        return new Usage.Row(
                Space.ORDINARY,
                "carts",
                caller,
                Kind.WRITE,
                "sloppy",
                w,
                3,
                w == 1,
                List.of(counts));
    }

    private static Usage usage(List<Usage.Node> nodes, Usage.Row... rows) {
        return new Usage(nodes, List.of(), List.of(rows), List.of());
    }

    @Test
    void reportsAreComparedOnlyOnceEveryNodeHasSentANewOne() {
        Usage earlier = usage(List.of(new Usage.Node("n1", 1, 10), new Usage.Node("n2", 1, 10)));

        assertThat(
                        UsageText.repeatsAReport(
                                earlier,
                                usage(
                                        List.of(
                                                new Usage.Node("n1", 1, 20),
                                                new Usage.Node("n2", 1, 10)))))
                .isTrue();
        assertThat(UsageText.repeatsAReport(earlier, usage(List.of(new Usage.Node("n1", 1, 20)))))
                .isFalse();
    }

    /** n1 runs on, n2 restarts, n3 dies, n4 appears, and n5 evicts its row and creates it again. */
    @Test
    void ratesUseOnlyCountsThatContinue() {
        Usage earlier =
                usage(
                        List.of(
                                new Usage.Node("n1", 1, 10_000),
                                new Usage.Node("n2", 1, 10_000),
                                new Usage.Node("n3", 1, 10_000),
                                new Usage.Node("n5", 1, 10_000)),
                        row(
                                "shop",
                                2,
                                count("n1", 7, 1_000),
                                count("n2", 7, 1_000),
                                count("n3", 7, 1_000),
                                count("n5", 7, 1_000)));
        Usage current =
                usage(
                        List.of(
                                new Usage.Node("n1", 1, 12_000),
                                new Usage.Node("n2", 2, 11_000),
                                new Usage.Node("n4", 1, 12_000),
                                new Usage.Node("n5", 1, 12_000)),
                        row(
                                "shop",
                                2,
                                count("n1", 7, 1_200),
                                count("n2", 7, 10),
                                count("n4", 7, 5_000),
                                count("n5", 9, 40)),
                        row("idle", 2, count("n4", 8, 3)),
                        row("importer", 1, count("n4", 9, 1)));

        assertThat(UsageText.buckets(earlier, current, 1))
                .containsExactly(
                        "BUCKET  CALLER    KIND   QUORUM           PER S  FAILED/S  KIB/S  MEAN MS  TOTAL",
                        "carts   shop      write  2 of 3, sloppy   120    12        120    0.5      6250",
                        "carts   importer  write  1 of 3, sloppy*  0      0         0      -        1",
                        "and 1 more; --rows shows them",
                        "* weaker than the bucket's n, w or quorum: reads can miss these writes");
    }
}
