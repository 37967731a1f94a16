package coterie.features.strong;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Version;
import java.util.random.RandomGenerator;

/** Generates unique ballots and versions for one shard, during one run of the process. */
final class BallotGenerator {

    private final RandomGenerator random;
    private long runId;
    private long round;
    private long versionCount;
    private Ballot highestRejectionBound = Ballot.NONE;

    /**
     * @param random generates the run id on first use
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

    /** Records a ballot that a replica has promised, so that later ballots have a higher round. */
    void observe(Ballot ballot) {
        round = Math.max(round, ballot.round());
        if (ballot.runId() == 0 && ballot.isAbove(highestRejectionBound)) {
            highestRejectionBound = ballot;
        }
    }

    /**
     * Whether the ballot is below a bound that a replica has reported. A restarted replica, for
     * example, rejects all ballots below such a bound.
     */
    boolean isOutdated(Ballot ballot) {
        return highestRejectionBound.isAbove(ballot);
    }

    Version nextVersion() {
        return new Version(runId(), ++versionCount);
    }
}
