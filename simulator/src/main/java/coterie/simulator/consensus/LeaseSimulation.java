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

    private final ProcessSimulation simulation;
    private final boolean isFenced;
    private final List<Long> writtenTokens = new ArrayList<>();
    private long lastGrantedToken;
    private long leaseExpiresAtMillis;
    private long highestToken;

    /**
     * @param isFenced whether writes carry a fencing token that the store checks
     */
    LeaseSimulation(ProcessSimulation simulation, boolean isFenced) {
        this.simulation = simulation;
        this.isFenced = isFenced;
    }

    /**
     * Starts worker {@code a} and then worker {@code b}. Each writes for as long as it believes
     * that its lease is valid.
     *
     * @param clockRate the speed of {@code a}'s clock relative to the lock service's clock
     * @param pauseMillis how long {@code a} pauses between checking its lease and its first write
     */
    LeaseSimulation run(double clockRate, long pauseMillis) {
        new Worker("a", clockRate, pauseMillis).requestLease();
        simulation.advanceMillis(STEP_MILLIS);
        new Worker("b", 1, 0).requestLease();
        simulation.advanceMillis(6 * TTL_MILLIS);
        return this;
    }

    /** Whether the writes took effect in the order in which their leases were granted. */
    boolean areWritesInLeaseOrder() {
        return writtenTokens.equals(writtenTokens.stream().sorted().toList());
    }

    int writerCount() {
        return new TreeSet<>(writtenTokens).size();
    }

    ProtocolTrace toTrace(String title) {
        return simulation.toTrace(
                title,
                List.of("a", "b", LOCK, STORE),
                areWritesInLeaseOrder()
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
            return (long) (clockRate * simulation.millis());
        }

        /**
         * The lease is measured from the time of the request, because the response may be delayed.
         */
        void requestLease() {
            if (!wasGranted) {
                long requestedAtMillis = clock();
                simulation.send(name, LOCK, "Acquire", () -> acquire(this, requestedAtMillis));
                simulation.after(STEP_MILLIS, name, this::requestLease);
            }
        }

        void work(long fencingToken, long requestedAtMillis) {
            wasGranted = true;
            long remainingMillis = requestedAtMillis + TTL_MILLIS - clock();
            if (remainingMillis < STEP_MILLIS / 2) {
                simulation.recordAction(name, "stops: too little of its lease is left");
                return;
            }
            simulation.recordAction(
                    name,
                    "has "
                            + remainingMillis
                            + " ms left by its clock"
                            + (pauseMillis > 0 ? ", and stands still" : ""));
            simulation.after(
                    pauseMillis,
                    name,
                    () -> {
                        simulation.send(
                                name,
                                STORE,
                                isFenced ? "Write, token " + fencingToken : "Write",
                                () -> write(name, fencingToken));
                        simulation.after(
                                STEP_MILLIS, name, () -> work(fencingToken, requestedAtMillis));
                    });
            pauseMillis = 0;
        }
    }

    private void acquire(Worker worker, long requestedAtMillis) {
        if (simulation.millis() < leaseExpiresAtMillis) {
            simulation.send(LOCK, worker.name, "Held", () -> {});
            return;
        }
        long fencingToken = ++lastGrantedToken;
        leaseExpiresAtMillis = simulation.millis() + TTL_MILLIS;
        simulation.send(
                LOCK,
                worker.name,
                "Granted for " + TTL_MILLIS + " ms" + (isFenced ? ", token " + fencingToken : ""),
                () -> worker.work(fencingToken, requestedAtMillis));
    }

    private void write(String worker, long fencingToken) {
        if (isFenced && fencingToken < highestToken) {
            simulation.recordAction(STORE, "refuses it: it has seen token " + highestToken);
            return;
        }
        highestToken = fencingToken;
        writtenTokens.add(fencingToken);
        simulation.recordAction(STORE, "has the value of " + worker);
    }
}
