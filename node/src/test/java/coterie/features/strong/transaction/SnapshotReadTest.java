package coterie.features.strong.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.replication.ShardFixture;
import coterie.ring.Epoch;
import coterie.storage.memory.Quota;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When two reads that find no value prove that the key had none in between. */
class SnapshotReadTest {
    private static final StrongOutcome UNWRITTEN = absent(Ballot.NONE, Epoch.FIRST);

    private static StrongOutcome absent(Ballot evictedUpTo, Epoch epoch) {
        return new StrongOutcome.RawRegister(
                new RegisterState(null, null, null, new RecentWrites(List.of(), evictedUpTo)),
                epoch);
    }

    private static int roundsIfLaterReadsFind(StrongOutcome later) {
        VirtualTime time = new VirtualTime();
        List<StrongRequest> reads = new ArrayList<>();
        TransactionEnvironment environment =
                new TransactionEnvironment(
                        new FakeEnvironment(time),
                        Runnable::run,
                        _ -> {},
                        new Quota("bytes", 1 << 20),
                        (request, listener) -> {
                            reads.add(request);
                            time.schedule(
                                    1,
                                    () -> listener.accept(reads.size() == 1 ? UNWRITTEN : later));
                        });
        List<SnapshotOutcome> outcomes = new ArrayList<>();

        new Transactions(environment, () -> new Version(1, 1))
                .snapshot(List.of(ShardFixture.key(1)), 1_000_000_000L, outcomes::add);
        time.advanceMillis(10);

        assertThat(outcomes).singleElement().isInstanceOf(SnapshotOutcome.Taken.class);
        return reads.size();
    }

    @Test
    void twoEqualReadsSuffice() {
        assertThat(roundsIfLaterReadsFind(UNWRITTEN)).isEqualTo(2);
    }

    @Test
    void keyThatMayHaveBeenWrittenAndPurgedIsReadAgain() {
        assertThat(roundsIfLaterReadsFind(absent(new Ballot(1, 5, 7), Epoch.FIRST))).isEqualTo(3);
        assertThat(roundsIfLaterReadsFind(absent(Ballot.NONE, Epoch.FIRST.next()))).isEqualTo(3);
    }

    @Test
    void valuesCountWhileTheyWaitInTheMailbox() {
        Quota memory = new Quota("bytes", 8 << 20);
        Deque<Runnable> mailbox = new ArrayDeque<>();
        StrongOutcome large =
                new StrongOutcome.RawRegister(
                        new RegisterState(
                                new Version(1, 1),
                                new Content("a/b", new byte[1_000_000]),
                                null,
                                new RecentWrites(List.of(), Ballot.NONE)),
                        Epoch.FIRST);
        Transactions transactions =
                new Transactions(
                        new TransactionEnvironment(
                                new FakeEnvironment(new VirtualTime()),
                                mailbox::add,
                                _ -> {},
                                memory,
                                (_, listener) -> listener.accept(large)),
                        () -> new Version(1, 1));
        List<SnapshotOutcome> outcomes = new ArrayList<>();

        for (int i = 0; i < 32; i++) {
            transactions.snapshot(
                    List.of(ShardFixture.key(1), ShardFixture.key(2)),
                    1_000_000_000L,
                    outcomes::add);
        }
        assertThat(memory.used()).isBetween(memory.limit() / 2, memory.limit() + (1 << 20));
        while (!mailbox.isEmpty()) {
            mailbox.remove().run();
        }

        assertThat(outcomes)
                .hasSize(32)
                .contains(Failure.Overloaded.OVERLOADED)
                .hasAtLeastOneElementOfType(SnapshotOutcome.Taken.class);
        assertThat(memory.used()).isZero();
    }
}
