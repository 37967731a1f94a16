package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.ConsensusMessage;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.NodeId;
import coterie.storage.version.Tombstone;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A rolled-back data directory serves if it can, and otherwise spreads nothing and exits. */
class OldDirectoryTest extends OldDirectoryCluster {

    private Machine machine;

    @Override
    void start(long seed, int nodes) {
        super.start(seed, nodes);
        machine = cluster.machines().getLast();
    }

    /** Returns the action that rolls the machine back to this moment, and starts it. */
    private Runnable snapshot() {
        Runnable restore = snapshot(machine);
        return () -> {
            restore.run();
            machine.start();
        };
    }

    private Runnable snapshotBeforeAPurge() {
        write("deleted", VALUE);
        Runnable rollBack = snapshot();
        write("deleted", Tombstone.TOMBSTONE);
        for (int round = 0; count(Event.TOMBSTONE_PURGED) < 3 * KEYS; round++) {
            assertThat(round).isLessThan(20);
            advance(MIN_AGE_MILLIS);
        }
        return rollBack;
    }

    @Test
    void snapshotFromBeforeAPurgeSpreadsNothingAlthoughTheRepliesAreSlow() {
        start(1, 4);
        Runnable rollBack = snapshotBeforeAPurge();
        filter = (_, _, message) -> message instanceof WitnessReply;

        rollBack.run();
        readFor("deleted", 8_000);
        filter = (_, _, _) -> false;
        advance(5_000);

        assertThat(machine.isRetired()).isTrue();
        assertThat(valuesInService("deleted")).isZero();
    }

    @Test
    void recentSnapshotServesAlthoughPurgingGoesOn() {
        start(1, 4);
        write("deleted", VALUE);
        write("deleted", Tombstone.TOMBSTONE);
        Runnable rollBack = snapshot();
        // Stops in the middle of the purges, with a snapshot from shortly before.
        while (count(Event.TOMBSTONE_PURGED) == 0) {
            rollBack = snapshot();
            write("other", VALUE);
            advance(10_000);
        }

        rollBack.run();
        advance(PURGE_MILLIS);

        assertThat(count(Event.DATA_DIRECTORY_ROLLED_BACK)).isOne();
        assertThat(machine.isRetired()).isFalse();
        assertThat(valuesInService("deleted")).isZero();
    }

    @Test
    void oldSnapshotServesIfNothingWasPurged() {
        start(1, 4);
        Runnable rollBack = snapshot();
        write("kept", VALUE);
        advance(PURGE_MILLIS);

        rollBack.run();
        advance(30_000);

        assertThat(machine.isRetired()).isFalse();
        assertThat(valuesInService("kept")).isEqualTo(3 * KEYS);
    }

    @Test
    void directoryThatWasNeverRecordedDoesNotDisplaceItsSuccessor() {
        start(1, 4);
        filter =
                (from, _, message) ->
                        from.equals(machine.id()) && message instanceof ConsensusMessage;
        replaceDisk();
        assertThat(registeredDirectory()).isNotEqualTo(machine.directoryId().value());
        filter = (_, _, _) -> false;
        replaceDisk();

        machine.startPredecessor();
        advance(15_000);

        assertThat(registeredDirectory()).isEqualTo(machine.directoryId().value());
        assertThat(Objects.requireNonNull(machine.predecessor()).isRetired()).isTrue();
        int rollbacks = count(Event.DATA_DIRECTORY_ROLLED_BACK);
        machine.start();
        advance(15_000);
        assertThat(machine.isRetired()).isFalse();
        assertThat(count(Event.DATA_DIRECTORY_ROLLED_BACK)).isEqualTo(rollbacks);
    }

