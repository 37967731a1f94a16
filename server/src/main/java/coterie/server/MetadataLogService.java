package coterie.server;

import coterie.cluster.membership.DiskRegistration;
import coterie.cluster.membership.DiskRegistry;
import coterie.cluster.membership.StartupProposals;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.MetadataLogListener;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.paxos.PaxosLog;
import coterie.cluster.transport.PeerSettings;
import coterie.cluster.transport.PeerTransport;
import coterie.cluster.transport.ShardLoop;
import coterie.cluster.transport.status.PeerStatus;
import coterie.cluster.transport.status.RejectionReason;
import coterie.config.FileProblem;
import coterie.config.NodeIdentity;
import coterie.consensus.Snapshot;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.server.directory.MetadataLogFile;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a node to the metadata log. It persists the log in the data directory, and updates the
 * transport when the metadata changes. It also ensures that the metadata contains this node's
 * addresses and a unique cluster id.
 */
final class MetadataLogService implements MetadataLogListener {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataLogService.class);

    /**
     * How long a member that has left may stay connected. Exceeds the time it needs to finish its
     * requests.
     */
    private static final Duration DEPARTURE_GRACE_PERIOD =
            HttpListener.RESPONSE_TIMEOUT.plusSeconds(5);

    private final NodeId self;
    private final MemberAddress ownAddress;
    private final PeerTransport transport;
    private final Map<Enum<?>, Counter> events = new HashMap<>();
    private final Counter unreadableEntries;
    private final MetadataLogFile file;
    private final ShardLoop loop;
    private final MetadataLog metadataLog;
    private final SortedMap<NodeId, HostPort> peerAddresses = new TreeMap<>();
    private final SortedMap<NodeId, HostPort> departedPeers = new TreeMap<>();
    private SortedMap<NodeId, MemberState> previousStates = Collections.emptySortedMap();
    private final Storage storage;
    private final PeerSettings peerSettings;
    private final String zone;

    MetadataLogService(
            NodeIdentity identity,
            MemberAddress ownAddress,
            Storage storage,
            MetadataLogFile.Content storedLog,
            PeerTransport transport,
            MeterRegistry registry,
            PeerSettings peerSettings) {
        this.storage = storage;
        this.peerSettings = peerSettings;
        this.self = identity.id();
        this.ownAddress = ownAddress;
        this.transport = transport;
        // Register all counters in advance, so that an alert detects the first increment.
        for (Enum<?> event : PaxosLog.EVENTS) {
            events.put(
                    event,
                    Counter.builder("coterie.consensus.events")
                            .description("Events of the metadata log, by kind")
                            .tag("event", event.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                            .register(registry));
        }
        this.unreadableEntries =
                Counter.builder("coterie.consensus.not.understood")
                        .description("Commands and snapshots that this version cannot read")
                        .register(registry);
        this.loop = transport.shards().getFirst();
        this.file = new MetadataLogFile(storage.metadataLogFile(), storedLog, loop.mailbox());
        this.metadataLog =
                new MetadataLog(self, storedLog.state(), this::save, loop.environment(), this);
        this.zone =
                storedLog.initialMembers().containsKey(self)
                        ? identity.zone()
                        : Member.DEFAULT_ZONE;
        try {
            updateDirectoryFormat(currentMetadata());
        } catch (IOException e) {
            // Not fatal: peers reject an older version anyway, and each save retries the update.
            LOG.warn("the data directory's label cannot be updated yet: {}", FileProblem.reason(e));
        }
        onMetadataChanged(currentMetadata());
    }

    /**
     * Raises the data directory's format before saving the log. The node acts on new metadata only
     * after the save, so older versions reject the directory before it contains any data that they
     * would discard.
     */
    private void save(byte[] log, Runnable onDurable) {
        ClusterMetadata metadata = metadataLog.learnedState();
        file.saveAfter(() -> updateDirectoryFormat(metadata), log, onDurable);
    }

    /**
     * Raises the data directory's format, so that versions that cannot read this metadata reject
     * the directory. May block on a disk sync.
     */
    private void updateDirectoryFormat(ClusterMetadata metadata) throws IOException {
        storage.raiseFormat(metadata.version().directoryFormat());
    }

    /** Passes a snapshot of the metadata log to the listener, on the first event loop. */
    void readSnapshot(Consumer<Snapshot> listener) {
        loop.mailbox().post(() -> listener.accept(metadataLog.snapshot()));
    }

    MetadataLog metadataLog() {
        return metadataLog;
    }

    /**
     * Creates the registry that records this node's disk and the replica count of strong keys in
     * the metadata log. Must be called before the node starts.
     */
    DiskRegistry diskRegistry(int replicaCount) {
        return new DiskRegistration(self, metadataLog, loop.environment(), replicaCount);
    }

    /** Returns the latest cluster metadata known to this node. */
    ClusterMetadata currentMetadata() {
        ClusterMetadata metadata = metadataLog.state();
        if (metadata == null) {
            throw new IllegalStateException("the metadata log has no initial cluster metadata");
        }
        return metadata;
    }

    /**
     * Starts proposing this node's addresses, a cluster id and, for an initial member, its zone.
     */
    void start() {
        StartupProposals proposals = new StartupProposals(self, metadataLog, loop.environment());
        ClusterId id = new ClusterId(HexFormat.of().toHexDigits(new SecureRandom().nextLong()));
        loop.mailbox()
                .post(() -> {
                    proposals.proposeAddress(ownAddress);
                    proposals.proposeClusterId(id);
                    proposals.proposeZone(zone);
                });
    }

    void abandon() {
        file.abandon();
    }

    @Override
    public void onMetadataChanged(ClusterMetadata metadata) {
        transport.requireVersion(metadata.version());
        transport.setDirectories(storage.directoryId(), metadata.directories());
        updateTransportMembers(metadata);
    }

    /**
     * A member that left gracefully stays connected for a while, to learn that it may stop and to
     * finish its requests. A standby leaves in a single step, which looks the same as a removal, so
     * any connected standby gets this grace period.
     */
    private void updateTransportMembers(ClusterMetadata metadata) {
        Set<NodeId> formerMembers = new TreeSet<>(metadata.membership().formerMembers());
        peerAddresses.forEach((id, peer) -> {
            if (formerMembers.contains(id) && hasGracePeriod(id)) {
                departedPeers.put(id, peer);
                loop.environment()
                        .schedule(DEPARTURE_GRACE_PERIOD.toNanos(), () -> stopAccepting(id));
            }
        });
        peerAddresses.clear();
        metadata.addresses().forEach((id, address) -> peerAddresses.put(id, address.peer()));
        previousStates = metadata.membership().states();
        Map<NodeId, HostPort> members = new TreeMap<>(peerAddresses);
        members.putAll(departedPeers);
        formerMembers.removeAll(departedPeers.keySet());
        transport.setMembers(members, formerMembers);
        transport.setClusterId(metadata.id());
    }

    private boolean hasGracePeriod(NodeId id) {
        MemberState previousState = previousStates.get(id);
        return previousState == MemberState.LEAVING
                || (previousState == MemberState.STANDBY
                        && transport.peers().stream()
                                .anyMatch(peer -> peer.id().equals(id) && peer.connected()));
    }

    private void stopAccepting(NodeId departedPeer) {
        departedPeers.remove(departedPeer);
        updateTransportMembers(currentMetadata());
    }

    @Override
    public boolean mayUpgrade() {
        List<PeerStatus> peers = transport.peers();
        return peers.stream().allMatch(PeerStatus::runsLatestVersion) && !isHeld(peers);
    }

    /**
     * A migration excludes the old release for ever, so it waits while a member still runs that
     * one. A new cluster waits for all its initial members, so that it begins with this release's
     * defaults.
     */
    @Override
    public boolean mayMigrate() {
        List<PeerStatus> peers = transport.peers();
        boolean mayRunOldRelease =
                peers.stream()
                        .anyMatch(peer ->
                                !peer.connectionAttempted()
                                        || peer.rejection()
                                                == RejectionReason.INCOMPATIBLE_VERSION);
        boolean awaitsInitialMembers =
                isNew()
                        && peers.stream().allMatch(peer -> peer.isNew() || !peer.connected())
                        && !isNewCluster(peers);
        return !mayRunOldRelease && !awaitsInitialMembers && !isHeld(peers);
    }

    /** A new cluster has nothing to roll back to. */
    private boolean isHeld(List<PeerStatus> peers) {
        return (peerSettings.holdsUpgrade() || peers.stream().anyMatch(PeerStatus::holdsUpgrade))
                && !isNewCluster(peers);
    }

    private boolean isNew() {
        return peerSettings.isNew() && StoredMetadata.mayBeForming(currentMetadata());
    }

    /** All initial members must be new, because a single one may only have lost its disk. */
    private boolean isNewCluster(List<PeerStatus> peers) {
        long newMembers = 1 + peers.stream().filter(PeerStatus::isNew).count();
        return isNew()
                && (newMembers > peers.size()
                        || newMembers == peerSettings.initialMembers().size());
    }

    /** A disconnected member may have been rolled back since its last handshake. */
    @Override
    public boolean runsLatestVersion(NodeId member) {
        return member.equals(self)
                || transport.peers().stream()
                        .filter(peer -> peer.id().equals(member) && peer.connected())
                        .anyMatch(PeerStatus::runsLatestVersion);
    }

    @Override
    public void recordEvent(Enum<?> event) {
        Counter counter = events.get(event);
        if (counter != null) {
            counter.increment();
        }
    }

    @Override
    public void onUndecodable(String reason) {
        LOG.warn("skipped in the metadata log: {}", reason);
        unreadableEntries.increment();
    }
}
