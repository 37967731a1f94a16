package coterie.replication.strong;

import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Version;
import java.util.random.RandomGenerator;

/** Generates unique ballots and versions for one shard, during one run of the process. */
final class BallotGenerator {

    private final RandomGenerator random;
    private long life;
    private long round;
    private long versions;
    private Ballot bound = Ballot.NONE;

    /**
     * @param random from which the life is drawn, once there is need for it
     */
    BallotGenerator(RandomGenerator random) {
        this.random = random;
    }

    private long life() {
        if (life == 0) {
            life = random.nextLong(1, Long.MAX_VALUE);
        }
        return life;
    }

    Ballot next(long epoch) {
        return new Ballot(epoch, ++round, life());
    }

    /** Somebody has promised this: what comes next is to be above. */
    void met(Ballot ballot) {
        round = Math.max(round, ballot.round());
        if (ballot.life() == 0 && ballot.isAbove(bound)) {
            bound = ballot;
        }
    }

    /** Whether a replica, such as a restarted one, has refused a whole range that includes it. */
    boolean isOutdated(Ballot ballot) {
        return bound.isAbove(ballot);
    }

    Version nextVersion() {
        return new Version(life(), ++versions);
    }
}
