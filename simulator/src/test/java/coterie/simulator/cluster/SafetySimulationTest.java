package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.status.Lag;
import coterie.cluster.testkit.Seeds;
import coterie.node.safety.Finding;
import coterie.replication.replica.WriteRequest;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.simulator.cluster.SafetyCheck.Omission;
import coterie.simulator.run.NetworkPartitions;
import coterie.storage.row.RecordLookup;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Tombstone;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** While the cluster is safe, every replica has every acknowledged write. */
class SafetySimulationTest {

    private static void crashCoordinatorBeforeItReplicates(Omission omission) {
        SafetyCheck check = new SafetyCheck(1, true);
        Machine coordinator = check.globalPrimaries("k").getFirst();
        check.interceptor.dropFilter = (_, message) -> message instanceof WriteRequest<?>;
        check.writeOrdinary(coordinator, "k", null);
        coordinator.crash();
        check.interceptor.dropFilter = (_, _) -> false;
        check.advanceMillis(Lag.IN_FLIGHT_MILLIS + 1);
        coordinator.start();
        check.omission = omission;

        check.awaitSafe();

        assertThat(check.copiesOf("k")).isEqualTo(3);
    }

    @Test
    void aWriteWhoseCoordinatorCrashedIsCopiedBeforeTheClusterIsSafe() {
        crashCoordinatorBeforeItReplicates(Omission.NONE);
    }

    private static SafetyCheck withOneCopyOfKeys(int count) {
        SafetyCheck check = new SafetyCheck(1, true);
        check.setN(check.home.getFirst(), 1);
        check.awaitSafe(); // until the change ends, writes also go to the earlier replicas
        for (int i = 0; i < count; i++) {
            check.writeOrdinary(check.home.getFirst(), "k" + i, null);
        }
        check.advanceMillis(Lag.IN_FLIGHT_MILLIS + 1);
        return check;
    }

    @Test
    void raisingNCopiesExistingKeysAlsoAcrossACrash() {
        SafetyCheck check = withOneCopyOfKeys(20);
        check.setN(check.home.getFirst(), 3);
        assertThat(check.check().findings()).hasAtLeastOneElementOfType(Finding.Uncopied.class);
        check.home.forEach(Machine::crash);
        check.home.forEach(Machine::start);

        check.awaitSafe();

        assertThat(IntStream.range(0, 20)).allMatch(i -> check.copiesOf("k" + i) == 3);
    }

    @Test
    @Tag("ci")
    void raisingNCopiesALateHint() {
        SafetyCheck check = withOneCopyOfKeys(0);
        Machine primary = check.globalPrimaries("k").getFirst();
        Machine other = check.globalPrimaries("k").getLast();
        primary.crash();
        check.advanceMillis(10_000);
        check.writeOrdinary(other, "k", null);
        check.interceptor.dropFilter = (_, message) -> message instanceof WriteRequest.DeliverHint;
        primary.start();
        check.setN(other, 3);
        check.advanceMillis(20_000);
        check.interceptor.dropFilter = (_, _) -> false;

        check.awaitSafe();

        assertThat(check.copiesOf("k")).isEqualTo(3);
    }

    @Test
    void raisingNCopiesAWriteThroughAMemberThatHasMissedTheChange() {
        SafetyCheck check = withOneCopyOfKeys(0);
        Machine primary = check.globalPrimaries("k").getFirst();
        NodeId leader = TwoRegions.node(primary).metadataLog().leader();
        Machine stale =
                check.home.stream()
                        .filter(machine -> !machine.equals(primary) && !machine.id().equals(leader))
                        .findFirst()
                        .orElseThrow();
        check.interceptor.dropFilter =
                (to, message) -> message instanceof ConsensusMessage && to.equals(stale.id());
        check.setN(primary, 3);
        check.advanceMillis(500);
        check.writeOrdinary(stale, "k", null);
        assertThat(check.copiesOf("k")).isOne();
        check.interceptor.dropFilter = (_, _) -> false;

        check.awaitSafe();

        assertThat(check.copiesOf("k")).isEqualTo(3);
    }

