package coterie.server;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The progress of a starting node, which determines how long it waits before accepting requests.
 *
 * @param peers the connection state of each other member
 * @param mayServeStrict whether the node may serve strict-quorum requests: it has a ring lease, or
 *     is bootstrapping and does not need one yet
 * @param hasLeaseAndFeatures whether it has a ring lease, has registered its data directory, and
 *     has enabled every feature that all members support
 * @param isVerified whether its peers have confirmed that it has all its earlier writes, and
 *     default reads succeed
 */
record StartupProgress(
        List<ConnectionState> peers,
        boolean mayServeStrict,
        boolean hasLeaseAndFeatures,
        boolean isVerified) {

    private static final Duration ABSENT_PEER_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /**
     * Applies when enough members are running for consensus, which takes an election and several
     * syncs.
     */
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
        // The first entry of the metadata log needs the votes of all initial members. Later entries
        // need a majority.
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
