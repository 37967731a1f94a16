package coterie.replication.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.message.PositionReport;
import coterie.cluster.metadata.MemberDirectories.Registration;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.replication.rollback.RollbackMessage.PurgeReport;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests the messages that a {@link RollbackGuard} exchanges with its peers, before and after its
 * saves complete.
 */
class RollbackGuardTest {

    private static final NodeId PEER = new NodeId("n2");
    private static final long LOCAL_RUN_ID = 99;
    private static final RunHistory OLD =
            RunHistory.NONE.withLocalRun(new ProcessRun(5, 2, 0, 0)).withCurrentAt(9);

    private final List<Message> sentMessages = new ArrayList<>();
    private final List<Runnable> pendingSaves = new ArrayList<>();
    private final List<Runnable> pendingDataLossCallbacks = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();
    private final VirtualTime time = new VirtualTime();
    private byte[] disk = {};
    private List<NodeId> otherMembers = List.of(PEER);
    private @Nullable Registration registeredDirectory;
    private boolean isRingChanging;
    private boolean expectsRefusal;

    private final class FakePort implements RollbackPort {

        @Override
        public List<NodeId> otherMembers() {
            return otherMembers;
        }

        @Override
        public boolean isRemoved(NodeId member) {
            return false;
        }

        @Override
        public @Nullable Registration registeredDirectory() {
            return registeredDirectory;
        }

        @Override
        public OptionalLong lagMillis() {
            return isRingChanging ? OptionalLong.empty() : OptionalLong.of(0);
        }

        @Override
        public OptionalLong oldestHintedRequestMillis() {
            return OptionalLong.empty();
        }

        @Override
        public void recordEvent(Event event) {
            events.add(event);
        }

        @Override
        public void onSharingAllowed() {}

        @Override
        public void onCheckComplete() {}

        @Override
        public void onRefused(Refusal refusal) {
            assertThat(expectsRefusal).as("%s", refusal).isTrue();
        }

        @Override
        public long position() {
            return 0;
        }

        @Override
        public long recoveredPosition() {
            return 0;
        }

        @Override
        public void keepIncarnations() {}

        @Override
        public void onDataLossDetected(Runnable onDurable) {
            pendingDataLossCallbacks.add(onDurable);
        }
    }

    private RollbackGuard startGuard(RunHistory history) {
        FakeEnvironment environment =
                new FakeEnvironment(
                        time, new SplittableRandom(1), (_, message) -> sentMessages.add(message));
        RollbackInputs inputs =
                new RollbackInputs(
                        LOCAL_RUN_ID,
                        history,
                        1,
                        (state, onDurable) ->
                                pendingSaves.add(() -> {
                                    disk = state;
                                    onDurable.run();
                                }),
                        0,
                        false,
                        0,
                        0);
        RollbackGuard guard =
                new RollbackGuard(inputs, environment, new FakePort(), () -> Epoch.FIRST);
        guard.start();
        sentMessages.clear();
        return guard;
    }

    private RunHistory completeSaves() throws MalformedException {
        while (!pendingSaves.isEmpty()) {
            pendingSaves.removeFirst().run();
        }
        return RunHistory.decode(disk);
    }

    private WitnessRequest storeRequest(long runId, long checkpoint) {
        return new WitnessRequest(
                Epoch.FIRST,
                runId,
                checkpoint,
                0,
                runId == LOCAL_RUN_ID ? VirtualTime.START_WALL_MILLIS : 0,
                new PurgeReport(time.wallMillis(), 0));
    }

    private WitnessRequest queryRequest() {
        return storeRequest(0, 0);
    }

    private WitnessReply witnessReply(long runId, long checkpoint) {
        return new WitnessReply(
                Epoch.FIRST, runId, checkpoint, 0, 0, new PurgeReport(time.wallMillis(), 0), 0);
    }

