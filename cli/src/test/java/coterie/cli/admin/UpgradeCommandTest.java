package coterie.cli.admin;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.Epoch;
import coterie.server.StoppedCluster;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Finalizes an upgrade that every node holds. */
@Tag("ci")
class UpgradeCommandTest {
    private static final String UPGRADE = "/v1/cluster/upgrade";

    @Test
    void aNewClusterHasNothingToHoldSoItsFencingFloorCanBeRaised(@TempDir Path directory)
            throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(
                        directory, 3, new SettingSources().flag(Setting.UPGRADE_HOLD, "true"))) {
            await("it is final", () -> cluster.run(0, "upgrade").out().contains("is final"));
            long startMicros = System.currentTimeMillis() * 1_000;

            String floor = cluster.run(0, "fencing-floor", "--raise").assertSuccess();

            assertThat(Long.parseLong(floor.strip())).isGreaterThanOrEqualTo(startMicros);
            assertThat(cluster.run(2, "fencing-floor").assertSuccess()).isEqualTo(floor);
            cluster.stop(2);
            CliResult unconfirmed = cluster.run(0, "fencing-floor", "--raise");
            assertThat(unconfirmed.status()).isOne();
            assertThat(unconfirmed.err()).contains("n3");
        }
    }

    @Test
    void heldUpgradeBecomesFinalOnlyWithEveryMember(@TempDir Path directory) throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(
                        StoppedCluster.create(directory, 3),
                        3,
                        new SettingSources().flag(Setting.UPGRADE_HOLD, "true"))) {
            assertThat(cluster.run(0, "status").assertSuccess()).contains("is not final");
            assertThat(cluster.run(0, "upgrade").assertSuccess()).doesNotContain("strict");
            cluster.run(0, "bucket", "available", "--quorum=sloppy").assertSuccess();
            cluster.stop(2);
            await("n3 is missed", () -> cluster.run(0, "upgrade").out().contains("upgraded: n3"));
            CliResult rejected = cluster.run(0, "upgrade", "--finalize");
            assertThat(rejected.status()).isEqualTo(1);
            assertThat(rejected.err()).contains("n3", "unreachable");

            cluster.start(2);
            await("it is final", () -> cluster.run(0, "upgrade", "--finalize").status() == 0);

            assertThat(cluster.run(0, "upgrade", "--finalize").assertSuccess())
                    .contains("is final");
            assertThat(cluster.run(0, "status").assertSuccess()).doesNotContain("is not final");
            assertThat(cluster.run(0, "bucket", "available").assertSuccess()).contains("sloppy");
            cluster.awaitClusterId();
            await(
                    "strong keys can expire",
                    () ->
                            cluster.run(2, "put", "b", "k", "v", "--strong", "--ttl=1h").status()
                                    == 0);
        }
    }

    @Test
    void migrationNamesTheBucketsThatBecomeStrict(@TempDir Path directory) throws Exception {
        StoppedCluster.createAfter(
                directory,
                3,
                new Command.Upgrade(ClusterVersion.V0_9, Epoch.FIRST),
                setBucket("carts", 2, Quorum.Kind.SLOPPY),
                setBucket("fast", 1, Quorum.Kind.SLOPPY),
                setBucket("chosen", 2, Quorum.Kind.STRICT));
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(
                        directory, 3, new SettingSources().flag(Setting.UPGRADE_HOLD, "true"))) {
            ApiClient api = cluster.api(0);

            assertThat(api.getJson(UPGRADE).get("becomingStrict")).hasToString("[\"carts\"]");
            assertThat(cluster.run(0, "upgrade").assertSuccess())
                    .contains(
                            "is not final",
                            "from sloppy to strict:\n  all buckets without properties\n  carts\nto keep")
                    .contains("--quorum sloppy' afterwards", "--quorum local' beforehand");
            assertThat(quorums(api)).containsExactly("sloppy", "sloppy", "sloppy");

            StringBuilder printed = new StringBuilder();
            await(
                    "it is final",
                    () -> {
                        CliResult result = cluster.run(0, "upgrade", "--finalize");
                        printed.append(result.out());
                        return result.status() == 0;
                    });

            assertThat(printed).contains("to strict:\n  all buckets without properties\n  carts\n");
            assertThat(quorums(api)).containsExactly("strict", "strict", "sloppy");
            assertThat(api.getJson(UPGRADE).has("becomingStrict")).isFalse();
            assertThat(cluster.run(0, "upgrade").assertSuccess())
                    .contains("is final")
                    .doesNotContain("strict");
        }
    }

    private static Command setBucket(String name, int r, Quorum.Kind kind) {
        return new Command.SetBucket(
                name,
                new BucketProperties(
                        3,
                        new ReplicaCount.Exactly(r),
                        ReplicaCount.Symbolic.QUORUM,
                        kind,
                        BucketProperties.DEFAULT.conflict()));
    }

    private static Stream<String> quorums(ApiClient api) {
        return Stream.of("unset", "carts", "fast")
                .map(bucket -> api.bucketProperties(bucket).path("quorum").asString());
    }

    @Test
    void aNewClusterIsStillNewAfterAnEarlyRestart(@TempDir Path directory) throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(
                        StoppedCluster.createWithThisRelease(directory, 3),
                        3,
                        new SettingSources().flag(Setting.UPGRADE_HOLD, "true"))) {
            await("it is final", () -> cluster.run(0, "upgrade").out().contains("is final"));
        }
    }
}
