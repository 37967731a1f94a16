package coterie.simulator.check;

import coterie.ring.Key;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** Records by the simulation's true time how young the purged tombstones were. */
public final class PurgeLedger {

    private final Map<Key, Long> lastStoredNanos = new TreeMap<>();
    private final LongSupplier nanos;
    private long lastSalvageNanos;
    private long youngestPurgedNanos = -1;

    public PurgeLedger(LongSupplier nanos) {
        this.nanos = nanos;
    }

    public CommitStep observed(CommitStep step) {
        return step.slot() instanceof Slot.LocalReplica
                ? new CommitStep(step.slot(), step.update(), new Observer(step))
                : step;
    }

    private final class Observer implements UpdateListener {
        private final CommitStep step;

        Observer(CommitStep step) {
            this.step = step;
        }

        @Override
        public boolean isCallerWaiting() {
            return step.listener().isCallerWaiting();
        }

        @Override
        public boolean needsOnApplied() {
            return step.listener().needsOnApplied();
        }

        @Override
        public void onApplied(Change change) {
            step.listener().onApplied(change);
        }

        @Override
        public void onCompleted(UpdateOutcome outcome) {
            if (outcome instanceof UpdateOutcome.Durable durable) {
                onDurable(step.slot().key(), step.update(), durable.change());
            }
            step.listener().onCompleted(outcome);
        }
    }

    private void onDurable(Key key, Update update, Change change) {
        if (update instanceof Purge
                && (change instanceof Change.Remove || change instanceof Change.Store)) {
            long storedNanos = Math.max(lastSalvageNanos, lastStoredNanos.getOrDefault(key, 0L));
            youngestPurgedNanos = Math.max(youngestPurgedNanos, storedNanos);
        }
        if (change instanceof Change.Store) {
            lastStoredNanos.put(key, nanos.getAsLong());
        }
    }

    /** A salvage stores all of a shard's tombstones again. */
    public void onSalvage() {
        lastSalvageNanos = nanos.getAsLong();
    }

    /** When a replica last stored a record that has been purged or pruned since, or -1. */
    public long youngestPurgedNanos() {
        return youngestPurgedNanos;
    }
}
