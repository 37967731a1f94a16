package coterie.simulator.cluster;

import coterie.replication.membership.metadata.DirectoryId;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Rolls machines back to snapshots of any age, and replaces the directories that are refused. */
final class PlainRollbacks {
    private static final long CHECK_INTERVAL_MILLIS = 500;

    private final PlainTimeline timeline;
    private final DiskRollbacks rollbacks;
    private final Consumer<Machine> onDiskLost;

    /**
     * @param onDiskLost receives a machine that is down, and has an older or an empty disk
     */
    PlainRollbacks(PlainTimeline timeline, SplittableRandom random, Consumer<Machine> onDiskLost) {
        this.timeline = timeline;
        this.onDiskLost = onDiskLost;
        this.rollbacks =
                new DiskRollbacks(
                        timeline.cluster, new DiskWipes(timeline.cluster, random), random);
    }

    void snapshotOrRollBack() {
        timeline.cluster.machines().forEach(Machine::reportPurges);
        Machine machine = rollbacks.backUpOrRestoreIfDetectable();
        if (machine != null) {
            timeline.record("roll " + machine.id() + " back");
            onDiskLost.accept(machine);
            replaceIfRefused(machine, machine.directoryId());
        }
    }

    private void replaceIfRefused(Machine machine, DirectoryId directory) {
        if (!machine.directoryId().equals(directory)
                || machine.isDeclaredDead()
                || !timeline.metadata().membership().states().containsKey(machine.id())) {
            return;
        }
        if (machine.isRetired()) {
            machine.wipe(IntStream.range(0, machine.shardCount()).boxed().toList());
            machine.reactivate();
        } else {
            timeline.after(CHECK_INTERVAL_MILLIS, () -> replaceIfRefused(machine, directory));
        }
    }
}
