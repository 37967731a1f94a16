package coterie.console;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.testkit.TestMetadata;
import coterie.cluster.testkit.TestRings;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Label;
import coterie.console.UsageReport.SampledKey;
import coterie.console.UsageReport.Space;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsageTest {
    private static final ClusterMetadata METADATA =
            TestMetadata.of(TestRings.ringOf(3, 8))
                    .apply(
                            new Command.SetBucket(
                                    "carts",
                                    new BucketProperties(
                                            3,
                                            ReplicaCount.Symbolic.QUORUM,
                                            ReplicaCount.Symbolic.QUORUM,
                                            Quorum.Kind.STRICT,
                                            BucketProperties.Conflict.SIBLINGS)))
                    .state();

    private static Usage asSeenByShop(
            String role, List<UsageReport.Row> rows, List<SampledKey> keys) {
        return Usage.of(
                METADATA,
                new TreeMap<>(Map.of("n1", new UsageReport(1, 1, rows, 10, keys, List.of()))),
                new Credential("shop", "", List.of(Grant.parse(role))));
    }

    private static UsageReport.Row row(Space space, String bucket, String caller) {
        return new UsageReport.Row(
                new Label(space, bucket, caller, Kind.READ, "", 0, 0), false, 1, 1, 0, 0, 0);
    }

    private static SampledKey key(Space space, String bucket, String key) {
        return new SampledKey(space, bucket, key, 100, 1, 1, 0, 0, List.of());
    }

    /** A lock has no bucket. */
    @ParameterizedTest
    @CsvSource({
        "admin, carts/shop carts/ops payroll/ops null/ops",
        "write, carts/shop carts/null payroll/null",
        "admin:carts, carts/shop carts/null",
        "read:carts, carts/shop carts/null"
    })
    void callerSeesTheRowsOfItsBucketsAndOnlyAnAdminSeesOtherCallers(String role, String visible) {
        List<UsageReport.Row> rows =
                List.of(
                        row(Space.ORDINARY, "carts", "shop"),
                        row(Space.ORDINARY, "carts", "ops"),
                        row(Space.ORDINARY, "payroll", "ops"),
                        row(Space.LOCK, "", "ops"));

        assertThat(asSeenByShop(role, rows, List.of()).rows())
                .map(row -> row.bucket() + "/" + row.caller())
                .containsExactlyInAnyOrder(visible.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource({
        "admin, cart salary lock",
        "write, cart salary",
        "admin:carts, cart",
        "read:carts, cart"
    })
    void callerSeesOnlyTheKeysOfItsBuckets(String role, String visible) {
        List<SampledKey> keys =
                List.of(
                        key(Space.ORDINARY, "carts", "cart"),
                        key(Space.ORDINARY, "payroll", "salary"),
                        key(Space.LOCK, "", "lock"));

        assertThat(asSeenByShop(role, List.of(), keys).keys())
                .map(Usage.HotKey::key)
                .containsExactlyInAnyOrder(visible.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource({
        "WRITE, strict, 2, 3, true, false",
        "WRITE, strict, 1, 3, true, true",
        "WRITE, strict, 2, 2, true, true",
        "WRITE, sloppy, 2, 3, true, true",
        "WRITE, local, 2, 3, true, false",
        "WRITE, strict, 1, 3, false, false",
        "READ, strict, 1, 3, true, false"
    })
    void writesAreLoweredIfTheyChoseAWeakerQuorumThanTheirBucket(
            Kind kind, String quorum, int required, int n, boolean isOwn, boolean isLowered) {
        Label label = new Label(Space.ORDINARY, "carts", "shop", kind, quorum, required, n);
        UsageReport.Row row = new UsageReport.Row(label, isOwn, 1, 1, 0, 0, 0);

        assertThat(asSeenByShop("admin", List.of(row), List.of()).rows())
                .map(Usage.Row::lowered)
                .containsExactly(isLowered);
    }

    @ParameterizedTest
    @CsvSource({
        "admin, carts/shop/2 carts/ops/4 carts/10.0.0.7/8 payroll/ops/16 null/shop/32",
        "write, carts/shop/2 carts/null/12 payroll/null/16",
        "read:carts, carts/shop/2 carts/null/12"
    })
    void slowedCallersAreSummedOverTheMembersAndHiddenLikeRows(String role, String visible) {
        UsageReport report =
                new UsageReport(
                        1,
                        1,
                        List.of(),
                        0,
                        List.of(),
                        List.of(
                                new UsageReport.Slowed("shop", "carts", 1, 0, 0, 0, 0),
                                new UsageReport.Slowed("ops", "carts", 2, 1, 0, 0, 0),
                                new UsageReport.Slowed("10.0.0.7", "carts", 4, 2, 0, 0, 0),
                                new UsageReport.Slowed("ops", "payroll", 8, 3, 0, 0, 0),
                                new UsageReport.Slowed("shop", "", 16, 4, 0, 0, 0)));

        Usage usage =
                Usage.of(
                        METADATA,
                        new TreeMap<>(Map.of("n1", report, "n2", report)),
                        new Credential("shop", "", List.of(Grant.parse(role))));

        assertThat(usage.slowed())
                .map(row -> row.bucket() + "/" + row.caller() + "/" + row.waiting())
                .containsExactlyInAnyOrder(visible.split(" ", -1));
    }

    @Test
    void reportOfAnEarlierOrALaterVersionIsRead() throws Exception {
        String fields =
                "\"startedMillis\":1,\"uptimeMillis\":2,\"rows\":[],\"operationsPerSecond\":0,\"keys\":[]";
        UsageReport expected = new UsageReport(1, 2, List.of(), 0, List.of(), List.of());

        assertThat(UsageReport.TOPIC.parse("{" + fields + "}")).isEqualTo(expected);
        assertThat(UsageReport.TOPIC.parse("{" + fields + ",\"later\":[{}]}")).isEqualTo(expected);
    }
}
