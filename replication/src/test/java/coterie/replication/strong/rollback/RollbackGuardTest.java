package coterie.replication.strong.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** What a node says to the one other member, n2, before and after its disk has taken it. */
class RollbackGuardTest {

    private static final NodeId PEER = new NodeId("n2");
    private static final long SELF = 99;

    private final List<Message> said = new ArrayList<>();
    private final List<Runnable> unsaved = new ArrayList<>();
    private final List<Runnable> unforgotten = new ArrayList<>();
    private final VirtualTime time = new VirtualTime();
    private byte[] disk = {};

    private final class World implements RollbackPort {

        @Override
        public List<NodeId> others() {
            return List.of(PEER);
        }

        @Override
        public boolean isGivenUp(NodeId member) {
            return false;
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
        public void forgot(Runnable durable) {
            unforgotten.add(durable);
        }
    }

    private RollbackGuard started(RunHistory found) {
        FakeEnvironment environment =
                new FakeEnvironment(
                        time, new SplittableRandom(1), (_, message) -> said.add(message));
        RollbackInputs memory =
                new RollbackInputs(
                        SELF,
                        found,
                        1,
                        (state, durable) ->
                                unsaved.add(() -> {
                                    disk = state;
                                    durable.run();
                                }));
        RollbackGuard guard =
                new RollbackGuard(memory, environment, new World(), () -> Epoch.FIRST);
        guard.start();
        said.clear();
        return guard;
    }

    private RunHistory saved() throws MalformedException {
        while (!unsaved.isEmpty()) {
            unsaved.removeFirst().run();
        }
        return RunHistory.decode(disk);
    }

    private static WitnessRequest life(long name, long marks) {
        return new WitnessRequest(
                Epoch.FIRST, name, marks, 0, name == SELF ? VirtualTime.WALL_MILLIS : 0);
    }

    private static WitnessRequest request() {
        return life(0, 0);
    }

    private static WitnessReply remembered(long name, long marks) {
        return new WitnessReply(Epoch.FIRST, name, marks, 0, 0);
    }

    @Test
    void savesForMarksDoNotMakeSavesOfPositionsMoreFrequent() throws MalformedException {
        RollbackGuard guard = started(RunHistory.NONE);
        int saves = 0;
        for (int tick = 1; tick <= 3_000; tick++) {
            guard.received(PEER, new PositionReport(Epoch.FIRST, 5, tick, 0));
            if (tick < 2_000 && tick % 137 == 0) {
                guard.received(PEER, life(5, tick));
            }
            time.pass(10);
            saves += tick > 2_000 ? unsaved.size() : 0;
            saved();
        }

        assertThat(saves).as("in the last ten seconds").isBetween(9, 11);
    }

    @Test
    void aNodeWhoseDiskIsFullSaysWhatItRemembers() {
        RollbackGuard guard = started(RunHistory.NONE.with(PEER, new ProcessRun(5, 3, 0, 0)));

        guard.received(PEER, request());

        assertThat(said).containsExactly(remembered(5, 3));
    }

    @Test
    void aNodeWhoseDiskIsFullAsksWhatIsRememberedOfIt() {
        RollbackGuard guard = started(RunHistory.NONE);

        guard.connected(PEER);
        guard.received(PEER, remembered(5, 3));

        assertThat(said).containsExactly(request());
        assertThat(unforgotten).hasSize(1);
    }

    @Test
    void whatItIsToldIsAcknowledgedOnceItIsOnDisk() throws MalformedException {
        RollbackGuard guard = started(RunHistory.NONE);

        guard.received(PEER, life(5, 0));
        assertThat(said).isEmpty();

        assertThat(saved().of(PEER)).isEqualTo(new ProcessRun(5, 0, 0, 0));
        assertThat(said).containsExactly(remembered(5, 0));
    }

    @Test
    void aMarkIsWrittenDownAtOnceSoThatARestartDoesNotLoseIt() throws MalformedException {
        RollbackGuard guard = started(RunHistory.NONE.with(PEER, new ProcessRun(5, 0, 0, 0)));
        saved();

        guard.received(PEER, life(5, 1));

        assertThat(saved().of(PEER)).isEqualTo(new ProcessRun(5, 1, 0, 0));
    }

