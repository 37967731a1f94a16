package coterie.cli.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.console.Usage;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;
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
        return new Usage(nodes, List.of(), List.of(rows), List.of(), List.of());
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

        assertThat(UsageText.buckets(earlier, current, 1, OptionalInt.empty()))
                .containsExactly(
                        "BUCKET  CALLER    KIND   QUORUM           PER S  FAILED/S  KIB/S  MEAN MS  TOTAL",
                        "carts   shop      write  2 of 3, sloppy     120        12    120      0.5   6250",
                        "carts   importer  write  1 of 3, sloppy*      0         0      0        -      1",
                        "and 1 more; --rows shows them",
                        "* weaker than the bucket's n, w or quorum: reads can miss these writes");
    }

    private static List<String> keyLines(OptionalInt width, String... keys) {
        List<Usage.HotKey> hot =
                Stream.of(keys)
                        .map(key ->
                                new Usage.HotKey(
                                        Space.ORDINARY,
                                        "carts",
                                        key,
                                        1_200,
                                        3,
                                        50,
                                        0,
                                        1,
                                        List.of("n1")))
                        .toList();
        return UsageText.keys(
                new Usage(List.of(), List.of(), List.of(), hot, List.of()), 20, width);
    }

    @Test
    void terminalGetsBothEndsOfALongKeyAndAllFigures() {
        assertThat(keyLines(OptionalInt.of(80), "session:" + "x".repeat(380) + ":end", "ann"))
                .containsExactly(
                        "last 60 s, estimated",
                        "BUCKET  KEY               READS/S  WRITES/S  SHARE  MEAN KIB  SIBLINGS  REPLICAS",
                        "carts   sessio...xxx:end     1200         3    50%         -         1  n1",
                        "carts   ann                  1200         3    50%         -         1  n1",
                        "long names are shortened; '| cat' shows them in full");
    }

    @Test
    void keyThatFitsTheTerminalIsNotShortened() {
        String key = "k".repeat(100);

        assertThat(keyLines(OptionalInt.of(164), key)).hasSize(3).last().asString().contains(key);
        assertThat(keyLines(OptionalInt.of(163), key))
                .hasSize(4)
                .noneMatch(line -> line.contains(key));
        assertThat(keyLines(OptionalInt.of(20), "k".repeat(16))).hasSize(3);
    }

    @Test
    void shorteningSplitsNoCharacter() {
        for (int width = 80; width < 84; width++) {
            assertThat(keyLines(OptionalInt.of(width), "😀".repeat(50)).get(2))
                    .matches("carts   (😀)+\\.{3}(😀)+  .*");
        }
    }

    @Test
    void pipeGetsALongKeyInFullWithoutWideningTheOtherRows() {
        String key = "k".repeat(49);

        assertThat(keyLines(OptionalInt.empty(), key, "ann"))
                .endsWith(
                        "BUCKET  KEY  READS/S  WRITES/S  SHARE  MEAN KIB  SIBLINGS  REPLICAS",
                        "carts   " + key + "     1200         3    50%         -         1  n1",
                        "carts   ann     1200         3    50%         -         1  n1");
        assertThat(keyLines(OptionalInt.empty(), key.substring(1), "ann").getLast())
                .startsWith("carts   ann" + " ".repeat(45));
    }

    @Test
    void rowWithoutABucketIsExplained() {
        Usage usage =
                usage(
                        List.of(),
                        new Usage.Row(
                                Space.OTHER,
                                null,
                                "shop",
                                Kind.WRITE,
                                null,
                                0,
                                0,
                                false,
                                List.of(count("n1", 1, 9))));

        assertThat(UsageText.buckets(usage, usage, 20, OptionalInt.empty()))
                .endsWith(
                        "(other)  shop    write  -           0         0      0        -      9",
                        "(other): rejected with 429 before the bucket was known, or rarely used");
    }

    private static Usage slowedAt(long uptimeMillis, Usage.Slowed... slowed) {
        List<Usage.Node> nodes =
                List.of(
                        new Usage.Node("n1", 1, uptimeMillis),
                        new Usage.Node("n2", 1, uptimeMillis));
        return new Usage(nodes, List.of(), List.of(), List.of(), List.of(slowed));
    }

    @Test
    void onlyCallersThatAreSlowedNowAreShownWorstFirst() {
        Usage.Slowed past = new Usage.Slowed("carts", "past", 0, List.of(count("n1", 1, 9_000)));
        Usage earlier =
                slowedAt(
                        1_000,
                        past,
                        new Usage.Slowed("carts", "shop", 0, List.of(count("n1", 2, 100))));
        Usage current =
                slowedAt(
                        3_000,
                        past,
                        new Usage.Slowed("carts", "brief", 0, List.of(count("n1", 3, 1))),
                        new Usage.Slowed(null, null, 70, List.of(count("n1", 4, 0))),
                        new Usage.Slowed(
                                "carts",
                                "shop",
                                5,
                                List.of(count("n1", 2, 300), count("n2", 2, 40))));

        assertThat(UsageText.slowed(earlier, current, 2, OptionalInt.empty()))
                .containsExactly(
                        "",
                        "SLOWED CALLER  BUCKET  WAITING  MEAN WAIT MS  REJECTED/S",
                        "shop           carts         5           0.5          12",
                        "(others)       -            70             -           0",
                        "and 1 more; --rows shows them");
        assertThat(UsageText.slowed(earlier, slowedAt(3_000, past), 2, OptionalInt.empty()))
                .isEmpty();
    }
}
