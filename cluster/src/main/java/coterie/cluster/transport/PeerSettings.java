package coterie.cluster.transport;

import coterie.cluster.metadata.HostPort;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.map.MapUpdate;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configuration of a node's peer transport.
 *
 * @param clusterId the cluster's bootstrap id; peers with another id are rejected
 * @param self this node
 * @param bind where to listen for peers
 * @param advertised the address for peers, announced in the handshake
 * @param httpAdvertised the address for clients, announced in the handshake
 * @param peers the peer addresses of the members at start-up, optionally including this node; all
 *     other nodes are rejected
 * @param initialMembers the addresses of the initial members at bootstrap, identical on each of
 *     them; empty if unknown
 * @param runId the random id of this run of the process, announced in the handshake to distinguish
 *     two processes with one name; 0 if not needed
 * @param limits size limits and timeouts
 * @param holdsUpgrade whether the cluster must not yet use features that the previous version lacks
 * @param isNew whether this node started as an initial member of a cluster that had not formed yet
 */
public record PeerSettings(
        ClusterId clusterId,
        NodeId self,
        HostPort bind,
        HostPort advertised,
        HostPort httpAdvertised,
        Map<NodeId, HostPort> peers,
        SortedMap<NodeId, HostPort> initialMembers,
        long runId,
        Limits limits,
        PeerAuthenticator authenticator,
        boolean holdsUpgrade,
        boolean isNew) {

    public PeerSettings {
        peers = Map.copyOf(peers);
        initialMembers = Collections.unmodifiableSortedMap(new TreeMap<>(initialMembers));
    }

    /** Creates settings without initial members, a run id or authentication. */
    public PeerSettings(
            ClusterId clusterId,
            NodeId self,
            HostPort bind,
            HostPort advertised,
            HostPort httpAdvertised,
            Map<NodeId, HostPort> peers,
            Limits limits) {
        this(
                clusterId,
                self,
                bind,
                advertised,
                httpAdvertised,
                peers,
                Collections.emptySortedMap(),
                0,
                limits,
                PeerAuthenticator.NONE,
                false,
                false);
    }

    /**
     * Size limits and timeouts.
     *
     * @param frameBytes the longest frame accepted from a peer
     * @param backlogBytes the maximum bytes queued on one connection; further frames are dropped
     * @param handshakeTimeout the timeout for connecting, and again for the handshake
     * @param heartbeatInterval the interval at which an idle side sends heartbeats; a connection is
     *     closed after {@value Heartbeat#MAX_SILENT_INTERVALS} silent intervals
     * @param initialRetryDelay the longest wait before the first attempt to reconnect
     * @param maxRetryDelay the longest wait before any later attempt
     * @param responseTimeout the timeout for responding to a non-member, from its request until the
     *     response is written
     */
    public record Limits(
            int frameBytes,
            int backlogBytes,
            Duration handshakeTimeout,
            Duration heartbeatInterval,
            Duration initialRetryDelay,
            Duration maxRetryDelay,
            Duration responseTimeout) {

        /**
         * The space in a frame for everything except values: key, context, dots and content types.
         */
        static final int FRAME_MARGIN_BYTES = 1 << 20;

        /**
         * A record with all its siblings may reach this multiple of the maximum value size before
         * writes are rejected.
         */
        private static final int RECORD_SIZE_FACTOR = 10;

        /** Below this a burst of small messages would be dropped. */
        private static final int MIN_BACKLOG_BYTES = 32 << 20;

        public Limits {
            if (frameBytes < FrameReader.HANDSHAKE_LIMIT_BYTES
                    || backlogBytes < frameBytes + FrameReader.HEADER_BYTES) {
                throw new IllegalArgumentException(
                        "a frame limit of "
                                + frameBytes
                                + " bytes must fit a handshake, "
                                + "and a backlog of "
                                + backlogBytes
                                + " bytes must fit a frame");
            }
        }

        /**
         * Returns limits under which the largest record fits in a frame, and two such records fit
         * in the backlog.
         */
        public static Limits forMaxValueBytes(int valueBytes) {
            // Each side of a network partition can fill a map with request ids.
            int maxFrameBytes =
                    Math.addExact(
                            Math.multiplyExact(RECORD_SIZE_FACTOR, valueBytes),
                            FRAME_MARGIN_BYTES + 2 * MapUpdate.maxIdBytes(valueBytes));
            return new Limits(
                    maxFrameBytes,
                    Math.max(MIN_BACKLOG_BYTES, Math.addExact(maxFrameBytes, maxFrameBytes)),
                    Duration.ofSeconds(5),
                    Duration.ofSeconds(1),
                    Duration.ofMillis(50),
                    Duration.ofSeconds(5),
                    Duration.ofSeconds(30));
        }
    }
}