    @Test
    void aLateWordOfAnEarlierLifeDoesNotHideTheLastOne() throws MalformedException {
        RollbackGuard guard = started(RunHistory.NONE.with(PEER, new ProcessRun(5, 8, 0, 0)));

        guard.received(PEER, life(6, 0));
        guard.received(PEER, life(5, 9));

        assertThat(saved().of(PEER)).isEqualTo(new ProcessRun(6, 0, 0, 0));
    }

    @Test
    void marksOfALaterLifeDoNotMakeUpForThoseThatAnEarlierOneLacks() {
        RollbackGuard guard =
                started(
                        RunHistory.NONE
                                .with(new ProcessRun(5, 2, 0, 0))
                                .with(new ProcessRun(6, 9, 0, 0)));

        guard.received(PEER, remembered(5, 3));

        assertThat(unforgotten).hasSize(1);
    }

    @Test
    void whatWasDealtWithIsNotFoundOutAgain() throws MalformedException {
        RollbackGuard guard = started(RunHistory.NONE.with(new ProcessRun(5, 2, 0, 0)));
        guard.received(PEER, remembered(5, 3));
        assertThat(saved().include(new ProcessRun(5, 3, 0, 0))).isFalse();

        unforgotten.getFirst().run();

        assertThat(saved().include(new ProcessRun(5, 3, 0, 0))).isTrue();
        assertThat(said).contains(life(SELF, 0));
    }

    @Test
    void aFileOfTheLastReleaseIsCheckedByItsMarksAlone() throws MalformedException {
        String own = "01" + "0000000000000005" + "02";
        String others = "01" + "02" + "6e32" + "01" + "0000000000000007" + "03";
        RunHistory found = RunHistory.decode(HexFormat.of().parseHex("02" + own + others));

        assertThat(found.include(new ProcessRun(5, 2, 1_000, 0))).isTrue();
        assertThat(found.include(new ProcessRun(5, 3, 0, 0))).isFalse();
        assertThat(found.of(PEER)).isEqualTo(new ProcessRun(7, 3, 0, 0));
        assertThat(HexFormat.of().formatHex(found.encode())).startsWith("02" + own + others);
        assertThat(RunHistory.decode(found.encode())).isEqualTo(found);
    }

    @Test
    void aMemberOfTheLastReleaseIsSentNoPositions() throws MalformedException {
        RollbackGuard guard = started(RunHistory.NONE);
        saved();

        guard.received(PEER, new WitnessReply(Epoch.FIRST, 0, 0, WitnessReply.NO_POSITIONS, 0));
        assertThat(guard.witnesses()).isEmpty();

        guard.received(PEER, remembered(SELF, 0));
        assertThat(guard.witnesses()).containsExactly(PEER);
    }

    @Test
    void aPositionIsSavedAsSoonAsItsMemberDisconnects() throws MalformedException {
        RollbackGuard guard = started(RunHistory.NONE);
        guard.received(PEER, new PositionReport(Epoch.FIRST, 5, 41, 3));
        guard.received(PEER, new PositionReport(Epoch.FIRST, 5, 40, 3));

        guard.disconnected(PEER);

        assertThat(saved().of(PEER)).isEqualTo(new ProcessRun(5, 0, 41, 3));
    }

    @Test
    void aMemberThatMissedMoreLivesThanAreKeptAccusesNobody() {
        RunHistory lives = RunHistory.NONE;
        for (int life = 1; life <= RunHistory.MAX_OWN + 1; life++) {
            lives = lives.with(new ProcessRun(life, 0, 0, life));
        }

        assertThat(lives.own()).hasSize(RunHistory.MAX_OWN);
        assertThat(lives.include(new ProcessRun(1, 0, 0, 1))).isTrue();
        assertThat(lives.include(new ProcessRun(1_000, 0, 0, 2))).isFalse();
    }
}
