package coterie.simulator.cluster;

import coterie.replication.membership.metadata.DirectoryId;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Rolls machines back to snapshots of any age, and replaces the directories that are refused. */
final class PlainRollbacks {
    private static final long CHECK_INTERVAL_MILLIS = 500;

    private final PlainTimeline timeline;
    private final DiskRollbacks rollbacks;
    private final Function<Supplier<@Nullable Machine>, @Nullable Machine> loseDisk;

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
        this.rollbacks =
                new DiskRollbacks(
                        timeline.cluster, new DiskWipes(timeline.cluster, random), random);
    }

    void snapshotOrRollBack() {
        timeline.cluster.machines().forEach(Machine::reportPurges);
        Machine machine = loseDisk.apply(rollbacks::backUpOrRestoreIfDetectable);
        if (machine != null) {
            timeline.record("roll " + machine.id() + " back");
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
