package coterie.simulator.cluster;

import coterie.cluster.metadata.DirectoryId;
import coterie.simulator.run.DiskRollbacks;
import coterie.simulator.run.DiskWipes;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Rolls machines back to snapshots of any age, and replaces the directories that are refused. A
 * needless refusal is a violation.
 */
final class PlainRollbacks {
    private static final long CHECK_INTERVAL_MILLIS = 500;

    private final PlainTimeline timeline;
    private final DiskRollbacks rollbacks;
    private final Function<Supplier<@Nullable Machine>, @Nullable Machine> loseDisk;
    private final RefusalOracle oracle;
    private long snapshotCurrentNanos;

    /**
     * @param loseDisk runs a fault that may leave a machine down with an older disk, and returns
     *     that machine
     */
    PlainRollbacks(
            PlainTimeline timeline,
            SplittableRandom random,
            Function<Supplier<@Nullable Machine>, @Nullable Machine> loseDisk) {
        this.timeline = timeline;
        this.loseDisk = loseDisk;
        this.oracle = new RefusalOracle(timeline.cluster);
        this.rollbacks =
                new DiskRollbacks(
                        timeline.cluster, new DiskWipes(timeline.cluster, random), random);
    }

    void snapshotOrRollBack() {
        boolean hadSnapshot = rollbacks.copiedMachine() != null;
        Machine machine = loseDisk.apply(rollbacks::backUpOrRestoreIfDetectable);
        if (machine != null) {
            timeline.record("roll " + machine.id() + " back");
            machine.setAcceptsOldCopy(false);
            replaceIfRefused(machine, machine.directoryId(), timeline.now(), snapshotCurrentNanos);
        } else if (!hadSnapshot && rollbacks.copiedMachine() != null) {
            snapshotCurrentNanos = oracle.currentNanos(rollbacks.copiedMachine());
        }
    }

    private void replaceIfRefused(
            Machine machine, DirectoryId directory, long restoredNanos, long currentNanos) {
        if (!machine.directoryId().equals(directory)
                || machine.restoredAtNanos() != restoredNanos
                || machine.isDeclaredDead()
                || !timeline.metadata().membership().states().containsKey(machine.id())) {
            return;
        }
        oracle.requireEvidence(machine, currentNanos);
        if (machine.isRetired()) {
            machine.wipe(IntStream.range(0, machine.shardCount()).boxed().toList());
            machine.reactivate();
        } else {
            timeline.after(
                    CHECK_INTERVAL_MILLIS,
                    () -> replaceIfRefused(machine, directory, restoredNanos, currentNanos));
        }
    }
}
