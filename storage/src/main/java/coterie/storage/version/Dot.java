package coterie.storage.version;

import coterie.ring.KeyHash;
import java.util.HexFormat;

/**
 * The globally unique identifier of one write (Preguiça et al., "Dotted Version Vectors", 2010).
 *
 * <p>An actor's counters increase but are not consecutive, because the whole shard shares one
 * sequence.
 *
 * @param actor the issuer of the dot
 * @param counter at least the actor's first counter
 */
public record Dot(Actor actor, long counter) implements Comparable<Dot> {

    public Dot {
        if (counter < actor.firstCounter()) {
            throw new IllegalArgumentException(
                    "counter "
                            + counter
                            + " is less than its actor's first counter "
                            + actor.firstCounter());
        }
    }

    /** A hash that stands for this dot where the whole dot would take too much space. Never 0. */
    public long fingerprint() {
        return KeyHash.ofNumbers(actor.incarnation(), counter) | 1;
    }

    /** Orders by actor, then by counter. */
    @Override
    public int compareTo(Dot other) {
        int byActor = actor.compareTo(other.actor);
        return byActor != 0 ? byActor : Long.compare(counter, other.counter);
    }

    /**
     * The dot as clients see it: {@code incarnation.firstCounter:counter}, with the incarnation in
     * hexadecimal.
     */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(actor.incarnation())
                + '.'
                + actor.firstCounter()
                + ':'
                + counter;
    }

    /** Written explicitly for speed; see {@link Actor#equals}. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Dot that && counter == that.counter && actor.equals(that.actor);
    }

    @Override
    public int hashCode() {
        return 31 * actor.hashCode() + Long.hashCode(counter);
    }
}
