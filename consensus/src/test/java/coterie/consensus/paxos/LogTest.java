package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.N1;
import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static coterie.consensus.paxos.SingleNodeFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.Log;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogSettings;
import coterie.consensus.member.StateWrite;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LogTest {

    private static final int WINDOW = ProposalId.WINDOW_SLOTS;
    private static final Voters VOTERS = SingleNodeFixture.admittedVoterState().snapshot().voters();

    private static Log emptyLog() {
        Log log = new Log();
        log.install(SingleNodeFixture.admittedVoterState().snapshot());
        return log;
    }

    private static void fill(Log log, int entries) {
        for (int i = 0; i < entries; i++) {
            LogSlot previousSlot = log.nextSlot().plus(-1);
            log.append(
                    new Entry.Command(
                            new ProposalId(N3, previousSlot.number(), previousSlot), Bytes.EMPTY));
        }
    }

    private static Entry voterChange(long number, Voters before, Voters after) {
        return new Entry.ChangeVoters(new ProposalId(N1, number, LogSlot.ZERO), before, after);
    }

    @Test
    void entryTakesEffectOnlyTheFirstTimeItIsChosen() {
        Log log = emptyLog();

        assertThat(log.append(command(N1, 1, "x")).effective()).isTrue();
        assertThat(log.append(command(N1, 1, "x")).effective()).isFalse();
        assertThat(log.append(command(N2, 1, "x")).effective()).isTrue();
    }

    @Test
    void entryTakesEffectOnlyWithinItsWindowOfSlots() {
        Log logWithinWindow = emptyLog();
        fill(logWithinWindow, WINDOW - 1);
        Log logPastWindow = emptyLog();
        fill(logPastWindow, WINDOW);

        assertThat(logWithinWindow.append(command(N1, 1, "x")).effective()).isTrue();
        assertThat(logPastWindow.append(command(N1, 1, "x")).effective()).isFalse();
    }

    @Test
    void duplicateEntriesAreDetectedAcrossSnapshots() {
        Property.forAll(
                200,
                Gen.lists(Gen.ints(0, 40), 1, 60),
                script -> {
                    Log fullLog = emptyLog();
                    Log restored = emptyLog();
                    for (int number : script) {
                        Entry entry = command(N1, number, "x");
                        boolean effective = fullLog.append(entry).effective();
                        assertThat(restored.append(entry).effective()).isEqualTo(effective);
                        if (number % 5 == 0) {
                            LogSlot last = restored.nextSlot().plus(-1);
                            Snapshot snapshot = restored.snapshot(last, Bytes.EMPTY);
                            restored = new Log();
                            restored.install(snapshot);
                        }
                    }
                });
    }

    @Test
    void voterChangeAppliesFromNextSlotOnlyIfBasedOnCurrentVoters() {
        Log log = emptyLog();
        Voters twoVoters = VOTERS.without(N3);

        log.append(voterChange(1, VOTERS, twoVoters));
        LogNotification.Learned staleChange =
                log.append(voterChange(2, VOTERS, VOTERS.without(N2)));

        assertThat(staleChange.effective()).isFalse();
        assertThat(log.voters()).isEqualTo(twoVoters);
        assertThat(log.votersSince()).isEqualTo(new LogSlot(2));
    }

    @Test
    void batchRespectsByteLimitButAlwaysIncludesTheFirstEntry() {
        Log log = emptyLog();
        for (int i = 1; i <= 5; i++) {
            log.append(command(N1, i, "x".repeat(100 - Entry.OVERHEAD_BYTES)));
        }

        assertThat(log.batch(new LogSlot(1), 1)).hasSize(1);
        assertThat(log.batch(new LogSlot(1), 299)).hasSize(2);
        assertThat(log.batch(new LogSlot(1), 300)).hasSize(3);
        assertThat(log.batch(new LogSlot(4), 10_000)).hasSize(2);
        assertThat(log.batch(new LogSlot(6), 10_000)).isEmpty();
    }

    @Test
    void logIsTruncatedAtTwiceTheRetainedEntries() {
        LogSettings settings = LogSettings.DEFAULT;
        SingleNodeFixture fixture = new SingleNodeFixture(SingleNodeFixture.admittedVoterState());
        List<Entry> entries = new ArrayList<>();
        for (int i = 1; i <= 2 * settings.retainedEntries(); i++) {
            LogSlot previousSlot = new LogSlot(i - 1);
            entries.add(
                    new Entry.Command(new ProposalId(N2, i, previousSlot), Bytes.ofText("c" + i)));
        }
        Ballot leaderBallot = new Ballot(1, N2);
        for (int i = 1; i <= entries.size(); i++) {
            if (i == entries.size()) {
                assertThat(fixture.durableState.entries())
                        .hasSize(2 * settings.retainedEntries() - 1);
            }
            fixture.receive(
                    N2,
                    new PaxosMessage.Chosen(
                            Generation.FIRST, new LogSlot(i), leaderBallot, entries.get(i - 1)));
        }

        assertThat(fixture.durableState.entries()).hasSize(settings.retainedEntries());
        assertThat(fixture.durableState.snapshot().slot()).isEqualTo(new LogSlot(entries.size()));
        assertThat(fixture.events).contains(LogEvent.LOG_TRUNCATED);
        assertThat(new SingleNodeFixture(fixture.durableState).appliedCommands)
                .containsExactly(String.join(",", fixture.appliedCommands));
    }

    @Test
    void durableStateIsValidAfterEachWrite() {
        DurableState state = SingleNodeFixture.admittedVoterState();
        Vote vote = new Vote(new LogSlot(1), new Ballot(2, N2), command(N2, 1, "x"));
        SortedMap<LogSlot, Entry> entries = new TreeMap<>();
        entries.put(new LogSlot(1), vote.entry());

        state = state.with(SingleNodeFixture.acceptorWrite(new Ballot(1, N1)));
        state = state.with(SingleNodeFixture.acceptorWrite(vote));
        assertThat(AcceptorState.of(state).promised()).isEqualTo(vote.ballot());
        state = state.with(new StateWrite.Chosen(vote.slot(), vote.entry()));

        assertThat(AcceptorState.of(state).accepted()).isNull();
        assertThat(state.entries()).isEqualTo(entries);
        assertThat(state.nextSlot()).isEqualTo(new LogSlot(2));
        assertThat(new SingleNodeFixture(state).appliedCommands).containsExactly("", "x");
    }
}
