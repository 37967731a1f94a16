package coterie.consensus.simulation;

import java.util.SplittableRandom;

/** Delays, loses and doubles messages, which overtake each other. */
record Network(
        Schedule schedule,
        SplittableRandom random,
        double loss,
        long quickestNanos,
        long slowestNanos) {
    boolean loses() {
        return random.nextDouble() < loss;
    }

    /** Of a message that is not lost. */
    void deliver(Runnable arrival) {
        int copies = random.nextDouble() < loss / 2 ? 2 : 1;
        for (int i = 0; i < copies; i++) {
            schedule.after(
                    quickestNanos + random.nextLong(Math.max(1, slowestNanos - quickestNanos)),
                    arrival);
        }
    }
}
