package coterie.cluster.environment;

/** Runs a callback once the group is closed and all of its tasks have ended. */
public final class TaskGroup {

    private final Runnable onDone;
    private int pendingTasks = 1;

    public TaskGroup(Runnable onDone) {
        this.onDone = onDone;
    }

    /** Adds a task, which must run the result once when it ends. */
    public Runnable add() {
        pendingTasks++;
        return this::endOne;
    }

    /** Like {@link #add()}, but the result first runs the action. */
    public Runnable add(Runnable onEnded) {
        Runnable end = add();
        return () -> {
            onEnded.run();
            end.run();
        };
    }

    /** After this, only a running task may add another. */
    public void close() {
        endOne();
    }

    private void endOne() {
        if (--pendingTasks == 0) {
            onDone.run();
        }
    }
}
