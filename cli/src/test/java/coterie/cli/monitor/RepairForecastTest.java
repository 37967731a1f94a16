package coterie.cli.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.AdminDocuments;
import coterie.document.ClusterDocument;
import coterie.document.NodeDocument;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RepairForecastTest {

    private static final ClusterDocument CLUSTER =
            read(
                    """
                    {"partitions":64,"members":[{"id":"n1","region":"home","partitions":32},
                    {"id":"n2","region":"home","partitions":32}]}
                    """,
                    ClusterDocument.class);

    private static <T> T read(String json, Class<T> type) {
        return AdminDocuments.read(json.getBytes(StandardCharsets.UTF_8), type);
    }

    private static List<RepairForecast.Backlog> backlogs(int hints, int keys) {
        String holder =
                "{\"storage\":{\"keys\":9000},\"hints\":[{\"target\":\"n2\",\"hints\":%d},"
                        + "{\"target\":\"silent\",\"hints\":5}]}";
        String empty = "{\"storage\":{\"keys\":%d},\"unverified\":[{\"target\":\"n2\"}]}";
        return RepairForecast.backlogs(
                CLUSTER,
                Map.of(
                        "n1",
                        read(holder.replace("%d", "" + hints), NodeDocument.class),
                        "n2",
                        read(empty.replace("%d", "" + keys), NodeDocument.class)));
    }

    @Test
    void remainingTimeIsExtrapolatedFromProgress() {
        assertThat(
                        RepairForecast.lines(
                                backlogs(1_100, 2_980),
                                backlogs(1_000, 3_000),
                                Duration.ofSeconds(2)))
                .containsExactly(
                        "n2 is catching up: 1000 hints to go, about 20 s left",
                        "n2 is catching up: 6000 keys to go, about 10 min left");
    }

    @Test
    void withoutProgressThereIsNoForecast() {
        assertThat(RepairForecast.lines(backlogs(10, 10), backlogs(11, 10), Duration.ofSeconds(1)))
                .isEmpty();
        assertThat(backlogs(0, 9_000)).isEmpty();
    }
}
