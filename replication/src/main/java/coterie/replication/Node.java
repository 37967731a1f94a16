package coterie.replication;

import coterie.replication.api.ChangeFeeds;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.ReportService;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.membership.ClockStatus;
import coterie.replication.membership.ClusterChanges;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.DiskRegistry;
import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.MetadataLogView;
import coterie.replication.membership.ProposalResult;
import coterie.replication.membership.RingController;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.ClusterClock;
import coterie.replication.shard.Environment;
import coterie.replication.shard.NodePort;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.PeerListener;
import coterie.replication.shard.RecordMemoryUsage;
import coterie.replication.shard.Rings;
import coterie.replication.shard.ShardContext;
import coterie.replication.shard.ShardParts;
import coterie.replication.shard.Witnesses;
import coterie.replication.strong.rollback.RollbackGuard;
import coterie.replication.strong.rollback.RollbackInputs;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.Topology;
import coterie.storage.ShardMap;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A complete database node, without its sockets, files and threads.
 *
 * <p>It assembles the shards, and the routers that pass each request and message to the shard that
 * owns the key. The roles that exist once per node (failure detection, the metadata log, ring
 * changes and rollback detection) run on the first shard. Methods may be called from any thread,
 * unless they say otherwise.
 *
 * <p>A node needs no clean-up after its process dies, so it has no stop method. To stop it, discard
 * it together with its environments.
 */
public final class Node implements NodePort, ClusterView, ClusterChanges {

    private final NodeId self;
    private final Partitioner partitioner;
    private final NodeSettings settings;
    private final List<RecordMemoryUsage> heldRecords;
    private final ShardMap shardMap;
    private final Shards shards;
    private final Shard first;
    private final NodeRepair repair;
    private final ClusterClock clock;
    private final LocalDiskId disk;
    private final Reachability reachability;
    private final @Nullable MetadataLog metadataLog;
    private final @Nullable RingController duties;
    private final @Nullable RollbackGuard guard;
    private final KeyValueStore ordinaryKeys;
    private final StrongKeyRouter strongKeys;
    private final ChangeFeeds feeds;
    private final PeerListener peerListener;
    private volatile View view;
    private volatile Epoch adopted;

    /** The cluster metadata, and the topology that requests derive from it. */
    private record View(ClusterMetadata agreed, Topology topology) {
        static View of(ClusterMetadata agreed) {
            return new View(agreed, agreed.membership().topology());
        }
    }

    /**
     * A node of a cluster that never changes.
     *
     * @param self this node, a member
     * @param agreed what the cluster has agreed on
     * @param parts one for each storage shard, in the shards' order
     */
    public Node(
            NodeId self, ClusterMetadata agreed, NodeSettings settings, List<ShardParts> parts) {
        this(self, agreed, settings, parts, null, null);
    }

    /**
     * @param self this node, a member
     * @param agreed what the cluster has agreed on, as far as this node knows
     * @param parts one for each storage shard, in the shards' order
     * @param metadataLog by which it learns and changes that, in the first shard's environment, or
     *     null where nothing ever changes
     * @param memory what the directory says of this node's lives, or null where it is never put
     *     back
     */
    public Node(
            NodeId self,
            ClusterMetadata agreed,
            NodeSettings settings,
            List<ShardParts> parts,
            @Nullable MetadataLog metadataLog,
            @Nullable RollbackInputs memory) {
        this.self = self;
        this.view = View.of(agreed);
        this.adopted = agreed.membership().epoch();
        this.partitioner = agreed.membership().ring().partitioner();
        this.settings = settings;
        this.heldRecords = RecordMemoryUsage.ofShards(parts.size(), settings.heldBytes());
        this.shardMap = new ShardMap(parts.size());
        this.clock = new ClusterClock(parts.getFirst().environment());
        List<Shard> shardList = new ArrayList<>(parts.size());
        for (ShardParts part : parts) {
            shardList.add(shard(part, agreed, shardList.size()));
        }
        this.shards = new Shards(shardList, partitioner);
        this.first = shards.first();
        this.repair = new NodeRepair(shards);
        this.metadataLog = metadataLog;
        this.disk = new LocalDiskId(shardList);
        this.reachability = new Reachability(this, first);
        Environment environment = first.context().environment();
        ShardGroup own = new ShardGroup(this, shardList, disk, metadataLog);
        this.duties =
                metadataLog == null
                        ? null
                        : new RingController(self, metadataLog, own, environment, settings.ring());
        this.guard =
                memory == null
                        ? null
                        : new RollbackGuard(memory, environment, own, () -> topology().epoch());
        CollectionGate gate = new CollectionGate(this, shards);
        this.ordinaryKeys = new OrdinaryKeyRouter(this, shards, gate);
        this.strongKeys = new StrongKeyRouter(this, shards, gate, disk);
        this.feeds = new FeedRouter(shards, ordinaryKeys, strongKeys);
        this.peerListener = new PeerMessageRouter(shards, reachability, metadataLog, duties, guard);
    }

