package coterie.consensus;

import java.util.Comparator;

/**
 * Identifies the cluster's log between two forced recoveries. A cluster that has permanently lost
 * most of its voters continues in a new generation. Messages from nodes that are still in the old
 * generation are ignored.
 *
 * @param number 1 at bootstrap, incremented by each recovery; 0 in {@link #NONE}
 * @param salt a random number chosen by the recovery, which distinguishes two recoveries run by
 *     mistake; 0 at bootstrap
 */
public record Generation(long number, long salt) implements Comparable<Generation> {

    /** The generation of a joining node, which has not received the log yet. */
    public static final Generation NONE = new Generation(0, 0);

    /** The generation at bootstrap. */
    public static final Generation FIRST = new Generation(1, 0);

    private static final Comparator<Generation> ORDER =
            Comparator.comparingLong(Generation::number).thenComparingLong(Generation::salt);

    /**
     * @throws IllegalArgumentException if the number is negative
     */
    public Generation {
        if (number < 0) {
            throw new IllegalArgumentException("generation " + number + " is below 0");
        }
    }

    /** Returns the generation that a forced recovery starts. */
    public Generation next(long newSalt) {
        return new Generation(Math.addExact(number, 1), newSalt);
    }

    @Override
    public int compareTo(Generation other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return salt == 0 ? Long.toString(number) : number + "~" + Long.toHexString(salt);
    }
}
