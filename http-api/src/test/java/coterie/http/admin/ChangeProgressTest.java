package coterie.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.http.FakeStore;
import coterie.http.protocol.Json;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class ChangeProgressTest {

    private final FakeStore store = new FakeStore(4);
    private long now = 7;
    private final ChangeProgress progress = new ChangeProgress(store, () -> now);

    @BeforeEach
    void begin() {
        RingChange leave = new RingChange.Leave(new NodeId("n2"), false);
        store.commit(new Command.Begin(leave, null));
    }

    private JsonNode secondsLeft(int copiesLeft) {
        return reportProgress(2, copiesLeft).at("/progress/secondsLeft");
    }

    /** Simulates a progress report from the leader, and returns the resulting document. */
    private JsonNode reportProgress(int epoch, int copiesLeft) {
        store.nextProgress =
                new TransferStatus(new Epoch(epoch), copiesLeft, 0, 0, 0, 0, List.of());
        return changeDocument();
    }

    private JsonNode changeDocument() {
        return Json.parseObject(Json.bytes(Objects.requireNonNull(progress.change())));
    }

    private double copiesLeftByMetric() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        progress.registerMetrics(new Meters(registry));
        return registry.get("coterie.change.copies.left").gauge().value();
    }

    @Test
    void noCopyCountsAsDoneBeforeFirstReportOfTheStep() {
        assertThat(changeDocument().get("progress").isNull()).isTrue();
        assertThat(reportProgress(1, 0).get("progress").isNull()).isTrue();
        double before = copiesLeftByMetric();
        int total = reportProgress(2, 7).at("/progress/copiesTotal").asInt();
        assertThat(total).isGreaterThan(7);
        assertThat(before).isEqualTo(total);
        assertThat(copiesLeftByMetric()).isEqualTo(7);
    }

    @Test
    void progressWithinStepDoesNotRegressAfterLeaderChange() {
        reportProgress(2, 3);
        assertThat(reportProgress(2, 20).at("/progress/copiesLeft").asInt()).isEqualTo(3);
        assertThat(reportProgress(1, 0).at("/progress/copiesLeft").asInt()).isEqualTo(3);
        store.commit(new Command.Advance(new Epoch(2)));
        assertThat(changeDocument().get("progress").isNull()).isTrue();
        assertThat(reportProgress(3, 0).at("/progress/copiesLeft").asInt()).isZero();
        assertThat(copiesLeftByMetric()).isZero();
    }

    private List<String> blockerReasons() {
        return changeDocument().get("waitsFor").findValuesAsString("to");
    }

    @Test
    void unreachableMemberIsListedOnlyWhileItBlocksTheStep() {
        // n3 is unreachable, and must copy partitions because n2 is leaving.
        assertThat(blockerReasons()).containsExactly("copy");
        reportProgress(2, 1);
        assertThat(blockerReasons()).containsExactly("copy");
        reportProgress(2, 0);
        assertThat(blockerReasons()).isEmpty();
        store.commit(new Command.Advance(new Epoch(2)));
        assertThat(blockerReasons()).isEmpty();
        store.commit(new Command.Cancel());
        assertThat(blockerReasons()).isEmpty();
    }

    @Test
    void unreachableMemberBlocksItsLeaveButNotItsRemoval() {
        store.commit(new Command.Cancel());
        store.commit(new Command.Begin(new RingChange.Leave(new NodeId("n3"), false), null));
        assertThat(blockerReasons()).containsExactly("compare");
        store.commit(new Command.Advance(new Epoch(4)));
        reportProgress(5, 0);
        assertThat(blockerReasons()).containsExactly("hand-over");
        store.commit(new Command.Cancel());
        store.commit(new Command.Advance(new Epoch(6)));
        store.commit(new Command.Begin(new RingChange.Remove(new NodeId("n3"), false), null));
        assertThat(blockerReasons()).isEmpty();
    }

    @Test
    void joiningNodeBlocksItsJoinOnlyOnceItHasHadTimeToStart() {
        Member newcomer = Member.of(new NodeId("n5"));
        MemberAddress address = new MemberAddress(new HostPort("h", 1), null);
        store.commit(new Command.Cancel());
        store.commit(
                new Command.Postpone(new Command.Begin(new RingChange.Join(newcomer), address)));
        store.unreachableMembers = List.of(newcomer.id());

        store.silentNanos = TimeUnit.SECONDS.toNanos(29);
        assertThat(blockerReasons()).isEmpty();
        store.silentNanos = TimeUnit.SECONDS.toNanos(30);
        assertThat(blockerReasons()).containsExactly("copy");

        // A node that has already begun to copy was running, so its silence is a failure.
        store.silentNanos = 0;
        store.commit(new Command.Advance(store.metadata().membership().epoch()));
        assertThat(blockerReasons()).containsExactly("copy");
        store.commit(new Command.StepBack(store.metadata().membership().epoch()));
        assertThat(changeDocument().get("step").asString()).isEqualTo("waiting");
        assertThat(blockerReasons()).containsExactly("copy");
    }

    @Test
    void remainingTimeIsExtrapolatedFromProgress() {
        assertThat(secondsLeft(10).isNull()).isTrue();
        now += TimeUnit.SECONDS.toNanos(20);
        assertThat(secondsLeft(10).isNull()).isTrue();
        assertThat(secondsLeft(8).asInt()).isEqualTo(80);
        now += TimeUnit.SECONDS.toNanos(20);
        assertThat(secondsLeft(4).asInt()).isEqualTo(26);
        assertThat(secondsLeft(0).asInt()).isZero();
    }

    @Test
    void cancelledChangeReportsNoProgress() {
        store.commit(new Command.Advance(new Epoch(2)));
        store.commit(new Command.Cancel());
        store.nextProgress = TransferStatus.idle(new Epoch(4));
        JsonNode change = Json.parseObject(Json.bytes(Objects.requireNonNull(progress.change())));
        assertThat(change.get("cancelled").asBoolean()).isTrue();
        assertThat(change.get("progress").isNull()).isTrue();
        store.commit(new Command.Advance(new Epoch(4)));
        assertThat(progress.change()).isNull();
    }
}
