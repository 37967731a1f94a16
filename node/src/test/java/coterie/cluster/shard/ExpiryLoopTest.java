package coterie.cluster.shard;

import static coterie.replication.ShardFixture.key;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.status.ReclaimKind;
import coterie.node.testkit.ScriptedCluster;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.version.Content;
import org.junit.jupiter.api.Test;

/** Tests when a node frees the expired values of ordinary keys. */
class ExpiryLoopTest {
    private static final long PASS_MILLIS = 1_000;

    private final ScriptedCluster cluster = new ScriptedCluster(1, 4);
    private final long startMillis;

    ExpiryLoopTest() {
        cluster.awaitStart();
        cluster.grantClusterTime();
        startMillis = cluster.node("n1").clusterMillis();
    }

    private void store(int number, long ttlMillis) {
        Content value = new Content("text/plain", new byte[1]).expiringAt(startMillis + ttlMillis);
        ReplicatedRecord record = new ReplicatedRecord(siblingsWithCounter(1, value), 3);
        cluster.engine("n1").update(key(number), new Merge(record, false), _ -> {});
    }

    private boolean isFreed(int number) {
        return cluster.readLocal("n1", key(number)).siblings().isAbsent();
    }

    private long overdueMillis() {
        return cluster.node("n1").overdueMillis(ReclaimKind.EXPIRY);
    }

    @Test
    void valueIsFreedOnlyOnceEveryNodeHidesIt() {
        store(0, 1_000);
        store(1, 5_000);

        cluster.advanceMillis(ExpiryLoop.DELETION_DELAY_MILLIS);
        assertThat(isFreed(0)).isFalse();

        cluster.advanceMillis(3 * PASS_MILLIS);
        assertThat(isFreed(0)).isTrue();
        assertThat(isFreed(1)).isFalse();

        cluster.advanceMillis(5 * PASS_MILLIS);
        assertThat(isFreed(1)).isTrue();
    }

    @Test
    void onePassFreesSeveralPages() {
        int keys = 2 * ExpiryLoop.PAGE_ROWS + 1;
        for (int number = 0; number < keys; number++) {
            store(number, 0);
        }

        cluster.advanceMillis(ExpiryLoop.DELETION_DELAY_MILLIS + 2 * PASS_MILLIS);

        assertThat(cluster.count(Event.RECORD_EXPIRED)).isEqualTo(keys);
    }

    @Test
    void nothingIsFreedWithoutTheClusterTime() {
        store(0, 0);
        cluster.advanceMillis(100);
        cluster.stop("n1");
        cluster.start("n1");

        cluster.advanceMillis(2 * ExpiryLoop.DELETION_DELAY_MILLIS);
        assertThat(isFreed(0)).isFalse();

        cluster.grantClusterTime();
        cluster.advanceMillis(2 * PASS_MILLIS);
        assertThat(isFreed(0)).isTrue();
    }

    @Test
    void valueIsOverdueUntilAHungDiskLetsItBeFreed() {
        store(0, 0);
        cluster.advanceMillis(100);
        cluster.disk("n1").device().hang();

        cluster.advanceMillis(ExpiryLoop.DELETION_DELAY_MILLIS + 5 * PASS_MILLIS);
        assertThat(overdueMillis()).isBetween(5 * PASS_MILLIS, 6 * PASS_MILLIS);

        cluster.disk("n1").clearFaults();
        cluster.advanceMillis(3 * PASS_MILLIS);
        assertThat(isFreed(0)).isTrue();
        assertThat(overdueMillis()).isZero();
    }
}
