package coterie.http.usage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ReportService;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.console.Usage;
import coterie.console.UsageReport;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.http.FakeStore;
import coterie.http.protocol.Json;
import coterie.ring.Key;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsageMeterTest {
    private static final UsageMeter.Outcome OK = new UsageMeter.Outcome(false, 1_000, 0, 1);

    private final FakeStore cluster = new FakeStore(3);
    private final UsageMeter meter = new UsageMeter(cluster);

    private static Use write(String bucket, Quorum quorum, boolean isOwn) {
        return Use.of(Space.ORDINARY, Key.of(bucket, "k".getBytes(UTF_8)), Kind.WRITE, 10)
                .withQuorum(quorum, isOwn);
    }

    private static Use write(String bucket) {
        return write(bucket, new Quorum(3, 2, Quorum.Kind.SLOPPY), false);
    }

    private Usage usage() {
        Credential admin = new Credential("ops", "", List.of(Grant.parse("admin")));
        return Usage.of(cluster.metadata(), new TreeMap<>(Map.of("n1", meter.report())), admin);
    }

    @Test
    void oneWriteWithALowerWAppearsAmongAHundredThousand() {
        for (int i = 0; i < 100_000; i++) {
            if (i == 1_000) {
                meter.record(
                        write("b", new Quorum(3, 1, Quorum.Kind.SLOPPY), true), "importer", OK);
            }
            meter.record(write("b"), "shop", OK);
        }

        assertThat(usage().rows())
                .extracting(row -> row.caller() + " " + row.requests() + " " + row.lowered())
                .containsExactly("shop 100000 false", "importer 1 true");
    }

    /** Writes that followed the bucket's earlier properties are not the caller's fault. */
    @ParameterizedTest
    @CsvSource({
        "3, 2, STRICT, true, false",
        "3, 3, SESSION, true, false",
        "3, 1, STRICT, true, true",
        "2, 2, STRICT, true, true",
        "3, 2, SLOPPY, true, true",
        "3, 1, SLOPPY, false, false"
    })
    void writeIsMarkedIfItHasChosenLessThanTheBucketHasNow(
            int n, int w, Quorum.Kind kind, boolean isOwn, boolean isMarked) {
        meter.record(write("b", new Quorum(n, w, kind), isOwn), "shop", OK);
        ReplicaCount majority = ReplicaCount.Symbolic.QUORUM;
        cluster.commit(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                3,
                                majority,
                                majority,
                                Quorum.Kind.STRICT,
                                BucketProperties.Conflict.SIBLINGS)));

        assertThat(usage().rows().getFirst().lowered()).isEqualTo(isMarked);
    }

    @Test
    void inventedBucketsOnlyEnlargeTheRowOther() {
        for (int i = 0; i < 100_000; i++) {
            meter.record(write("busy" + i % 100), "shop", OK);
            meter.record(write("invented" + i), "shop", OK);
        }

        List<Usage.Row> rows = usage().rows();

        assertThat(rows).hasSizeLessThanOrEqualTo(UsageMeter.MAX_ROWS + 1);
        assertThat(rows.getFirst().space()).isEqualTo(Space.OTHER);
        assertThat(rows.stream().mapToLong(Usage.Row::requests).sum()).isEqualTo(200_000);
        assertThat(rows)
                .filteredOn(row -> String.valueOf(row.bucket()).startsWith("busy"))
                .hasSize(100)
                .allMatch(row -> row.requests() == 1_000);
    }

    @Test
    void aRowIsNotEvictedBeforeItsFirstRequestIsCounted() {
        IntStream.range(0, 400_000)
                .parallel()
                .forEach(i -> meter.record(write("invented" + i), "shop", OK));

        assertThat(usage().rows().stream().mapToLong(Usage.Row::requests).sum()).isEqualTo(400_000);
    }

    @Test
    void rowsThatHaveBecomeIdleGiveWayToBusyOnes() {
        for (int i = 0; i < 100 * UsageMeter.MAX_ROWS; i++) {
            meter.record(write("earlier" + i % UsageMeter.MAX_ROWS), "shop", OK);
        }
        for (int i = 0; i < 100_000; i++) {
            meter.record(write("later" + i % 200), "shop", OK);
        }

        assertThat(usage().rows())
                .filteredOn(row -> String.valueOf(row.bucket()).startsWith("later"))
                .hasSize(200)
                .allMatch(row -> row.requests() > 250);
    }

    @Test
    void largestReportFitsInAMessage() {
        Key key = Key.of("~1@", new byte[1]);
        for (int i = 0; i < 2 * UsageMeter.MAX_ROWS; i++) {
            String table = "t".repeat(250) + (10_000 + i);
            meter.record(
                    Use.named(Space.TABLE, table, Kind.WRITE, key, () -> "\0".repeat(2_048), 1),
                    "c".repeat(Key.MAX_BUCKET_LENGTH),
                    OK);
        }
        UsageReport report = meter.report();
        int rowBytes = Json.bytes(report.rows()).length + report.rows().size() * 5 * 18;
        int keyBytes = Json.bytes(report.keys().getFirst()).length + 9 * 35;

        // As if each count had 19 digits, and each key 9 replicas with the longest ids.
        assertThat(rowBytes + KeySampler.MAX_REPORTED_KEYS * keyBytes)
                .isLessThan(ReportService.MAX_BYTES);
    }
}
