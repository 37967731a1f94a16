package coterie.simulator.cluster;

import coterie.simulator.consensus.LogProtocol;
import java.util.SplittableRandom;

/**
 * The parameters of the membership changes in a run.
 *
 * @param agreed whether the nodes run a metadata log; if not, the ring never changes
 * @param changes the number of ring changes, requested one after another
 * @param maxMembers the maximum number of members at one time
 * @param pauseNanos the operator's mean pause between changes
 * @param voters the maximum number of voters
 * @param leaseNanos how long a lease lasts
 * @param driftMillionths the maximum clock drift, in parts per million
 * @param settings whether bucket properties change during the run, in which case clients do not
 *     rely on them
 * @param log the consensus protocol
 */
public record MembershipChurn(
        boolean agreed,
        int changes,
        int maxMembers,
        long pauseNanos,
        int voters,
        long leaseNanos,
        int driftMillionths,
        boolean settings,
        LogProtocol log) {

    /** What is agreed on with drift of the clocks: one part in a hundred. */
    static final int MAX_DRIFT_MILLIONTHS = 10_000;

    private static final long LEASE_NANOS = 2_000 * Scenario.MILLIS;

    /** The ring never changes, and nobody agrees on anything. */
    public static final MembershipChurn NONE =
            new MembershipChurn(false, 0, 0, 1, 1, LEASE_NANOS, 0, false, LogProtocol.PAXOS);

    /** Nodes agree, and whoever wants a change has to ask for it. */
    static final MembershipChurn ON_DEMAND =
            new MembershipChurn(true, 0, 0, 1, 3, LEASE_NANOS, 0, false, LogProtocol.PAXOS);

    /** As the random source has it, with so many changes. */
    static MembershipChurn draw(SplittableRandom random, int changes, LogProtocol log) {
        return new MembershipChurn(
                true,
                changes,
                random.nextInt(5, 8),
                random.nextLong(10, 1_500) * Scenario.MILLIS,
                random.nextBoolean() ? 3 : 5,
                random.nextLong(600, 3_000) * Scenario.MILLIS,
                random.nextInt(3) == 0 ? 0 : MAX_DRIFT_MILLIONTHS,
                random.nextBoolean(),
                log);
    }

    /** The rate at which a machine's clock is off: anything up to the bound, which is likely. */
    int drift(SplittableRandom random) {
        int most = driftMillionths;
        return switch (most == 0 ? 0 : random.nextInt(4)) {
            case 0 -> 0;
            case 1 -> most;
            case 2 -> -most;
            default -> random.nextInt(-most, most + 1);
        };
    }
}