    public KeyValueStore ordinaryKeys() {
        return ordinaryKeys;
    }

    public StrongKeys strongKeys() {
        return strongKeys;
    }

    public ChangeFeeds feeds() {
        return feeds;
    }

    public PeerListener peerListener() {
        return peerListener;
    }

    public NodeRepair repair() {
        return repair;
    }

    private Shard shard(ShardParts part, ClusterMetadata agreed, int number) {
        BackgroundBudget budget =
                new BackgroundBudget(
                        part.environment(), settings.backgroundBytesPerSecond(), shardMap.shards());
        ShardContext context =
                new ShardContext(this, settings, part, new Rings(agreed), budget, number);
        return new Shard(part, context, partitionsOf(number), shardMap.shards());
    }

    private List<PartitionId> partitionsOf(int shard) {
        return partitioner.all().stream()
                .filter(partition -> shardMap.shardOf(partition) == shard)
                .toList();
    }

    /** Begins to watch the other members, and to repair. */
    public void start() {
        shards.postToAll(Shard::start);
        repair.start();
        first.post(reachability::start);
        if (metadataLog != null) {
            metadataLog.follow(this::adopt);
        }
        shards.postTo(metadataLog, MetadataLog::start);
        shards.postTo(duties, RingController::start);
        shards.postTo(guard, RollbackGuard::start);
    }