    @Test
    @Tag("ci")
    void raisingNSparesALowerNAndKeepsTombstonesPurgeable() {
        SafetyCheck check = new SafetyCheck(1, true);
        Machine machine = check.home.getFirst();
        check.writeOrdinary(machine, "single", 1);
        KeyWrite store = new KeyWrite.Store(NamedValues.create("deleted", 0));
        CausalContext context = check.writeLocally(machine, "deleted", store, null);
        var _ =
                check.writeLocally(
                        machine, "deleted", new KeyWrite.Store(Tombstone.TOMBSTONE), context);
        Predicate<Machine> hasTombstone =
                each -> each.durableRecord(TwoRegions.key("deleted")) instanceof RecordLookup.Found;

        check.setN(machine, 4);
        check.awaitSafe();

        assertThat(check.copiesOf("single")).isOne();
        assertThat(check.home).allMatch(hasTombstone);
        check.home.forEach(each -> TwoRegions.node(each).repair().startRound(_ -> {}));
        check.advanceMillis(150_000);
        assertThat(check.home).noneMatch(hasTombstone);
    }

    @Test
    @Tag("ci")
    void aVerdictThatIgnoresLagOrARaisedNIsCaught() {
        assertThatThrownBy(() -> crashCoordinatorBeforeItReplicates(Omission.LAG))
                .hasMessageContaining(SafetyCheck.VIOLATION);

        SafetyCheck check = withOneCopyOfKeys(20);
        check.omission = Omission.RAISED_N;
        check.home.forEach(machine ->
                machine.process().shards().forEach(shard -> shard.rejectReads(() -> true)));
        check.setN(check.home.getFirst(), 3);
        assertThatThrownBy(check::awaitSafe).hasMessageContaining(SafetyCheck.VIOLATION);
    }

    @Test
    @Tag("ci")
    void randomFaultsNeverLeaveASafeClusterWithOneCopy() {
        Seeds.fromPropertyOrFirst(2).forEach(SafetySimulationTest::run);
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void safeHoldsForManySeeds() {
        Seeds.fromPropertyOrFirst(200).forEach(SafetySimulationTest::run);
    }

    private static void run(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        SafetyCheck check = new SafetyCheck(seed % 3 == 0 ? 2 : 1, random.nextInt(4) > 0);
        List<Machine> machines = check.cluster.machines();
        try {
            for (int round = 0; round < 4; round++) {
                // A second lost disk before the cluster is safe could lose a majority.
                int wipeStep = random.nextInt(40);
                for (int step = 0; step < 15; step++) {
                    Machine machine = machines.get(random.nextInt(machines.size()));
                    machine.start();
                    if (step == wipeStep) {
                        check.wipe(machine);
                    } else {
                        act(check, machine, round + "-" + step, random);
                    }
                    var _ = check.check();
                }
                check.advanceMillis(Lag.IN_FLIGHT_MILLIS + 1);
                check.cluster.network().heal();
                machines.forEach(Machine::clearDiskFaults);
                machines.forEach(Machine::start);
                check.awaitSafe();
            }
        } catch (AssertionError e) {
            throw new AssertionError("-Dseeds=" + seed + ": " + e.getMessage(), e);
        }
    }

    private static void act(
            SafetyCheck check, Machine machine, String name, SplittableRandom random) {
        switch (random.nextInt(16)) {
            case 0, 1 -> new NetworkPartitions(check.cluster, random).split();
            case 2 -> check.cluster.network().heal();
            case 3 -> check.advanceMillis(random.nextInt(8_000));
            case 4 -> check.setN(machine, random.nextInt(1, 4));
            case 5, 6 -> check.writeStrong(machine, name);
            case 7, 8 -> {
                check.writeOrdinary(machine, name, null);
                if (check.cluster.processes().size() > 1) {
                    machine.crash();
                }
            }
            case 9 -> {
                check.writeOrdinary(machine, name, null);
                machine.fillDisk(random.nextInt(machine.shardCount()), random.nextBoolean());
            }
            default -> check.writeOrdinary(machine, name, null);
        }
    }
}
