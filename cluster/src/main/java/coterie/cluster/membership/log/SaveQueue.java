package coterie.cluster.membership.log;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.StateStore;
import coterie.consensus.LogState;
import java.util.ArrayList;
import java.util.List;

/**
 * Saves the state of the metadata log, and holds back the tasks that depend on it. One save is in
 * progress at a time. The changes made meanwhile are batched into the next.
 */
final class SaveQueue {

    private final ConsensusProtocol protocol;
    private final StateStore store;
    private final Environment environment;
    private final List<Runnable> tasks = new ArrayList<>();
    private LogState state;
    private boolean hasUnsavedChanges;
    private boolean isBusy;
    private boolean isSaving;
    private long saveStartNanos;

    SaveQueue(
            ConsensusProtocol protocol,
            LogState storedState,
            StateStore store,
            Environment environment) {
        this.protocol = protocol;
        this.state = storedState;
        this.store = store;
        this.environment = environment;
    }

    void add(LogState.Write write) {
        state = state.with(write);
        hasUnsavedChanges = true;
    }

    /** Runs the task once all earlier writes are durable. */
    void onceDurable(Runnable task) {
        tasks.add(task);
        if (!isBusy) {
            isBusy = true;
            saveAndRunTasks();
        }
    }

    /** The number of tasks that wait behind the save in progress. */
    int size() {
        return tasks.size();
    }

    /** How long the save in progress has taken so far, or 0. */
    long savingNanos() {
        return isSaving ? environment.nanos() - saveStartNanos : 0;
    }

    private void saveAndRunTasks() {
        while (!tasks.isEmpty()) {
            List<Runnable> batch = List.copyOf(tasks);
            tasks.clear();
            if (hasUnsavedChanges) {
                hasUnsavedChanges = false;
                isSaving = true;
                saveStartNanos = environment.nanos();
                store.save(
                        protocol.encode(state),
                        () -> {
                            isSaving = false;
                            batch.forEach(Runnable::run);
                            saveAndRunTasks();
                        });
                return;
            }
            batch.forEach(Runnable::run);
        }
        isBusy = false;
    }
}
