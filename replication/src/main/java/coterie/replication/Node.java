package coterie.replication;

import coterie.replication.agreed.ClusterMetadata;
import coterie.replication.agreed.ClusterVersion;
import coterie.replication.agreed.Command;
import coterie.replication.api.ChangeFeeds;
import coterie.replication.api.Failure;
import coterie.replication.api.FeedOutcome;
import coterie.replication.api.FeedRequest;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.RegisterOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.ReportService;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongStatus;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.cluster.ClockStatus;
import coterie.replication.cluster.ClusterChanges;
import coterie.replication.cluster.ClusterView;
import coterie.replication.cluster.DiskRegistry;
import coterie.replication.cluster.MetadataLog;
import coterie.replication.cluster.MetadataLogView;
import coterie.replication.cluster.ProposalResult;
import coterie.replication.cluster.RingController;
import coterie.replication.feed.FeedPoll;
import coterie.replication.feed.KeyWatch;
import coterie.replication.hint.HintAges;
import coterie.replication.message.ConsensusMessage;
import coterie.replication.message.Gossip;
import coterie.replication.message.LeaseGrant;
import coterie.replication.message.Message;
import coterie.replication.message.PeerReply;
import coterie.replication.message.PeerRequest;
import coterie.replication.message.PositionReport;
import coterie.replication.message.RingReport;
import coterie.replication.message.TransferStatus;
import coterie.replication.message.WitnessReply;
import coterie.replication.message.WitnessRequest;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.replication.rollback.RollbackGuard;
import coterie.replication.rollback.RollbackInputs;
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
import coterie.replication.strong.StrongShard;
import coterie.replication.transaction.Transactions;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.Topology;
import coterie.storage.ChangeFilter;
import coterie.storage.ChangeScan;
import coterie.storage.HintCount;
import coterie.storage.ShardMap;
import coterie.storage.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A complete database node, without its sockets, files and threads.
 *
 * <p>It routes each request and message to the shard that owns the key. The roles that exist once
 * per node (failure detection, the metadata log, ring changes and rollback detection) run on the
 * first shard. Methods may be called from any thread, unless they say otherwise.
 *
 * <p>A node needs no clean-up after its process dies, so it has no stop method. To stop it, discard
 * it together with its environments.
 */
