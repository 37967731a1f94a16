package coterie.storage.version;

import java.util.HexFormat;

/**
 * The globally unique identifier of one write (Preguiça et al., "Dotted Version Vectors", 2010).
 *
 * <p>An actor's counters increase but are not consecutive, because the whole shard shares one
 * sequence.
 *
 * @param actor the issuer of the dot
 * @param counter the actor's counter, at least the actor's birth
 */
public record Dot(Actor actor, long counter) implements Comparable<Dot> {

    public Dot {
        if (counter < actor.firstCounter()) {
            throw new IllegalArgumentException(
                    "counter "
                            + counter
                            + " lies before its actor's birth "
                            + actor.firstCounter());
        }
    }

    /** Whether this is the first dot of its actor, below which there is nothing to have missed. */
    public boolean isFirstOfActor() {
        return counter == actor.firstCounter();
    }

    /** Orders by actor, then by counter. */
    @Override
    public int compareTo(Dot other) {
        int byActor = actor.compareTo(other.actor);
        return byActor != 0 ? byActor : Long.compare(counter, other.counter);
    }

    /** The dot as clients see it: {@code incarnation.birth:counter}, the first in hexadecimal. */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(actor.incarnation())
                + '.'
                + actor.firstCounter()
                + ':'
                + counter;
    }

    /** By hand, as {@link Actor#equals} is. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Dot that && counter == that.counter && actor.equals(that.actor);
    }

    @Override
    public int hashCode() {
        return 31 * actor.hashCode() + Long.hashCode(counter);
    }
}
