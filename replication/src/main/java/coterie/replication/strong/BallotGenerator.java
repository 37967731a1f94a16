package coterie.replication.strong;

import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Version;
import java.util.random.RandomGenerator;

/** Generates unique ballots and versions for one shard, during one run of the process. */
final class BallotGenerator {

    private final RandomGenerator random;
    private long runId;
    private long round;
    private long versionCount;
    private Ballot highestRejectionBound = Ballot.NONE;

    /**
     * @param random from which the life is drawn, once there is need for it
     */
    BallotGenerator(RandomGenerator random) {
        this.random = random;
    }

    private long runId() {
        if (runId == 0) {
            runId = random.nextLong(1, Long.MAX_VALUE);
        }
        return runId;
    }

    Ballot next(long epoch) {
        return new Ballot(epoch, ++round, runId());
    }

    /** Somebody has promised this: what comes next is to be above. */
    void observe(Ballot ballot) {
        round = Math.max(round, ballot.round());
        if (ballot.runId() == 0 && ballot.isAbove(highestRejectionBound)) {
            highestRejectionBound = ballot;
        }
    }

    /** Whether a replica, such as a restarted one, has refused a whole range that includes it. */
    boolean isOutdated(Ballot ballot) {
        return highestRejectionBound.isAbove(ballot);
    }

    Version nextVersion() {
        return new Version(runId(), ++versionCount);
    }
}
