package coterie.cluster.environment;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Runs background jobs on partitions in order of arrival, a limited number at a time. A job is
 * queued at most once.
 *
 * @param <J> a job
 * @param <R> the result of one run of a job
 */
public final class JobQueue<J, R> {

    private final Environment environment;
    private final IntSupplier maxRunning;
    private final BiConsumer<J, Consumer<R>> runner;
    private final BiConsumer<J, R> onResult;
    private final SequencedSet<J> waiting = new LinkedHashSet<>();
    private final List<J> running = new ArrayList<>();
    private int generation;
    private boolean isStarting;

    /**
     * @param runner starts a job, and reports its result once, possibly before it returns
     */
    public JobQueue(
            Environment environment,
            int maxRunning,
            BiConsumer<J, Consumer<R>> runner,
            BiConsumer<J, R> onResult) {
        this(environment, () -> maxRunning, runner, onResult);
    }

    public JobQueue(
            Environment environment,
            IntSupplier maxRunning,
            BiConsumer<J, Consumer<R>> runner,
            BiConsumer<J, R> onResult) {
        this.environment = environment;
        this.maxRunning = maxRunning;
        this.runner = runner;
        this.onResult = onResult;
    }

    public void add(J job) {
        waiting.add(job);
        startJobs();
    }

    public void addAfter(long delayNanos, J job) {
        Consumer<J> add = ignoreAfterClear(this::add);
        environment.schedule(delayNanos, () -> add.accept(job));
    }

    /** Drops the waiting and delayed jobs, and ignores the results of the running ones. */
    public void clear() {
        generation++;
        waiting.clear();
        running.clear();
    }

    public List<J> running() {
        return running;
    }

    /** Wraps a listener so that it is no longer called after the next {@link #clear}. */
    public <T> Consumer<T> ignoreAfterClear(Consumer<T> listener) {
        int current = generation;
        return value -> {
            if (current == generation) {
                listener.accept(value);
            }
        };
    }

    private void startJobs() {
        if (isStarting) {
            return; // avoids recursion when jobs complete synchronously
        }
        isStarting = true;
        while (running.size() < maxRunning.getAsInt() && !waiting.isEmpty()) {
            J job = waiting.removeFirst();
            running.add(job);
            runner.accept(
                    job,
                    ignoreAfterClear(result -> {
                        running.remove(job);
                        onResult.accept(job, result);
                        startJobs();
                    }));
        }
        isStarting = false;
    }
}
