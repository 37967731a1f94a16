package coterie.server;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * What a starting node has achieved, which determines how long it waits for the rest.
 *
 * @param peers the contact with each other member
 * @param mayServeStrict whether it has a lease, or is bootstrapping and does not need one yet
 * @param hasLeaseAndFeatures whether it has a lease, and all the features that the members support
 * @param isVerified whether its peers have confirmed that it lacks no earlier writes
 */
record StartupProgress(
        List<ConnectionState> peers,
        boolean mayServeStrict,
        boolean hasLeaseAndFeatures,
        boolean isVerified) {

    private static final Duration ABSENT_PEER_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Consensus takes an election and several syncs, but enough members are there to reach it. */
    private static final Duration CONSENSUS_TIMEOUT = Duration.ofSeconds(15);

    enum ConnectionState {
        CONNECTED,
        /** Not connected, but known to be running. */
        EXPECTED,
        /** A connection attempt has failed. */
        ABSENT,
        UNTRIED
    }

    /** The total wait after which the node accepts requests in this state. */
    Duration timeout() {
        int connected = count(ConnectionState.CONNECTED);
        int running = connected + count(ConnectionState.EXPECTED);
        if (connected == peers.size() && hasLeaseAndFeatures) {
            return isVerified ? Duration.ZERO : TIMEOUT;
        }
        boolean isMajority = 2 * (running + 1) > peers.size() + 1;
        // The first decision needs all initial members. Later decisions need a majority.
        if (running == peers.size() || (isMajority && !mayServeStrict)) {
            return CONSENSUS_TIMEOUT;
        }
        boolean allConnectedOrAbsent = connected + count(ConnectionState.ABSENT) == peers.size();
        return allConnectedOrAbsent && mayServeStrict ? ABSENT_PEER_TIMEOUT : TIMEOUT;
    }

    private int count(ConnectionState state) {
        return Collections.frequency(peers, state);
    }
}
