package coterie.node;

import coterie.cluster.api.ChangeFeeds;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ReportService;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.ClusterClock;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.NodePort;
import coterie.cluster.environment.PauseDetector;
import coterie.cluster.environment.PeerListener;
import coterie.cluster.environment.RollbackWitnesses;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.membership.DiskRegistry;
import coterie.cluster.membership.RingController;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.MetadataLogView;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.shard.Rings;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Health;
import coterie.cluster.status.ReclaimKind;
import coterie.cluster.status.SlowRequest;
import coterie.replication.rollback.Refusal;
import coterie.replication.rollback.RollbackGuard;
import coterie.replication.rollback.RollbackInputs;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.Topology;
import coterie.storage.Mailbox;
import coterie.storage.ShardMap;
import coterie.storage.memory.NodeMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A complete database node, without its sockets, files and threads.
 *
 * <p>It assembles the shards, and the routers that pass each request and message to the shard that
 * owns the key. The components that exist once per node (failure detection, the metadata log, ring
 * changes and rollback detection) run on the first shard. Methods may be called from any thread,
 * unless they say otherwise.
 *
 * <p>A node needs no clean-up after its process dies, so {@link #beginStop} is only a courtesy to
 * its peers. To stop it, discard it together with its environments.
 */
public final class Node implements NodePort, ClusterView, ClusterChanges {

    private final NodeId self;
    private final Partitioner partitioner;
    private final NodeSettings settings;
    private final NodeMemory memory;
    private final ShardMap shardMap;
    private final Shards shards;
    private volatile List<PauseDetector> clientLoopPauses = List.of();
    private final Shard firstShard;
    private final NodeRepair repair;
    private final ClusterClock clock;
    private final LocalDiskId diskId;
    private final Reachability reachability;
    private final HealthMonitor healthMonitor;
    private final MetadataLog log;
    private final RingController ring;
    private final RollbackGuard rollbackGuard;
    private final KeyValueStore ordinaryKeys;
    private final StrongKeyRouter strongKeys;
    private final ChangeFeeds feeds;
    private final PeerListener peerListener;
    private volatile View view;
    private volatile ClusterMetadata adopted;
    private volatile Consumer<NodeId> memberListener = _ -> {};
    private volatile Consumer<Refusal> refusalListener = _ -> {};

    /** The cluster metadata, and the topology that requests derive from it. */
    private record View(ClusterMetadata metadata, Topology topology) {
        static View of(ClusterMetadata metadata) {
            return new View(metadata, metadata.membership().topology());
        }
    }

    /**
     * @param self this node, which must be a member
     * @param metadata the latest cluster metadata that this node knows
     * @param shardDependencies the dependencies of each shard, in shard order
     * @param metadataLog the log that changes the metadata, which runs in the first shard's
     *     environment
     * @param rollbackInputs the data directory's record of this node's earlier runs
     */
    public Node(
            NodeId self,
            ClusterMetadata metadata,
            NodeSettings settings,
            List<ShardDependencies> shardDependencies,
            MetadataLog metadataLog,
            RollbackInputs rollbackInputs) {
        this.self = self;
        this.view = View.of(metadata);
        this.adopted = metadata;
        this.partitioner = metadata.membership().ring().partitioner();
        this.settings = settings;
        this.memory = new NodeMemory(settings.maxRecordMemoryBytes());
        this.shardMap = new ShardMap(shardDependencies.size());
        this.clock = new ClusterClock(shardDependencies.getFirst().environment());
        List<Shard> shardList = new ArrayList<>(shardDependencies.size());
        for (ShardDependencies dependencies : shardDependencies) {
            shardList.add(createShard(dependencies, metadata, shardList.size()));
        }
        this.shards = new Shards(shardList, partitioner);
        this.firstShard = shards.first();
        this.repair = new NodeRepair(shards, metadataLog);
        this.diskId = new LocalDiskId(shardList);
        this.reachability = new Reachability(this, firstShard);
        this.healthMonitor = new HealthMonitor(this, shards);
        Environment environment = firstShard.context().environment();
        ShardGroup shardGroup = new ShardGroup(this, shardList, diskId, metadataLog);
        this.log = metadataLog;
        this.ring = new RingController(self, log, shardGroup, environment, settings.ring());
        firstShard.reporting().setCheckHandler(new MemberChecks(shards, log));
        this.rollbackGuard =
                new RollbackGuard(
                        rollbackInputs, environment, shardGroup, () -> topology().epoch());

        this.ordinaryKeys = new OrdinaryKeyRouter(this, shards);
        this.strongKeys = new StrongKeyRouter(this, shards, diskId);
        this.feeds = new FeedRouter(shards, ordinaryKeys, strongKeys);
        this.peerListener =
                new PeerMessageRouter(
                        shards, reachability, healthMonitor, log, ring, rollbackGuard);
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

    /**
     * The listener receives each member whose reachability or health changed, on the first shard.
     */
    public void setMemberListener(Consumer<NodeId> listener) {
        memberListener = listener;
    }

    /** Returns a new check, which the caller starts. */
    public StartupReads newStartupReads() {
        return new StartupReads(firstShard, ordinaryKeys);
    }

    public NodeRepair repair() {
        return repair;
    }

    private Shard createShard(
            ShardDependencies dependencies, ClusterMetadata metadata, int shardIndex) {
        BackgroundBudget budget =
                new BackgroundBudget(
                        dependencies.environment(),
                        settings.backgroundBytesPerSecond(),
                        shardMap.shards());
        ShardContext context =
                new ShardContext(
                        this,
                        settings,
                        dependencies,
                        new Rings(metadata),
                        budget,
                        partitionsOf(shardIndex),
                        shardIndex);
        dependencies.engine().setMapCacheQuota(memory.decodedMaps().newPart(shardMap.shards()));
        return new Shard(dependencies, context, partitionsOf(shardIndex), shardMap.shards());
    }

    private List<PartitionId> partitionsOf(int shard) {
        return partitioner.all().stream()
                .filter(partition -> shardMap.shardOf(partition) == shard)
                .toList();
    }

    /** Starts the shards, repair, failure detection and the other node-wide components. */
    public void start() {
        shards.postToAll(Shard::start);
        repair.start();
        firstShard.post(reachability::start);
        log.addMetadataListener(this::adopt);
        firstShard.post(log::start);
        firstShard.post(ring::start);
        firstShard.post(rollbackGuard::start);
        firstShard.post(healthMonitor::start);
    }

    /**
     * Tells the other members that this node is about to stop.
     *
     * @param onDrained runs once no request relies on this node any longer
     */
    public void beginStop(Runnable onDrained) {
        firstShard.post(() -> healthMonitor.beginStop(onDrained));
    }

    @Override
    public void preview(Command command, Consumer<Command> listener) {
        firstShard.post(() -> listener.accept(ring.preview(command)));
    }

    @Override
    public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        firstShard.post(() -> ring.submit(command, timeoutNanos, listener));
    }

    @Override
    public void commit(
            Command command, long timeoutNanos, Consumer<@Nullable ClusterMetadata> listener) {
        propose(
                command,
                timeoutNanos,
                result ->
                        listener.accept(
                                result instanceof ProposalResult.Committed done
                                        ? done.state()
                                        : null));
    }

    @Override
    public void changeBucket(
            Command.OnBucket command,
            long timeoutNanos,
            BiConsumer<ProposalResult, Boolean> listener) {
        firstShard.post(() ->
                new BucketChange(firstShard.context(), log, command, timeoutNanos).start(listener));
    }

    @Override
    public boolean mayUpgrade() {
        return log.mayUpgrade();
    }

    @Override
    public boolean runsLatestVersion(NodeId member) {
        return log.runsLatestVersion(member);
    }

    @Override
    public List<NodeId> voters() {
        return metadataLog().voters();
    }

    @Override
    public MetadataLogView metadataLog() {
        return log.view();
    }

    /**
     * Reads or assigns the id of the disk that stores this node's strong keys. The node takes part
     * in strong-key quorums once that id is in the cluster metadata. Call this before {@link
     * #start}.
     *
     * @param registry is notified of the id once it is durable, and again whenever the node detects
     *     that it has lost data
     */
    public void loadDiskId(DiskRegistry registry) {
        firstShard.post(() -> diskId.load(registry));
    }

    @Override
    public void reloadDiskId() {
        firstShard.post(diskId::reload);
    }

    @Override
    public void executeTransactionStep(StrongRequest request, Consumer<StrongOutcome> listener) {
        Shard shard = shards.of(request.key());
        shard.post(() -> shard.strongShard().executeOnRegister(request, listener));
    }

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public ClusterMetadata metadata() {
        return view.metadata();
    }

    @Override
    public Map<String, Credential> credentials() {
        ClusterMetadata newer = log.unstorableMetadata();
        return (newer == null ? metadata() : newer).credentials();
    }

    @Override
    public Topology topology() {
        return view.topology();
    }

    /** Makes requests use this metadata from now on. */
    private void adopt(ClusterMetadata metadata) {
        view = View.of(metadata);
        firstShard.post(rollbackGuard::onMetadataChanged);
        adopt(metadata, 0);
    }

    /**
     * Updates the shards one after another, so that each shard sees all metadata versions in order.
     */
    private void adopt(ClusterMetadata metadata, int shardIndex) {
        Shard currentShard = shards.get(shardIndex);
        currentShard.post(() -> {
            currentShard.adopt(metadata);
            if (shardIndex == 0) {
                reachability.onRingChanged();
                repair.onMetadataChanged();
            }
            if (shardIndex + 1 < shards.size()) {
                adopt(metadata, shardIndex + 1);
            } else {
                adopted = metadata;
            }
        });
    }

    /** The epoch that all shards have adopted, including their in-flight requests. */
    public Epoch adoptedEpoch() {
        return adopted.membership().epoch();
    }

    /**
     * Whether the node waits for its cluster to leave a version at which it does not serve.
     * Meanwhile it runs only the metadata log, failure detection and the rollback check. Its shards
     * refuse requests, and store nothing that the old release could not read.
     */
    public boolean awaitsMigration() {
        return adopted.needsMigration();
    }

    /**
     * Whether this node may serve strict requests with its current ring.
     *
     * @param nowNanos the time on the first shard's clock
     */
    @Override
    public boolean mayServeStrict(long nowNanos) {
        return ring.mayServeStrict(nowNanos);
    }

    /**
     * Whether this node holds a ring lease.
     *
     * @param nowNanos the time on the first shard's clock
     */
    public boolean hasLease(long nowNanos) {
        return ring.hasLease(nowNanos);
    }

    @Override
    public @Nullable TransferStatus ringChangeProgress() {
        return ring.ringChangeProgress();
    }

    @Override
    public long unreachableNanos(NodeId member) {
        return reachability.isReachable(member) ? 0 : ring.unreachableNanos(member);
    }

    /** Each shard's progress in fetching and handing over partitions. */
    public List<TransferStatus> transfers() {
        return shards.stream().map(shard -> shard.transferStatus()).toList();
    }

    /** Lets the shards fetch their new partitions, once all members have reached the epoch. */
    public void allowFetching(Epoch epoch) {
        shards.postToAll(shard -> shard.ordinaryShard().transfers().allowFetching(epoch));
    }

    @Override
    public void fetchRing(NodeId from) {
        firstShard.post(() -> log.catchUp(from));
    }

    @Override
    public ClusterClock clock() {
        return clock;
    }

    @Override
    public long clusterMillis() {
        return clock.ttlStartMillis();
    }

    @Override
    public ClockStatus clockStatus() {
        return ClockStatus.of(clock, metadata());
    }

    /** How long the oldest expired value has been waiting to be freed, or 0. */
    public long overdueExpiryMillis() {
        return Math.max(
                overdueMillis(ReclaimKind.EXPIRY), overdueMillis(ReclaimKind.STRONG_EXPIRY));
    }

    /** How long the oldest work of this kind has been overdue, or 0. Thread-safe. */
    public long overdueMillis(ReclaimKind kind) {
        return shards.stream().mapToLong(shard -> shard.overdueMillis(kind)).max().orElse(0);
    }

    /** About how many tombstones of strong keys await a sweep. Thread-safe. */
    public long waitingStrongTombstones() {
        return shards.stream().mapToLong(Shard::waitingStrongTombstones).sum();
    }

    @Override
    public NodeMemory memory() {
        return memory;
    }

    @Override
    public int shardCount() {
        return shardMap.shards();
    }

    @Override
    public boolean isReachable(NodeId member) {
        return reachability.isReachable(member);
    }

    @Override
    public Health healthOf(NodeId member) {
        return healthMonitor.healthOf(member);
    }

    /**
     * Whether a disk fault keeps this node on an old ring, or old bucket properties or tokens. Its
     * clients should use another node.
     */
    public boolean isStuckOnOldMetadata() {
        boolean mayMissRevocations = log.hasStoppedLearning() && !credentials().isEmpty();
        return mayMissRevocations
                || (log.unstorableMetadata() != null && routingHealthOf(self).isDiskUnusable());
    }

    @Override
    public boolean mayHaveBacklog() {
        long now = firstShard.context().environment().nanos();
        for (int i = 0; i < shards.size(); i++) {
            if (shards.get(i).context().pauses().mayHaveBacklog(now)) {
                return true;
            }
        }
        for (int i = 0; i < clientLoopPauses.size(); i++) {
            if (clientLoopPauses.get(i).mayHaveBacklog(now)) {
                return true;
            }
        }
        return false;
    }

    /** Makes {@link #mayHaveBacklog} cover an event loop that has clients but no shard. */
    public void detectPausesOf(Environment environment, Mailbox mailbox) {
        PauseDetector pauses = new PauseDetector(environment, _ -> {});
        clientLoopPauses = Stream.concat(clientLoopPauses.stream(), Stream.of(pauses)).toList();
        mailbox.post(pauses::start);
    }

    @Override
    public long readLatencyNanos(NodeId peer) {
        return healthMonitor.readLatencyNanos(peer);
    }

    @Override
    public Health routingHealthOf(NodeId member) {
        return healthMonitor.routingHealthOf(member);
    }

    /** Called on the first shard. A member that disconnects counts as healthy again. */
    void onHealthChanged(NodeId member, Health health) {
        memberListener.accept(member);
        firstShard.post(ring::onHealthChanged);
        if (health == Health.HEALTHY && !member.equals(self) && isReachable(member)) {
            shards.postToAll(shard -> shard.onMemberReachable(member));
        }
    }

    /** A member that becomes reachable again is sent its hints immediately. */
    void onReachabilityChanged(NodeId member, boolean isReachable) {
        memberListener.accept(member);
        firstShard.post(healthMonitor::onReachabilityChanged);
        firstShard.post(ring::onReachabilityChanged);
        if (isReachable) {
            shards.postToAll(shard -> shard.onMemberReachable(member));
        }
    }

    /**
     * Whether this node has all writes that it ever received, as far as its peers can tell: the
     * rollback check is complete, and no repair is pending from a start with an empty or outdated
     * directory.
     */
    public boolean isVerified() {
        return isRollbackCheckDone()
                && shards.stream().allMatch(shard -> shard.context().trust().isVerified());
    }

    @Override
    public boolean isRollbackCheckDone() {
        return rollbackGuard.isCheckComplete();
    }

    @Override
    public boolean isRollbackCheckConfirmed() {
        return rollbackGuard.isVerifiedByPeer();
    }

    @Override
    public boolean mayShareRecordsWith(NodeId member) {
        return rollbackGuard.mayShareRecordsWith(member) || member.equals(self);
    }

    /** See {@link RollbackGuard#mayTakeOver}. Runs on the first shard's mailbox. */
    boolean mayTakeOver() {
        return rollbackGuard.mayTakeOver();
    }

    /** The wall time of this start, and below the order of every later run of this member. */
    long startedMillis() {
        long nowMillis = shards.first().context().environment().wallMillis();
        return Math.min(nowMillis, rollbackGuard.runOrder());
    }

    /** The listener learns, on the first shard, that the data directory must not serve. */
    public void setRefusalListener(Consumer<Refusal> listener) {
        refusalListener = listener;
    }

    void onRefused(Refusal refusal) {
        refusalListener.accept(refusal);
    }

    public RollbackGuard rollbackGuard() {
        return rollbackGuard;
    }

    @Override
    public long toPurgeTime(long wallMillis) {
        return rollbackGuard.watermark().toPurgeTime(wallMillis);
    }

    @Override
    public void recordPurge(long storedAtMillis) {
        firstShard.post(() -> rollbackGuard.onPurged(storedAtMillis));
    }

    @Override
    public RollbackWitnesses rollbackWitnesses() {
        return rollbackGuard;
    }

    @Override
    public List<NodeId> membersAwaitedForRollbackCheck() {
        return rollbackGuard.awaitedMembers();
    }

    @Override
    public void trustCopiedDirectory() {
        firstShard.post(rollbackGuard::trustCopiedDirectory);
    }

    @Override
    public void reportSlowRequest(SlowRequest request) {
        firstShard.post(() -> healthMonitor.report(request));
    }

    @Override
    public void setSlowRequestListener(Consumer<SlowRequest> listener) {
        healthMonitor.setSlowRequestListener(listener);
    }

    @Override
    public void publishOldestHintAge() {
        firstShard.post(() ->
                repair.onOldestHintReported(
                        self,
                        firstShard.context().environment().nanos(),
                        repair.oldestHintMillis()));
    }

    @Override
    public boolean areHintsEnabled() {
        return settings.hints().enabled();
    }

    /** The service that fetches the members' status reports. */
    public ReportService reports() {
        return firstShard.reporting();
    }

    /** The budget for background work that runs on the first shard's mailbox. */
    public BackgroundBudget firstShardBudget() {
        return firstShard.context().budget();
    }

    public NodeSettings settings() {
        return settings;
    }
}