    @Test
    void checkpointSavesDoNotMakePositionSavesMoreFrequent() throws MalformedException {
        RollbackGuard guard = startGuard(RunHistory.NONE);
        int saves = 0;
        for (int tick = 1; tick <= 3_000; tick++) {
            guard.onMessage(PEER, new PositionReport(Epoch.FIRST, 5, tick, 0));
            if (tick < 2_000 && tick % 137 == 0) {
                guard.onMessage(PEER, storeRequest(5, tick));
            }
            time.advanceMillis(10);
            saves += tick > 2_000 ? pendingSaves.size() : 0;
            completeSaves();
        }

        assertThat(saves).as("in the last ten seconds").isBetween(9, 11);
    }

    @Test
    void unrecordedDirectoryAnnouncesItsRunOnlyIfNoMemberKnowsASuccessor()
            throws MalformedException {
        NodeId other = new NodeId("n3");
        otherMembers = List.of(PEER, other);
        registeredDirectory = new Registration(42, 0, List.of());
        RollbackGuard guard =
                startGuard(
                        RunHistory.NONE.withLocalRun(new ProcessRun(5, 2, 0, 0)).withCurrentAt(1));
        completeSaves();

        guard.onMessage(PEER, witnessReply(0, 0));

        assertThat(sentMessages).isEmpty();
        assertThat(guard.connectedWitnesses()).isEmpty();

        guard.onMessage(other, witnessReply(5, 2));

        assertThat(sentMessages)
                .containsExactly(storeRequest(LOCAL_RUN_ID, 0), storeRequest(LOCAL_RUN_ID, 0));
        assertThat(guard.connectedWitnesses()).containsExactly(PEER, other);
    }

    @Test
    void copyOfAJoiningNodeDoesNotPassForANewDirectory() throws MalformedException {
        isRingChanging = true;
        RollbackGuard guard = startGuard(RunHistory.NONE);
        time.advanceMillis(100);

        guard.onMessage(PEER, witnessReply(0, 0));

        assertThat(completeSaves().currentAtMillis()).isEqualTo(VirtualTime.START_WALL_MILLIS);
    }

    @Test
    void guessOfAnOlderReleaseIsReportedButNeitherRefusesNorSpreads() throws MalformedException {
        RollbackGuard guard = startGuard(OLD);

        guard.onMessage(PEER, new WitnessReply(Epoch.FIRST, 5, 3, 0, 0, PurgeReport.NONE, 9));
        pendingDataLossCallbacks.getFirst().run();

        assertThat(events).containsExactly(Event.OLD_COPY_UNCHECKED);
        assertThat(guard.isCheckComplete()).isTrue();
        assertThat(completeSaves().purges().watermarkMillis()).isZero();
    }

    private WitnessReply evidenceAgainstOld() {
        return new WitnessReply(Epoch.FIRST, 5, 3, 0, 0, new PurgeReport(time.wallMillis(), 9), 0);
    }

    @Test
    void refusalIsSavedWithoutTheWatermarkAndIsLiftedAtOnce() throws MalformedException {
        expectsRefusal = true;
        RollbackGuard guard = startGuard(OLD);
        completeSaves();
        guard.onMessage(PEER, evidenceAgainstOld());
        RunHistory refused = completeSaves();
        assertThat(sentMessages).as("its run stays unannounced").isEmpty();
        assertThat(refused.purges().wasRefused()).isTrue();
        assertThat(refused.purges().watermarkMillis()).isZero();

        RollbackGuard next = startGuard(refused);
        assertThat(completeSaves().purges().wasRefused()).isTrue();
        assertThat(next.isStillRefused()).isTrue();
        assertThat(next.mayTakeOver()).isFalse();
        next.onMessage(PEER, witnessReply(5, 2));

        assertThat(next.isStillRefused()).isFalse();
        assertThat(next.mayTakeOver()).isTrue();
        assertThat(completeSaves().purges().wasRefused()).isFalse();
    }

    @Test
    void acceptanceThatARestoreHasRecordedNeedsNoSetting() {
        PurgeHistory.Acceptance acceptance = new PurgeHistory.Acceptance(OLD.copyId(), 1);
        RollbackGuard guard =
                startGuard(OLD.withPurges(new PurgeHistory(PurgeClock.NONE, 0, false, acceptance)));

        guard.onMessage(PEER, evidenceAgainstOld());

        assertThat(events).containsExactly(Event.OLD_COPY_ACCEPTED);
        assertThat(pendingDataLossCallbacks).hasSize(1);
        assertThat(guard.isVerifiedByPeer()).as("before the loss is recorded").isFalse();
    }