    @Override
    public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        if (metadataLog == null) {
            first.post(() -> listener.accept(new ProposalResult.NotAgreed("nothing changes here")));
        } else {
            shards.postTo(metadataLog, role -> role.propose(command, timeoutNanos, listener));
        }
    }

    @Override
    public boolean allSupport(ClusterVersion version, List<NodeId> dead) {
        return metadataLog == null || metadataLog.allSupport(version, dead);
    }

    @Override
    public MetadataLogView metadataLog() {
        return metadataLog == null ? MetadataLogView.NOBODY : metadataLog.view();
    }

    /**
     * Finds out on which disk this node keeps its part of the strong keys. It takes part once the
     * cluster has agreed on that. To be called before the start.
     *
     * @param registry hears of the disk's id once it is durable, and again whenever the node has
     *     found out that it forgot something
     */
    public void findDisk(DiskRegistry registry) {
        first.post(() -> disk.find(registry));
    }

    @Override
    public void findDiskAgain() {
        first.post(disk::findAgain);
    }

    @Override
    public void step(StrongRequest request, Consumer<StrongOutcome> listener) {
        Shard shard = shards.of(request.key());
        shard.post(() -> shard.strong().step(request, listener));
    }

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public ClusterMetadata agreed() {
        return view.agreed();
    }

    @Override
    public Topology topology() {
        return view.topology();
    }

    /**
     * From now on requests go by this.
     *
     * @param agreed no older than what they went by
     */
    public void adopt(ClusterMetadata agreed) {
        view = View.of(agreed);
        shards.postTo(guard, RollbackGuard::metadataChanged);
        adopt(agreed, 0);
    }

    /** One shard after the other, so that all hear of all states in their order. */
    private void adopt(ClusterMetadata agreed, int shard) {
        Shard next = shards.get(shard);
        next.post(() -> {
            next.adopt(agreed);
            if (shard == 0) {
                reachability.ringChanged();
            }
            if (shard + 1 < shards.size()) {
                adopt(agreed, shard + 1);
            } else {
                adopted = agreed.membership().epoch();
            }
        });
    }

    /** The epoch by which all shards go, each request that is in progress among them. */
    public Epoch adopted() {
        return adopted;
    }

    /**
     * Whether this node may answer strict requests by the ring that it knows.
     *
     * @param nowNanos by the first shard's clock
     */
    @Override
    public boolean mayServeStrict(long nowNanos) {
        return duties == null || duties.mayServeStrict(nowNanos);
    }

    /**
     * Whether this node has a lease on the ring, or is none that needs one.
     *
     * @param nowNanos by the first shard's clock
     */
    public boolean hasLease(long nowNanos) {
        return duties == null || duties.hasLease(nowNanos);
    }

    @Override
    public @Nullable TransferStatus progress() {
        return duties == null ? null : duties.progress();
    }

    @Override
    public long silentNanos(NodeId member) {
        return duties == null || reachability.isReachable(member) ? 0 : duties.silentNanos(member);
    }

    /** How far the shards are with what they fetch and hand over. */
    public List<TransferStatus> transfers() {
        return shards.stream().map(shard -> shard.progress()).toList();
    }

    /** All have come to the epoch: what this node is to hold can be fetched now. */
    public void mayFetch(Epoch begun) {
        shards.postToAll(shard -> shard.transfers().mayFetch(begun));
    }

    @Override
    public void fetchRing(NodeId from) {
        shards.postTo(metadataLog, role -> role.catchUp(from));
    }

    @Override
    public ClusterClock clock() {
        return clock;
    }

    @Override
    public long clusterMillis() {
        return clock.writeMillis();
    }

    @Override
    public ClockStatus clockStatus() {
        return ClockStatus.of(clock, agreed());
    }

    /** How long the oldest expired value has been due to be freed, or 0. */
    public long overdueExpiryMillis() {
        return shards.stream().mapToLong(Shard::overdueExpiryMillis).max().orElse(0);
    }

    @Override
    public RecordMemoryUsage heldRecords(int shard) {
        return heldRecords.get(shard);
    }

    @Override
    public boolean isReachable(NodeId member) {
        return reachability.isReachable(member);
    }

    @Override
    public Epoch highestEpochHeard() {
        return reachability.highestEpoch();
    }

    /** A member has become unreachable, or is back and can be given its hints at once. */
    void reachChanged(NodeId member, boolean isBack) {
        shards.postTo(duties, RingController::reachChanged);
        if (isBack) {
            shards.postToAll(shard -> shard.back(member));
        }
    }

    /**
     * Whether this node knows all that it was ever told, as far as its peers can tell: they have
     * been asked, and nothing is owed from a start with an empty or an old directory any more.
     */
    public boolean isVerified() {
        return knowsItsAge() && shards.stream().allMatch(shard -> shard.antiEntropy().isProven());
    }

    @Override
    public boolean knowsItsAge() {
        return guard == null || guard.isSettled();
    }

    @Override
    public boolean isVouchedFor() {
        return guard == null || guard.isVouchedFor();
    }

    @Override
    public @Nullable Witnesses witnesses() {
        return guard;
    }

    @Override
    public List<NodeId> awaitedMembers() {
        return guard == null ? List.of() : guard.awaited();
    }

    @Override
    public void trustDirectory() {
        shards.postTo(guard, RollbackGuard::trust);
    }

    @Override
    public void tellOwnOldestHint() {
        first.post(() ->
                repair.heardOldestHint(
                        self, first.context().environment().nanos(), repair.oldestHintMillis()));
    }

    /** What the members say about themselves. */
    public ReportService reports() {
        return first.reporting();
    }

    /** What all shards together may spend now on work that nobody waits for. */
    public long backgroundBytesPerSecond() {
        return shards.stream().mapToLong(shard -> shard.context().budget().bytesPerSecond()).sum();
    }

    /** The budget for background work that runs on the first shard's mailbox. */
    public BackgroundBudget firstShardBudget() {
        return first.context().budget();
    }

    public NodeSettings settings() {
        return settings;
    }
}
