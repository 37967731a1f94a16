package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.registerRows;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.Command;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.testkit.ScriptedCluster;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a sweep purges the tombstone of a strong key. */
class SweepTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final long HOUR_MILLIS = 3_600_000;

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());

    SweepTest() {
        cluster.advanceMillis(3 * SweepScheduler.START_DELAY_NANOS / 1_000_000);
    }

    /** Unless the key was written, its delete leaves only a promise. */
    private void delete(boolean wasWritten) {
        if (wasWritten) {
            putOrDelete(cluster, "n1", "k", "v");
        }
        putOrDelete(cluster, "n1", "k", null);
    }

    private void sweep() {
        StrongScriptedCluster.sweep(cluster, NODES);
    }

    private void assertRows(int count) {
        NODES.forEach(node -> assertThat(registerRows(cluster, node)).hasSize(count));
    }

    @Test
    void tombstoneStaysAsLongAsTheFeedRetainsIt() {
        cluster.applyMetadata(
                new Command.SetBucket("b", BucketProperties.DEFAULT.withFeed(HOUR_MILLIS, 1)));
        delete(true);

        cluster.jumpWallClocks(HOUR_MILLIS / 2);
        sweep();
        sweep();
        assertRows(1);

        cluster.jumpWallClocks(HOUR_MILLIS);
        sweep();
        assertRows(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void registerStaysWhileItsRoundMayBeInProgress(boolean wasWritten) {
        delete(wasWritten);

        NODES.forEach(node -> cluster.node(node).repair().startRound(_ -> {}));
        cluster.advanceMillis(300);
        assertThat(registerRows(cluster, "n1")).hasSize(1);

        cluster.advanceMillis(2_000);
        sweep();
        assertRows(0);
    }

    @Test
    void tombstoneWhosePurgeHasFailedStillCountsAndIsPurgedLater() {
        delete(true);
        cluster.advanceMillis(2_000);
        cluster.setMessageFilter((_, sent) -> !(sent instanceof RegisterRequest.AcceptorCall));
        sweep();
        cluster.advanceMillis(30_000);
        assertThat(cluster.node("n1").waitingStrongTombstones()).isOne();

        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(10_000);
        sweep();
        assertRows(0);
        assertThat(cluster.node("n1").waitingStrongTombstones()).isZero();
    }
}