    @Test
    void copyStaysACopyAndSharesNothingUntilItsMembersHaveReplied() throws MalformedException {
        RollbackGuard guard = startGuard(OLD.withFileIdentity(3));
        time.advanceMillis(6_000);
        assertThat(completeSaves().fileIdentity()).isEqualTo(3);
        assertThat(guard.mayShareRecordsWith(PEER)).isFalse();

        guard.onMessage(PEER, witnessReply(5, 2));

        assertThat(guard.mayShareRecordsWith(PEER)).isTrue();
        assertThat(completeSaves().fileIdentity()).isOne();
    }

    @Test
    void watermarkIsSavedAtOnceAndThenEverySecond() throws MalformedException {
        RollbackGuard guard = startGuard(RunHistory.NONE);
        completeSaves();

        guard.onPurged(5);
        guard.onPurged(7);
        guard.onPurged(6);
        assertThat(completeSaves().purges().watermarkMillis()).isEqualTo(5);

        time.advanceMillis(1_000);
        assertThat(completeSaves().purges().watermarkMillis()).isEqualTo(7);
    }

    @Test
    void purgeTimeFollowsTheMembersAndSurvivesARestartButIgnoresNonsense()
            throws MalformedException {
        long ahead = time.wallMillis() + 1_000_000;
        RollbackGuard guard = startGuard(RunHistory.NONE);

        guard.onMessage(
                PEER, new WitnessRequest(Epoch.FIRST, 5, 0, 0, 0, new PurgeReport(ahead, 0)));
        guard.onPurged(Long.MAX_VALUE);

        PurgeWatermark restarted = startGuard(completeSaves()).watermark();
        assertThat(restarted.nowMillis()).isEqualTo(ahead);
        assertThat(restarted.toWallTime(ahead - 5)).isEqualTo(time.wallMillis() - 5);
        assertThat(restarted.millis()).isZero();
    }

    @Test
    void nodeWithFullDiskStillRepliesToQueries() {
        RollbackGuard guard =
                startGuard(RunHistory.NONE.withPeerRun(PEER, new ProcessRun(5, 3, 0, 0)));

        guard.onMessage(PEER, queryRequest());

        assertThat(sentMessages).containsExactly(witnessReply(5, 3));
    }

    @Test
    void nodeWithFullDiskStillDetectsItsOwnRollback() {
        RollbackGuard guard = startGuard(RunHistory.NONE);

        guard.onConnected(PEER);
        guard.onMessage(PEER, witnessReply(5, 3));

        assertThat(sentMessages).containsExactly(queryRequest());
        assertThat(pendingDataLossCallbacks).hasSize(1);
    }

    @Test
    void peerRunIsAcknowledgedOnlyOnceItIsOnDisk() throws MalformedException {
        RollbackGuard guard = startGuard(RunHistory.NONE);

        guard.onMessage(PEER, storeRequest(5, 0));
        assertThat(sentMessages).isEmpty();

        assertThat(completeSaves().latestRunOf(PEER)).isEqualTo(new ProcessRun(5, 0, 0, 0));
        assertThat(sentMessages).containsExactly(witnessReply(5, 0));
    }

    @Test
    void peerCheckpointIsSavedImmediately() throws MalformedException {
        RollbackGuard guard =
                startGuard(RunHistory.NONE.withPeerRun(PEER, new ProcessRun(5, 0, 0, 0)));
        completeSaves();

        guard.onMessage(PEER, storeRequest(5, 1));

        assertThat(completeSaves().latestRunOf(PEER)).isEqualTo(new ProcessRun(5, 1, 0, 0));
    }

