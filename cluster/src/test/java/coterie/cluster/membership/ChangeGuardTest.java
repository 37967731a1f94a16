package coterie.cluster.membership;

import static coterie.cluster.metadata.MetadataExamples.address;
import static coterie.cluster.metadata.MetadataExamples.id;
import static coterie.cluster.metadata.MetadataExamples.initialMetadata;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Health;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ChangeGuardTest {

    private static final long SECOND_NANOS = 1_000_000_000L;

    private final ChangeGuard guard = new ChangeGuard(new Port());
    private ClusterMetadata state = initialMetadata(3, 16).upgradedTo(ClusterVersion.LATEST);
    private Set<NodeId> down = Set.of();
    private long nowNanos;

    private final class Port implements RingPort {
        @Override
        public @Nullable TransferStatus transfers() {
            return null;
        }

        @Override
        public void allowFetching(Epoch epoch) {}

        @Override
        public boolean isReachable(NodeId member) {
            return !down.contains(member);
        }

        @Override
        public Health healthOf(NodeId member) {
            return Health.HEALTHY;
        }

        @Override
        public long pauseCount() {
            return 0;
        }

        @Override
        public ClusterClock clock() {
            throw new UnsupportedOperationException();
        }
    }

    private void commit(Command command) {
        state = state.apply(command).state();
        guard.onMetadataChanged(state.membership(), nowNanos);
        guard.onReport(id(4), new RingReport(1, TransferStatus.idle(state.membership().epoch())));
    }

    private void addFourthNode(int weight) {
        RingChange join = new RingChange.Join(Member.of(id(4)).withWeight(weight));
        commit(JoinHandler.commandToAdd(join, address(4), state));
    }

    /** Returns how many seconds the leader has waited, or -1 if it does nothing for an hour. */
    private int commitNextCommand() {
        for (int seconds = 0; seconds < 3_600; seconds++) {
            Command command = guard.nextCommand(state, nowNanos);
            if (command != null) {
                commit(command);
                return seconds;
            }
            nowNanos += SECOND_NANOS;
        }
        return -1;
    }

    @Test
    void eachStepBackDoublesThePauseUpToALimit() {
        addFourthNode(1);
        List<Integer> pauses = new ArrayList<>();
        for (int attempt = 0; attempt < 9; attempt++) {
            down = Set.of();
            pauses.add(commitNextCommand());
            assertThat(state.membership().pendingChange()).isNotNull();

            down = Set.of(id(3), id(4));
            assertThat(commitNextCommand()).as("the wait for the step back").isZero();
            assertThat(state.membership().pendingChange()).isNull();
            assertThat(commitNextCommand()).as("an attempt during the outage").isEqualTo(-1);
            guard.tick(state, nowNanos);
        }

        assertThat(pauses).containsExactly(0, 10, 20, 40, 80, 160, 320, 640, 640);
    }

    @Test
    void onlyAChangeThatWouldStopRequestsIsPostponed() {
        addFourthNode(0);
        Command.SetMember activation = new Command.SetMember(id(4), 1, null);
        for (Set<NodeId> harmless : List.of(Set.<NodeId>of(), Set.of(id(3)), Set.of(id(4)))) {
            down = harmless;
            assertThat(guard.postponeIfHarmful(state, activation)).isEqualTo(activation);
        }

        down = Set.of(id(3), id(4));
        commit(guard.postponeIfHarmful(state, activation));
        assertThat(state.membership().pendingChange()).isNull();

        down = Set.of();
        assertThat(commitNextCommand()).isZero();
        assertThat(state.membership().newcomers()).containsExactly(id(4));
        assertThat(state.membership().pendingChange()).isNotNull();
    }
}
