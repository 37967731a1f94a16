package coterie.replication.transport;

/**
 * The dependencies that all connections of one node share.
 *
 * @param limits size limits and timeouts
 * @param peers the other members
 * @param handshake creates and checks handshakes
 * @param counters the shared counters
 * @param rejectionLog logs rejected peers
 */
record TransportContext(
        PeerSettings.Limits limits,
        Peers peers,
        Handshake handshake,
        TransportCounters counters,
        RejectionLog rejectionLog,
        PeerAuthenticator authenticator) {}
