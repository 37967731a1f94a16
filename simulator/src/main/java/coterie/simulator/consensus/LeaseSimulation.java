package coterie.simulator.consensus;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * A simulation of two workers, an expiring lock, and a store that only the lock holder should write
 * (Gray and Cheriton, "Leases", 1989). The fencing token is the sequencer of Chubby (Burrows,
 * 2006).
 */
final class LeaseSimulation {
    static final long TTL_MILLIS = 1_000;

    private static final long STEP_MILLIS = 350;
    private static final String LOCK = "lock";
    private static final String STORE = "store";

    private final ProcessSimulation stage;
    private final boolean isFenced;
    private final List<Long> written = new ArrayList<>();
    private long granted;
    private long freeAtMillis;
    private long highestToken;

    /**
     * @param isFenced whether writes carry the lease's token, and the store checks it
     */
    LeaseSimulation(ProcessSimulation stage, boolean isFenced) {
        this.stage = stage;
        this.isFenced = isFenced;
    }

    /**
     * Lets a work and then b, each for as long as it believes its lease to last.
     *
     * @param clockRate of the clock of a, to that of the lock
     * @param pauseMillis for how long a stands still between a look at its clock and its write
     */
    LeaseSimulation run(double clockRate, long pauseMillis) {
        new Worker("a", clockRate, pauseMillis).ask();
        stage.pass(STEP_MILLIS);
        new Worker("b", 1, 0).ask();
        stage.pass(6 * TTL_MILLIS);
        return this;
    }

    /** Whether no holder's write took effect after one of a later holder. */
    boolean isInOrder() {
        return written.equals(written.stream().sorted().toList());
    }

    int writers() {
        return new TreeSet<>(written).size();
    }

    ProtocolTrace play(String title) {
        return stage.play(
                title,
                List.of("a", "b", LOCK, STORE),
                isInOrder()
                        ? "kept: no holder wrote over its successor"
                        : "BROKEN: a holder wrote over its successor");
    }

    private final class Worker {
        private final String name;
        private final double clockRate;
        private long pauseMillis;
        private boolean wasGranted;

        Worker(String name, double clockRate, long pauseMillis) {
            this.name = name;
            this.clockRate = clockRate;
            this.pauseMillis = pauseMillis;
        }

        private long clock() {
            return (long) (clockRate * stage.millis());
        }

        /** The lease counts from the request, since the answer may be long on its way. */
        void ask() {
            if (!wasGranted) {
                long asked = clock();
                stage.send(name, LOCK, "Acquire", () -> acquire(this, asked));
                stage.after(STEP_MILLIS, name, this::ask);
            }
        }

        void work(long token, long asked) {
            wasGranted = true;
            long left = asked + TTL_MILLIS - clock();
            if (left < STEP_MILLIS / 2) {
                stage.note(name, "stops: too little of its lease is left");
                return;
            }
            stage.note(
                    name,
                    "has "
                            + left
                            + " ms left by its clock"
                            + (pauseMillis > 0 ? ", and stands still" : ""));
            stage.after(
                    pauseMillis,
                    name,
                    () -> {
                        stage.send(
                                name,
                                STORE,
                                isFenced ? "Write, token " + token : "Write",
                                () -> write(name, token));
                        stage.after(STEP_MILLIS, name, () -> work(token, asked));
                    });
            pauseMillis = 0;
        }
    }

    private void acquire(Worker worker, long asked) {
        if (stage.millis() < freeAtMillis) {
            stage.send(LOCK, worker.name, "Held", () -> {});
            return;
        }
        long token = ++granted;
        freeAtMillis = stage.millis() + TTL_MILLIS;
        stage.send(
                LOCK,
                worker.name,
                "Granted for " + TTL_MILLIS + " ms" + (isFenced ? ", token " + token : ""),
                () -> worker.work(token, asked));
    }

    private void write(String worker, long token) {
        if (isFenced && token < highestToken) {
            stage.note(STORE, "refuses it: it has seen token " + highestToken);
            return;
        }
        highestToken = token;
        written.add(token);
        stage.note(STORE, "has the value of " + worker);
    }
}
