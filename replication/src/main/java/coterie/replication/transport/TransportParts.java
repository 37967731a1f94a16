package coterie.replication.transport;

/**
 * The dependencies that all connections of one node share.
 *
 * @param limits size limits and timeouts
 * @param peers the other members
 * @param handshake creates and checks handshakes
 * @param counters the shared counters
 * @param refusals logs rejected peers
 */
record TransportParts(
        PeerSettings.Limits limits,
        Peers peers,
        Handshake handshake,
        TransportCounters counters,
        RejectionLog refusals,
        PeerAuthenticator guard) {}
