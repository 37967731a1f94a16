package coterie.cli.endtoend.features;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.BlockingBucket;
import coterie.client.BlockingStrongBucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Range;
import coterie.client.RangePage;
import coterie.client.Versioned;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Collections on real nodes, through the Java client and the commands. */
@Tag("ci")
class CollectionsEndToEndTest {

    private static final List<String> KEYS = List.of("ann/1", "ann/100%", "ann/a+b c", "ann/é");

    @TempDir private Path dir;

    @Test
    void clientsReadRangesInBothDirections() throws Exception {
        try (EmbeddedCluster cluster =
                        new EmbeddedCluster(
                                        dir.resolve("data"),
                                        3,
                                        new SettingSources().flag(Setting.LIMITS_LISTING_KEYS, "3"))
                                .awaitClusterId();
                Coterie client = cluster.client()) {
            BlockingBucket<String> ordinary =
                    client.bucket("orders@", Codec.TEXT, String::concat).blocking();
            BlockingStrongBucket<String> strong =
                    client.strongBucket("orders@", Codec.TEXT).blocking();
            for (String key : Stream.concat(KEYS.stream(), Stream.of("ann", "anna/1")).toList()) {
                strong.put(key, key);
                ordinary.add(key, key);
            }
            checkRanges(ordinary::range);
            checkRanges(strong::range);
            assertThat(strong.keys("ann/")).isEqualTo(KEYS);

            Range other = Range.prefix("anna/");
            ordinary.delete(ordinary.range(other).entries().getFirst());
            strong.delete(strong.range(other).entries().getFirst());
            assertThat(readAllKeys(ordinary::range, other)).isEmpty();
            assertThat(readAllKeys(strong::range, other)).isEmpty();

            var maps = client.maps("maps@").blocking();
            maps.update("anna/m", map -> map.increment("visits", 2));
            assertThat(maps.range(other).entries().getFirst().value()).contains(maps.get("anna/m"));
            checkCommands(cluster);
        }
    }

    private static void checkRanges(Function<Range, RangePage<String>> readRange) {
        Range ann = Range.prefix("ann/").limit(1);
        assertThat(readAllKeys(readRange, ann)).isEqualTo(KEYS);
        assertThat(readAllKeys(readRange, ann.reverse())).isEqualTo(KEYS.reversed());
        assertThat(readAllKeys(readRange, ann.from(KEYS.get(1)).before(KEYS.get(3))))
                .isEqualTo(KEYS.subList(1, 3));
        assertThat(readAllKeys(readRange, ann.after(KEYS.get(1)).reverse()))
                .isEqualTo(KEYS.subList(2, 4).reversed());
        assertThat(readAllKeys(readRange, ann.from("ann/z").before("ann/a"))).isEmpty();
        assertThat(
                        IntStream.range(0, 8)
                                .map(partition ->
                                        readAllKeys(readRange, Range.partition(partition)).size())
                                .sum())
                .isEqualTo(6);
    }

    private static List<String> readAllKeys(
            Function<Range, RangePage<String>> readRange, Range range) {
        List<String> keys = new ArrayList<>();
        for (Range rest = range; rest != null; ) {
            RangePage<String> page = readRange.apply(rest);
            for (Versioned<String> entry : page.entries()) {
                assertThat(entry.value()).contains(entry.key());
                keys.add(entry.key());
            }
            rest = page.next();
        }
        return keys;
    }

    private void checkCommands(EmbeddedCluster cluster) {
        cluster.run(0, "put", "orders@", "ann/0", "[1.10,\n2]", "--json", "--strong")
                .assertSuccess();
        String printed =
                cluster.run(
                                1,
                                "keys",
                                "orders@",
                                "--strong",
                                "--prefix",
                                "ann/",
                                "--values",
                                "--reverse")
                        .assertSuccess();
        assertThat(printed).hasLineCount(5).endsWith("\"json\":[1.10, 2]}\n");
        assertThat(cluster.run(1, "keys", "orders@", "--reverse").err())
                .contains("requires --values");

        cluster.run(0, "export-all", dir.resolve("export")).assertSuccess();
        cluster.api(0)
                .request("DELETE", "/v1/strong/orders@?prefix=ann/", Map.of(), null)
                .requireSuccess();
        cluster.run(0, "import-all", dir.resolve("export")).assertSuccess();
        assertThat(
                        cluster.run(
                                        2,
                                        "keys",
                                        "orders@",
                                        "--strong",
                                        "--prefix",
                                        "ann/",
                                        "--values")
                                .assertSuccess())
                .hasLineCount(5);
    }
}