public final class Node
        implements NodePort,
                KeyValueStore,
                StrongKeys,
                ChangeFeeds,
                ClusterView,
                ClusterChanges,
                PeerListener {

    private final NodeId self;
    private final Partitioner partitioner;
    private final NodeSettings settings;
    private final List<RecordMemoryUsage> heldRecords;
    private final ShardMap shardMap;
    private final List<Shard> shards;
    private final Shard first;
    private final AntiEntropyTimer rounds;
    private final ClusterClock clock;
    private final HintAges hintAges = new HintAges();
    private final LocalDiskId disk;
    private final Reachability reachability;
    private final @Nullable MetadataLog metadataLog;
    private final @Nullable RingController duties;
    private final @Nullable RollbackGuard guard;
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
        this.shards = new ArrayList<>(parts.size());
        for (ShardParts part : parts) {
            shards.add(shard(part, agreed, shards.size()));
        }
        this.first = shards.getFirst();
        this.rounds =
                new AntiEntropyTimer(
                        first.context(), round -> toAll(shard -> shard.startRound(round)));
        this.metadataLog = metadataLog;
        this.disk = new LocalDiskId(shards);
        this.reachability = new Reachability(this, first);
        Environment environment = first.context().environment();
        ShardGroup own = new ShardGroup(this, shards, disk, metadataLog);
        this.duties =
                metadataLog == null
                        ? null
                        : new RingController(self, metadataLog, own, environment, settings.ring());
        this.guard =
                memory == null
                        ? null
                        : new RollbackGuard(memory, environment, own, () -> topology().epoch());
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
        toAll(Shard::start);
        first.post(rounds::start);
        first.post(reachability::start);
        if (metadataLog != null) {
            metadataLog.follow(this::adopt);
        }
        tell(metadataLog, MetadataLog::start);
        tell(duties, RingController::start);
        tell(guard, RollbackGuard::start);
    }

    private void toAll(Consumer<Shard> task) {
        shards.forEach(shard -> shard.post(() -> task.accept(shard)));
    }

    private <R> void tell(@Nullable R role, Consumer<R> task) {
        if (role != null) {
            first.post(() -> task.accept(role));
        }
    }

    @Override
    public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        if (metadataLog == null) {
            first.post(() -> listener.accept(new ProposalResult.NotAgreed("nothing changes here")));
        } else {
            tell(metadataLog, role -> role.propose(command, timeoutNanos, listener));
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

    @Override
    public void get(GetRequest request, Consumer<ReadOutcome> listener) {
        Shard shard = shardOf(request.key());
        if (admits(request.key().bucket(), listener)) {
            shard.post(() -> shard.coordinator().get(request, listener));
        }
    }

    @Override
    public void put(PutRequest request, Consumer<WriteOutcome> listener) {
        Shard shard = shardOf(request.key());
        if (admits(request.key().bucket(), listener)) {
            shard.post(() -> shard.coordinator().put(request, listener));
        }
    }

    @Override
    public void held(Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
        Shard shard = shardOf(key);
        if (!topology().hasMember(member)) {
            shard.post(() -> listener.accept(new Failure.UnknownMember(member)));
        } else if (admits(key.bucket(), listener)) {
            shard.post(() -> shard.coordinator().held(key, member, timeoutNanos, listener));
        }
    }

    @Override
    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        Shard shard = shardOf(request);
        if (admits(request.bucket(), listener)) {
            shard.post(() -> shard.coordinator().list(request, listener));
        }
    }

    @Override
    public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        Shard shard = shardOf(request);
        if (admitsCollections(listener)) {
            shard.post(() -> shard.coordinator().range(request, listener));
        }
    }

    @Override
    public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
        if (admitsCollections(listener)) {
            toStrong(shardOf(request), keys -> keys.range(request, listener), listener);
        }
    }

    private boolean admits(String bucket, Consumer<? super Failure> rejected) {
        return !Key.hasCollections(bucket) || admitsCollections(rejected);
    }

    private boolean admitsCollections(Consumer<? super Failure> rejected) {
        boolean isSupported = agreed().supports(ClusterVersion.V0_3);
        if (!isSupported) {
            first.post(() -> rejected.accept(Failure.NotReady.NO_COLLECTIONS));
        }
        return isSupported;
    }

    private Shard shardOf(RangeRequest request) {
        Objects.checkIndex(request.partition().value(), partitioner.partitions());
        return shardOf(request.partition());
    }

    private Shard shardOf(ListRequest request) {
        return shards.get(Math.floorMod(request.bucket().hashCode(), shards.size()));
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
    public void strong(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (admits(request.key().bucket(), listener)) {
            toStrong(shardOf(request.key()), keys -> keys.request(request, listener), listener);
        }
    }

    @Override
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        if (request.parts().stream().allMatch(part -> admits(part.key().bucket(), listener))) {
            toStrong(
                    shardOf(Transactions.recordOf(request.id())),
                    keys -> keys.transact(request, listener),
                    listener);
        }
    }

    @Override
    public void snapshot(List<Key> named, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        if (named.stream().allMatch(key -> admits(key.bucket(), listener))) {
            toStrong(
                    shardOf(named.getFirst()),
                    keys -> keys.snapshot(named, timeoutNanos, listener),
                    listener);
        }
    }

    @Override
    public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
        if (admits(request.bucket(), listener)) {
            toStrong(shardOf(request), keys -> keys.list(request, listener), listener);
        }
    }

    @Override
    public Runnable changes(FeedRequest request, Consumer<FeedOutcome> listener) {
        ChangeFilter filter = request.filter();
        // The parts of a feed go to different shards.
        int part = filter.firstPartition() / (filter.endPartition() - filter.firstPartition());
        Shard shard = shards.get(Math.floorMod(filter.bucket().hashCode() + part, shards.size()));
        FeedPoll poll =
                new FeedPoll(
                        shard.context(),
                        request,
                        (row, nanos, onEvent, onFailure) ->
                                readEvent(
                                        row,
                                        filter.ofCells(),
                                        nanos,
                                        event -> shard.post(() -> onEvent.accept(event)),
                                        failure -> shard.post(() -> onFailure.accept(failure))),
                        listener);
        if (filter.ofCells()) {
            toStrong(shard, _ -> poll.start(), listener);
        } else {
            shard.post(poll::start);
        }
        return () -> shard.post(poll::cancel);
    }

    private void readEvent(
            ChangeScan.Entry row,
            boolean isStrong,
            long timeoutNanos,
            Consumer<FeedOutcome.Event> onEvent,
            Consumer<Failure> onFailure) {
        Key key = row.key();
        Consumer<Object> listener =
                outcome -> {
                    switch (outcome) {
                        case Failure failure -> onFailure.accept(failure);
                        case ReadOutcome.Read read ->
                                onEvent.accept(new FeedOutcome.Event(key, read, null));
                        case StrongOutcome.Found found ->
                                onEvent.accept(new FeedOutcome.Event(key, null, found));
                        case StrongOutcome.Absent _ ->
                                onEvent.accept(new FeedOutcome.Event(key, null, null));
                        default -> throw new IllegalStateException("a read ended with " + outcome);
                    }
                };
        if (isStrong) {
            toStrong(
                    shardOf(key),
                    keys -> keys.readSettled(key, row.stamp(), timeoutNanos, listener::accept),
                    listener);
        } else {
            get(
                    new GetRequest(
                            key,
                            row.context(),
                            null,
                            ReplicaCount.Word.QUORUM,
                            Quorum.Kind.SESSION,
                            timeoutNanos),
                    listener::accept);
        }
    }

    @Override
    public Runnable watch(
            Key key, boolean isStrong, @Nullable Stamp known, long waitNanos, Runnable signal) {
        Shard shard = shardOf(key);
        KeyWatch watch = new KeyWatch(shard.context(), key, isStrong, known, waitNanos, signal);
        shard.post(watch::start);
        return () -> shard.post(watch::cancel);
    }

    /** A cluster's first request has the disks registered, and tries again meanwhile. */
    private void toStrong(
            Shard shard, Consumer<StrongShard> request, Consumer<? super Failure> rejected) {
        Runnable task = () -> request.accept(shard.strong());
        if (agreed().strong().areInUse()) {
            shard.post(task);
            return;
        }
        first.post(() -> {
            if (disk.wantStrongKeys()) {
                shard.post(task);
            } else {
                rejected.accept(
                        new Failure.NotReady(
                                "strong keys are available once every member runs a version that supports them"));
            }
        });
    }

    @Override
    public StrongStatus strongStatus() {
        return shards.stream()
                .map(shard -> shard.strong().status())
                .reduce(StrongStatus.NONE, StrongStatus::plus);
    }

    @Override
    public void step(StrongRequest request, Consumer<RegisterOutcome> listener) {
        Shard shard = shardOf(request.key());
        shard.post(() -> shard.strong().step(request, listener));
    }

    @Override
    public void received(NodeId from, Message message) {
        switch (message) {
            case PeerRequest<?> request -> {
                Shard shard = shardOf(request.partition(partitioner));
                shard.post(() -> shard.take(from, request));
            }
            case Gossip gossip -> first.post(() -> reachability.received(from, gossip));
            case ConsensusMessage consensus -> {
                if (knowsItsAge() || !consensus.message().asksForVote()) {
                    tell(metadataLog, role -> role.received(from, consensus.message()));
                }
            }
            case RingReport report -> tell(duties, role -> role.received(from, report));
            case LeaseGrant grant -> tell(duties, role -> role.received(from, grant));
            case WitnessRequest request -> tell(guard, role -> role.received(from, request));
            case PositionReport report -> tell(guard, role -> role.received(from, report));
            case WitnessReply answer -> tell(guard, role -> role.received(from, answer));
            case PeerReply reply -> {
                int number = (int) reply.id() & ((1 << Message.SHARD_BITS) - 1);
                if (number < shards.size()) {
                    Shard shard = shards.get(number);
                    shard.post(() -> shard.take(from, reply));
                }
            }
        }
    }

    private Shard shardOf(Key key) {
        return shardOf(partitioner.of(key));
    }

    private Shard shardOf(PartitionId partition) {
        return shards.get(shardMap.shardOf(partition));
    }

    @Override
    public void connected(NodeId peer) {
        toAll(shard -> shard.connected(peer));
        first.post(() -> reachability.connected(peer));
        tell(guard, role -> role.connected(peer));
        tell(metadataLog, role -> role.connected(peer));
    }

    @Override
    public void disconnected(NodeId peer) {
        toAll(shard -> shard.disconnected(peer));
        first.post(() -> reachability.disconnected(peer));
        tell(guard, role -> role.disconnected(peer));
    }

    /** Changes nothing by itself: the peer counts as disconnected besides. */
    @Override
    public void turnedAway(NodeId by, String detail) {}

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
        tell(guard, RollbackGuard::metadataChanged);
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
    void mayFetch(Epoch begun) {
        toAll(shard -> shard.transfers().mayFetch(begun));
    }

    @Override
    public void fetchRing(NodeId from) {
        tell(metadataLog, role -> role.catchUp(from));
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
        tell(duties, RingController::reachChanged);
        if (isBack) {
            toAll(shard -> shard.back(member));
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
        tell(guard, RollbackGuard::trust);
    }

    @Override
    public void tellOwnOldestHint() {
        first.post(() ->
                heardOldestHint(self, first.context().environment().nanos(), oldestHintMillis()));
    }

    /** What the members say about themselves. */
    public ReportService reports() {
        return first.reporting();
    }

    /**
     * Begins a round of anti-entropy over every partition and peer, at once.
     *
     * @param listener hears the round's number, on the mailbox of a shard
     */
    public void startRound(IntConsumer listener) {
        first.post(() -> listener.accept(rounds.beginOne()));
    }

    /** How far the last round of anti-entropy has come. */
    public AntiEntropyStatus antiEntropy() {
        return shards.stream()
                .map(shard -> shard.antiEntropy().status())
                .reduce(AntiEntropyStatus::plus)
                .orElse(AntiEntropyStatus.NONE);
    }

    /**
     * What is known of the comparisons of each partition with each peer.
     *
     * @param listener hears of them, by shard, partition and peer, on the mailbox of a shard
     */
    public void exchanges(Consumer<List<PeerRepairStatus>> listener) {
        gather(0, new ArrayList<>(), listener);
    }

    private void gather(
            int shard, List<PeerRepairStatus> found, Consumer<List<PeerRepairStatus>> listener) {
        shards.get(shard)
                .post(() -> {
                    found.addAll(shards.get(shard).antiEntropy().exchanges());
                    if (shard + 1 == shards.size()) {
                        listener.accept(List.copyOf(found));
                    } else {
                        gather(shard + 1, found, listener);
                    }
                });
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

    /** What the search for damaged records has done. */
    public ScrubStatus scrub() {
        return shards.stream()
                .map(shard -> shard.scrub().status())
                .reduce(ScrubStatus::plus)
                .orElse(ScrubStatus.NONE);
    }

    /** A member has said how old its oldest hint is; on the first shard's mailbox. */
    void heardOldestHint(NodeId member, long askedAtNanos, long ageMillis) {
        toAll(shard -> shard.tombstones().heardOldestHint(member, askedAtNanos, ageMillis));
    }

    /** The age of this node's oldest hint, see {@link HintAges}; on the first shard's mailbox. */
    long oldestHintMillis() {
        Environment environment = first.context().environment();
        List<HintCount> hints =
                shards.stream()
                        .flatMap(shard -> shard.context().engine().hintCounts().stream())
                        .toList();
        return hintAges.oldestMillis(environment.nanos(), environment.wallMillis(), hints);
    }
}
