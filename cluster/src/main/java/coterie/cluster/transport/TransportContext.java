package coterie.cluster.transport;

import coterie.storage.memory.Quota;

/** The dependencies that all connections of one node share. */
record TransportContext(
        PeerSettings.Limits limits,
        Peers peers,
        Handshake handshake,
        TransportCounters counters,
        RejectionLog rejectionLog,
        PeerAuthenticator authenticator,
        Quota memory) {}
