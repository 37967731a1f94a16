package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.testkit.Seeds;
import coterie.ring.Key;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rolls several machines back at once, after deletes, wrong clocks, outages and new disks. No
 * refusal may be needless, and no deleted key may return.
 */
class RollbackSimulationTest extends OldDirectoryCluster {

    private static final long DAY_MILLIS = 86_400_000;

    private record Snapshot(Runnable restore, long currentNanos) {}

    private final List<String> history = new ArrayList<>();
    private SplittableRandom random;
    private RefusalOracle oracle;
    private int refusals;
    private int returnsAfterAPurge;

    private void record(String event) {
        history.add(cluster.scheduler().now() / Scenario.MILLIS + " ms: " + event);
    }

    private Machine anyMachine() {
        return PlainDraw.pick(random, cluster.machines());
    }

    private void work(long millis) {
        for (long elapsed = 0; elapsed < millis; elapsed += 10_000) {
            write("other", VALUE);
            advance(8_000);
        }
    }

    private void wipe(Machine machine) {
        record("new disk for " + machine.id());
        machine.crash();
        machine.wipe(IntStream.range(0, machine.shardCount()).boxed().toList());
    }

    /** Each ends with all machines running, and repaired. */
    private void disturb(boolean mayReplaceDisk) {
        Machine machine = anyMachine();
        switch (random.nextInt(mayReplaceDisk ? 5 : 4)) {
            case 0 -> {
                long skewMillis = PlainDraw.pick(random, List.of(-1, 1, 365)) * DAY_MILLIS;
                record("wrong clock on " + machine.id() + ": " + skewMillis);
                machine.setClockSkewMillis(skewMillis);
                if (random.nextBoolean()) {
                    machine.crash();
                    machine.start();
                }
                advance(random.nextLong(15_000, 40_000));
                machine.setClockSkewMillis(0);
            }
            case 1 -> {
                record("power failure");
                cluster.machines().forEach(Machine::crash);
                advance(random.nextLong(20 * MIN_AGE_MILLIS));
                cluster.machines().forEach(Machine::start);
            }
            case 2 -> {
                record("outage of " + machine.id());
                machine.crash();
                advance(5_000);
                work(random.nextLong(2 * MIN_AGE_MILLIS));
                machine.start();
            }
            case 4 -> {
                wipe(machine);
                machine.start();
            }
            default -> {}
        }
        advance(20_000);
    }

    private void delete() {
        record("delete");
        write("deleted", Tombstone.TOMBSTONE);
    }

    private void run(long seed) {
        random = new SplittableRandom(seed);
        start(seed, random.nextInt(3, 7));
        oracle = new RefusalOracle(cluster);
        write("deleted", VALUE);
        write("kept", VALUE);
        disturb(true);
        int deletes = random.nextInt(3);
        if (deletes == 1) {
            delete();
        }
        work(random.nextLong(2 * MIN_AGE_MILLIS));

        List<Machine> machines = new ArrayList<>(cluster.machines());
        Collections.shuffle(machines, random);
        int count = random.nextInt(1, machines.size());
        Map<Machine, Snapshot> snapshots = new LinkedHashMap<>();
        for (Machine machine : machines.subList(0, count)) {
            record("snapshot of " + machine.id());
            snapshots.put(machine, new Snapshot(snapshot(machine), oracle.currentNanos(machine)));
            work(random.nextLong(10_000));
        }
        if (deletes == 2) {
            delete();
        }
        disturb(false);
        work(random.nextInt(4) == 0 ? 10_000 : PURGE_MILLIS);

        // A delete survives only on a machine that is not rolled back.
        List<Machine> intact = machines.subList(count, machines.size());
        boolean hasPurged = count(Event.TOMBSTONE_PURGED) > 0;
        boolean startsEmpty = intact.size() > 1 && random.nextBoolean();
        List<Machine> survivors = startsEmpty ? intact.subList(1, intact.size()) : intact;
        List<Key> mustStayDeleted =
                keys("deleted").stream()
                        .filter(key ->
                                deletes == 1 || (deletes == 2 && isDeleteKnown(key, survivors)))
                        .toList();
        rollBack(snapshots, startsEmpty ? intact.getFirst() : null);

        for (Key key : mustStayDeleted) {
            assertThat(cluster.machines())
                    .as("the machines with the deleted %s", key)
                    .noneMatch(machine ->
                            !machine.isRetired()
                                    && !machine.durableRecord(key).siblings().isAbsent());
        }
        long refused = snapshots.keySet().stream().filter(Machine::isRefusedForMissedPurge).count();
        assertThat(cluster.machines()).allMatch(m -> m.isRefusedForMissedPurge() || !m.isRetired());
        refusals += refused > 0 ? 1 : 0;
        returnsAfterAPurge += hasPurged && refused < count ? 1 : 0;
    }

    /** Whether a survivor has the tombstone, or the delete has left no trace but its purge. */
    private boolean isDeleteKnown(Key key, List<Machine> survivors) {
        return survivors.stream().anyMatch(machine -> hasTombstone(machine, key))
                || cluster.machines().stream().noneMatch(machine -> hasTombstone(machine, key));
    }

    private static boolean hasTombstone(Machine machine, Key key) {
        return !machine.durableRecord(key).siblings().hasNoWrite();
    }

    private void rollBack(Map<Machine, Snapshot> snapshots, @Nullable Machine empty) {
        List<Machine> starting = new ArrayList<>(snapshots.keySet());
        snapshots.forEach((machine, snapshot) -> {
            snapshot.restore.run();
            if (random.nextBoolean()) {
                machine.changeFileIdentity();
            }
        });
        if (empty != null) {
            wipe(empty);
            starting.add(empty);
        }
        Collections.shuffle(starting, random);
        // The second start must come to the same verdict.
        for (int round = 0; round < 2; round++) {
            for (Machine machine : starting) {
                record("start " + machine.id());
                machine.reactivate();
                readFor("deleted", random.nextLong(2_000));
            }
            advance(25_000);
            snapshots.forEach(
                    (machine, snapshot) -> oracle.requireEvidence(machine, snapshot.currentNanos));
            advance(0);
        }
    }

    private void run(Seeds seeds) {
        List<String> failures = new ArrayList<>();
        for (long seed : seeds) {
            history.clear();
            try {
                run(seed);
            } catch (AssertionError failure) {
                failures.add("seed " + seed + ": " + failure.getMessage() + " after " + history);
            }
        }
        assertThat(failures)
                .as("replay with -Plong -Dtest='RollbackSimulationTest#*ManySeeds' -Dseeds=SEED")
                .isEmpty();
    }

    @Test
    void onlyHarmfulSnapshotsAreRefused() {
        run(new Seeds(1, 2));
    }

    @Test
    @Tag("ci")
    void onlyHarmfulSnapshotsAreRefusedForMoreSeeds() {
        run(new Seeds(3, 16));

        assertThat(refusals).isPositive();
        assertThat(returnsAfterAPurge).isPositive();
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void onlyHarmfulSnapshotsAreRefusedForManySeeds() {
        run(Seeds.fromPropertyOrFirst(300));
    }
}
