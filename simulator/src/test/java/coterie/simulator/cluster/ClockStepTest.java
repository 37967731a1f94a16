package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.membership.ClockStatus;
import coterie.replication.membership.metadata.Command;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.Condition;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The wall clocks step, as when a time server corrects them or a virtual machine resumes. */
class ClockStepTest {

    private static final long HOUR_MILLIS = 3_600_000;

    private final ExpiringCluster nodes = new ExpiringCluster(ExpiryFault.NONE);

    private void write(Content value) {
        nodes.put(0, value, null, 3);
        nodes.putStrong(0, value);
    }

    private void assertSurvivesARestartOfAllNodes() {
        nodes.pass(15_000);
        nodes.machines.forEach(Machine::crash);
        nodes.machines.forEach(Machine::start);
        nodes.pass(20_000);
        assertThat(nodes.node(0).clockStatus()).isEqualTo(ClockStatus.HEALTHY);
        assertThat(nodes.get(0)).containsExactly("a");
        assertThat(nodes.strong(0, StrongRequest.Read.READ))
                .isInstanceOf(StrongOutcome.Found.class);
    }

    @ParameterizedTest
    @ValueSource(longs = {2_000, -4_000})
    void aSmallStepIsFollowedAtOnce(long millis) {
        nodes.setClocks(millis);
        write(nodes.value(0, "a", HOUR_MILLIS));
        nodes.restart(2);
        nodes.pass(4_000);

        for (int node = 0; node < nodes.machines.size(); node++) {
            assertThat(nodes.node(node).clockStatus()).isEqualTo(ClockStatus.HEALTHY);
            assertThat(nodes.node(node).clock().offsetSeconds()).isBetween(-0.1, 0.1);
        }
    }

    @Test
    void aTimeToLiveThatBeginsAfterALargeStepCountsFromTheNewTime() {
        nodes.setClocks(8 * HOUR_MILLIS);
        assertThat(nodes.node(0).clusterMillis()).isEqualTo(Value.NO_TIME);
        nodes.pass(1_500);
        assertThat(nodes.node(0).clockStatus())
                .isEqualTo(new ClockStatus(false, false, 8 * 3_600, 0));

        write(nodes.value(0, "a", 4 * HOUR_MILLIS));

        assertSurvivesARestartOfAllNodes();
    }

    @Test
    void anExpiryTimeFromAClockThatWasSetBackHasNotPassed() {
        nodes.setClocks(-8 * HOUR_MILLIS);
        nodes.pass(1_500);

        write(
                NamedValues.named("a", 0)
                        .expiringAt(nodes.machines.getFirst().wallMillis() + 4 * HOUR_MILLIS));

        assertSurvivesARestartOfAllNodes();
    }

    @Test
    void aStepOfOneClockIsReportedAndMovesNothing() {
        nodes.machines.getFirst().setClockSkewMillis(HOUR_MILLIS);
        nodes.pass(12_000);

        assertThat(nodes.node(0).clockStatus()).isEqualTo(new ClockStatus(false, false, 0, 3_600));
        assertThat(nodes.node(0).clusterMillis() - nodes.machines.getLast().wallMillis())
                .isBetween(-100L, 100L);
    }

    @Test
    void clocksThatWereWrongAtTheStartCountOnceTheyAreCorrected() {
        nodes.machines.forEach(Machine::crash);
        for (int node = 0; node < nodes.machines.size(); node++) {
            nodes.machines.get(node).setClockSkewMillis(node * HOUR_MILLIS);
        }
        nodes.machines.forEach(Machine::start);
        nodes.pass(10_000);
        assertThat(nodes.node(0).clockStatus().missing()).isTrue();

        nodes.setClocks(0);
        nodes.pass(5_000);

        assertThat(nodes.node(0).clockStatus()).isEqualTo(ClockStatus.HEALTHY);
    }

    @Test
    void aLargeStepDoesNotPurgeADeleteThatAValidCursorNeeds() {
        Command feed =
                new Command.SetBucket(
                        ExpiringCluster.KEY.bucket(),
                        BucketProperties.DEFAULT.withFeed(HOUR_MILLIS, 1));
        nodes.ask(listener ->
                nodes.node(0).propose(feed, ExpiringCluster.TIMEOUT_NANOS, listener::accept));
        nodes.putStrong(0, NamedValues.named("a", 0));
        nodes.strong(0, new StrongRequest.Change(Condition.Always.ALWAYS, Tombstone.TOMBSTONE));
        nodes.pass(100);

        nodes.setClocks(8 * HOUR_MILLIS);
        nodes.repair();

        assertThat(nodes.count(Event.STRONG_TOMBSTONE_COLLECTED)).isZero();
    }
}