    @Test
    void unrecordedDirectoryYieldsToARegisteredSuccessorThatNoMemberHasWitnessed() {
        start(1, 4);
        filter =
                (from, _, message) ->
                        from.equals(machine.id()) && message instanceof ConsensusMessage;
        replaceDisk();
        filter =
                (from, _, message) ->
                        from.equals(machine.id()) && message instanceof WitnessRequest;
        replaceDisk();
        assertThat(registeredDirectory()).isEqualTo(machine.directoryId().value());
        filter = (_, _, _) -> false;

        machine.startPredecessor();
        advance(15_000);

        assertThat(registeredDirectory()).isEqualTo(machine.directoryId().value());
        assertThat(Objects.requireNonNull(machine.predecessor()).isRetired()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newDiskWithASlowClockTakesOverAfterRestarts(boolean isPredecessorWitnessed) {
        start(1, 4);
        filter =
                (from, _, message) ->
                        from.equals(machine.id())
                                && message instanceof WitnessRequest
                                && !isPredecessorWitnessed;
        replaceDisk();
        assertThat(registeredDirectory()).isEqualTo(machine.directoryId().value());

        // The first run meets no member, and the second cannot register.
        machine.setClockSkewMillis(-3_600_000);
        filter = (from, _, _) -> from.equals(machine.id());
        replaceDisk();
        filter =
                (from, _, message) ->
                        from.equals(machine.id()) && message instanceof ConsensusMessage;
        restart();
        assertThat(registeredDirectory()).isNotEqualTo(machine.directoryId().value());
        filter = (_, _, _) -> false;
        restart();

        assertThat(machine.isRetired()).isFalse();
        assertThat(registeredDirectory()).isEqualTo(machine.directoryId().value());
    }

    @Test
    void unrecordedDirectoryYieldsToARegisteredSuccessorIfBothClocksAreSlow() {
        start(1, 4);
        filter =
                (from, _, message) ->
                        from.equals(machine.id()) && message instanceof WitnessRequest;
        replaceDisk();
        machine.setClockSkewMillis(-3_600_000);
        filter =
                (from, _, message) ->
                        from.equals(machine.id()) && message instanceof ConsensusMessage;
        replaceDisk();
        filter =
                (from, _, message) ->
                        from.equals(machine.id()) && message instanceof WitnessRequest;
        replaceDisk();
        assertThat(registeredDirectory()).isEqualTo(machine.directoryId().value());
        filter = (_, _, _) -> false;

        machine.startPredecessor();
        advance(15_000);

        assertThat(registeredDirectory()).isEqualTo(machine.directoryId().value());
        assertThat(Objects.requireNonNull(machine.predecessor()).isRetired()).isTrue();
    }

    @Test
    void replacedDiskGetsNoVoteWhileItsSuccessorsIncarnationIsUnknown() {
        start(1, 4);
        advance(15_000);
        filter =
                (from, to, message) ->
                        from.equals(machine.id())
                                && to.equals(
                                        cluster.processes()
                                                .getFirst()
                                                .node()
                                                .metadataLog()
                                                .leader())
                                && message instanceof ConsensusMessage consensus
                                && consensus.message().isCatchUpRequest();
        replaceDisk();
        NodeId leader = cluster.processes().getFirst().node().metadataLog().leader();

        cluster.machines().stream()
                .filter(voter -> !voter.id().equals(leader))
                .findFirst()
                .orElseThrow()
                .crash();
        advance(60_000);
        assertThat(cluster.metadataChecker().voters().nodes()).doesNotContain(machine.id());

        filter = (_, _, _) -> false;
        advance(15_000);
        assertThat(
                        machine.canVoteAs(
                                cluster.metadataChecker().voters().incarnationOf(machine.id())))
                .isTrue();
    }

    @Test
    void oldDirectoryDoesNotReportItsDamageAsTheMembers() {
        start(1, 4);
        Runnable rollBack = snapshotBeforeAPurge();
        filter = (_, _, message) -> message instanceof WitnessReply;
        rollBack.run();
        machine.crash();
        machine.loseShardDirectory(0);

        machine.start();
        advance(2_000);
        filter = (_, _, _) -> false;
        advance(5_000);

        assertThat(machine.isRetired()).isTrue();
        assertThat(cluster.metadataChecker().latestMetadata().losses().damaged()).isEmpty();
    }

    private void replaceDisk() {
        machine.crash();
        advance(2_000);
        machine.wipe(IntStream.range(0, machine.shardCount()).boxed().toList());
        machine.start();
        advance(15_000);
    }

    private void restart() {
        machine.crash();
        machine.start();
        advance(15_000);
    }

    private long registeredDirectory() {
        return cluster.metadataChecker().latestMetadata().directories().currentOf(machine.id());
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("old.directories", 12));
    }

    /**
     * A snapshot, a delete, an outage and a rollback at random times, in clusters of three to six.
     */
    @Tag("ci")
    @ParameterizedTest
    @MethodSource("seeds")
    void noDeletedKeyReturns(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        start(seed, random.nextInt(3, 7));
        Machine other = cluster.machines().get(1);
        boolean hasOutage = random.nextBoolean();
        if (hasOutage) {
            other.crash();
            advance(3_000);
        }
        write("deleted", VALUE);
        boolean isDeletedFirst = random.nextInt(3) == 0;
        if (isDeletedFirst) {
            write("deleted", Tombstone.TOMBSTONE);
        }
        advance(random.nextLong(2 * MIN_AGE_MILLIS));
        Runnable rollBack = snapshot();
        other.start();
        advance(3_000);
        if (!isDeletedFirst) {
            write("deleted", Tombstone.TOMBSTONE);
        }
        advance(random.nextLong(3 * PURGE_MILLIS / 2));
        boolean hasPurged = count(Event.TOMBSTONE_PURGED) > 0;

        rollBack.run();
        readFor("deleted", 2_000);
        advance(30_000);

        assertThat(valuesInService("deleted")).isZero();
        assertThat(hasPurged || !machine.isRetired()).as("a harmless snapshot serves").isTrue();
    }
}