    @Test
    void lateMessageFromEarlierRunDoesNotReplaceTheLatestRun() throws MalformedException {
        RollbackGuard guard =
                startGuard(RunHistory.NONE.withPeerRun(PEER, new ProcessRun(5, 8, 0, 0)));

        guard.onMessage(PEER, storeRequest(6, 0));
        guard.onMessage(PEER, storeRequest(5, 9));

        assertThat(completeSaves().latestRunOf(PEER)).isEqualTo(new ProcessRun(6, 0, 0, 0));
    }

    @Test
    void checkpointsOfALaterRunDoNotHideRollbackOfAnEarlierRun() {
        RollbackGuard guard =
                startGuard(
                        RunHistory.NONE
                                .withLocalRun(new ProcessRun(5, 2, 0, 0))
                                .withLocalRun(new ProcessRun(6, 9, 0, 0)));

        guard.onMessage(PEER, witnessReply(5, 3));

        assertThat(pendingDataLossCallbacks).hasSize(1);
    }

    @Test
    void handledRollbackIsNotDetectedAgain() throws MalformedException {
        RollbackGuard guard = startGuard(RunHistory.NONE.withLocalRun(new ProcessRun(5, 2, 0, 0)));
        guard.onMessage(PEER, witnessReply(5, 3));
        assertThat(completeSaves().isConsistentWith(new ProcessRun(5, 3, 0, 0))).isFalse();

        pendingDataLossCallbacks.getFirst().run();

        assertThat(completeSaves().isConsistentWith(new ProcessRun(5, 3, 0, 0))).isTrue();
        assertThat(sentMessages).contains(storeRequest(LOCAL_RUN_ID, 0));
    }

    @Test
    void historyInOldFormatIsCheckedByCheckpointsOnly() throws MalformedException {
        String localRunsHex = "01" + "0000000000000005" + "02";
        String peerRunsHex = "01" + "02" + "6e32" + "01" + "0000000000000007" + "03";
        RunHistory history =
                RunHistory.decode(HexFormat.of().parseHex("02" + localRunsHex + peerRunsHex));

        assertThat(history.isConsistentWith(new ProcessRun(5, 2, 1_000, 0))).isTrue();
        assertThat(history.isConsistentWith(new ProcessRun(5, 3, 0, 0))).isFalse();
        assertThat(history.latestRunOf(PEER)).isEqualTo(new ProcessRun(7, 3, 0, 0));
        assertThat(HexFormat.of().formatHex(history.encode()))
                .startsWith("02" + localRunsHex + peerRunsHex);
        assertThat(RunHistory.decode(history.encode())).isEqualTo(history);
    }

    @Test
    void memberIsSentPositionsOnceItHasReplied() throws MalformedException {
        RollbackGuard guard = startGuard(RunHistory.NONE);
        completeSaves();
        assertThat(guard.connectedWitnesses()).isEmpty();

        guard.onMessage(PEER, witnessReply(LOCAL_RUN_ID, 0));
        assertThat(guard.connectedWitnesses()).containsExactly(PEER);
    }

    @Test
    void aPositionIsSavedAsSoonAsItsMemberDisconnects() throws MalformedException {
        RollbackGuard guard = startGuard(RunHistory.NONE);
        guard.onMessage(PEER, new PositionReport(Epoch.FIRST, 5, 41, 3));
        guard.onMessage(PEER, new PositionReport(Epoch.FIRST, 5, 40, 3));

        guard.onDisconnected(PEER);

        assertThat(completeSaves().latestRunOf(PEER)).isEqualTo(new ProcessRun(5, 0, 41, 3));
    }

    @Test
    void runEvictedFromTheHistoryIsNotTreatedAsRollback() {
        RunHistory history = RunHistory.NONE;
        for (int runId = 1; runId <= RunHistory.MAX_LOCAL_RUNS + 1; runId++) {
            history = history.withLocalRun(new ProcessRun(runId, 0, 0, runId));
        }

        assertThat(history.localRuns()).hasSize(RunHistory.MAX_LOCAL_RUNS);
        assertThat(history.isConsistentWith(new ProcessRun(1, 0, 0, 1))).isTrue();
        assertThat(history.isConsistentWith(new ProcessRun(1_000, 0, 0, 2))).isFalse();
    }
}
