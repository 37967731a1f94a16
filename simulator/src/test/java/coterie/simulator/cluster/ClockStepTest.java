package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.Event;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests sudden steps of the wall clocks, as when a time server corrects them or a virtual machine
 * resumes.
 */
class ClockStepTest {

    private static final long HOUR_MILLIS = 3_600_000;

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);

    private void write(Content value) {
        cluster.put(0, value, null, 3);
        cluster.putStrong(0, value);
    }

    private void assertSurvivesARestartOfAllNodes() {
        cluster.advanceMillis(15_000);
        cluster.machines.forEach(Machine::crash);
        cluster.machines.forEach(Machine::start);
        cluster.advanceMillis(20_000);
        assertThat(cluster.node(0).clockStatus()).isEqualTo(ClockStatus.HEALTHY);
        assertThat(cluster.get(0)).containsExactly("a");
        assertThat(cluster.executeStrong(0, StrongRequest.Read.READ))
                .isInstanceOf(StrongOutcome.Found.class);
    }

    @ParameterizedTest
    @ValueSource(longs = {2_000, -4_000})
    void clusterTimeFollowsSmallStepImmediately(long millis) {
        cluster.setAllClockSkews(millis);
        write(cluster.expiringValue(0, "a", HOUR_MILLIS));
        cluster.restart(2);
        cluster.advanceMillis(4_000);

        for (int node = 0; node < cluster.machines.size(); node++) {
            assertThat(cluster.node(node).clockStatus()).isEqualTo(ClockStatus.HEALTHY);
            assertThat(cluster.node(node).clock().offsetSeconds()).isBetween(-0.1, 0.1);
        }
    }

    @Test
    void ttlSetAfterLargeStepCountsFromNewTime() {
        cluster.setAllClockSkews(8 * HOUR_MILLIS);
        assertThat(cluster.node(0).clusterMillis()).isEqualTo(Value.NO_TIME);
        cluster.advanceMillis(1_500);
        assertThat(cluster.node(0).clockStatus())
                .isEqualTo(new ClockStatus(false, false, 8 * 3_600, 0));

        write(cluster.expiringValue(0, "a", 4 * HOUR_MILLIS));

        assertSurvivesARestartOfAllNodes();
    }

    @Test
    void valueWrittenAfterBackwardStepDoesNotExpireEarly() {
        cluster.setAllClockSkews(-8 * HOUR_MILLIS);
        cluster.advanceMillis(1_500);

        write(
                NamedValues.create("a", 0)
                        .expiringAt(cluster.machines.getFirst().wallMillis() + 4 * HOUR_MILLIS));

        assertSurvivesARestartOfAllNodes();
    }

    @Test
    void stepOfOneClockIsReportedAndDoesNotMoveClusterTime() {
        cluster.machines.getFirst().setClockSkewMillis(HOUR_MILLIS);
        cluster.advanceMillis(12_000);

        assertThat(cluster.node(0).clockStatus())
                .isEqualTo(new ClockStatus(false, false, 0, 3_600));
        assertThat(cluster.node(0).clusterMillis() - cluster.machines.getLast().wallMillis())
                .isBetween(-100L, 100L);
    }

    @Test
    void clusterTimeBecomesAvailableOnceWrongClocksAreCorrected() {
        cluster.machines.forEach(Machine::crash);
        for (int node = 0; node < cluster.machines.size(); node++) {
            cluster.machines.get(node).setClockSkewMillis(node * HOUR_MILLIS);
        }
        cluster.machines.forEach(Machine::start);
        cluster.advanceMillis(10_000);
        assertThat(cluster.node(0).clockStatus().missing()).isTrue();

        cluster.setAllClockSkews(0);
        cluster.advanceMillis(5_000);

        assertThat(cluster.node(0).clockStatus()).isEqualTo(ClockStatus.HEALTHY);
    }

    @Test
    void largeStepDoesNotPurgeTombstoneThatValidFeedCursorNeeds() {
        Command enableFeed =
                new Command.SetBucket(
                        FourNodeCluster.KEY.bucket(),
                        BucketProperties.DEFAULT.withFeed(HOUR_MILLIS, 1));
        cluster.sendAndAwait(listener ->
                cluster.node(0)
                        .propose(enableFeed, FourNodeCluster.TIMEOUT_NANOS, listener::accept));
        cluster.putStrong(0, NamedValues.create("a", 0));
        cluster.executeStrong(
                0, new StrongRequest.Change(Condition.Always.ALWAYS, Tombstone.TOMBSTONE));
        cluster.advanceMillis(100);

        cluster.setAllClockSkews(8 * HOUR_MILLIS);
        cluster.repair();

        assertThat(cluster.eventCount(Event.STRONG_TOMBSTONE_PURGED)).isZero();
    }
}
