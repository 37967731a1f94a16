package coterie.replication;

import coterie.replication.agreed.AgreedState;
import coterie.replication.agreed.Command;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.RegisterOutcome;
import coterie.replication.api.Reports;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.cluster.Agreement;
import coterie.replication.cluster.AgreementView;
import coterie.replication.cluster.ClusterChanges;
import coterie.replication.cluster.ClusterView;
import coterie.replication.cluster.Decision;
import coterie.replication.cluster.DiskRegistry;
import coterie.replication.message.Message;
import coterie.replication.message.NodeMessage;
import coterie.replication.message.Reply;
import coterie.replication.message.Request;
import coterie.replication.message.TransferStatus;
import coterie.replication.rollback.Memory;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.HeldRecords;
import coterie.replication.shard.NodePort;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.PeerListener;
import coterie.replication.shard.Rings;
import coterie.replication.shard.ShardContext;
import coterie.replication.shard.ShardParts;
import coterie.replication.shard.Witnesses;
import coterie.ring.Epoch;
import coterie.ring.Key;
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
 * A whole database node, apart from its sockets, files and threads.
 *
 * <p>It has some shards, and does no more itself than to bring each request and each message to the
 * shard that has its key. A node that was stopped by its process's death leaves nothing to clean
 * up; there is therefore no way to stop one but to drop it, with its environments.
 */
public final class Node
        implements NodePort, KeyValueStore, ClusterView, ClusterChanges, PeerListener {

    private final NodeId self;
    private final Partitioner partitioner;
    private final NodeSettings settings;
    private final List<HeldRecords> heldRecords;
    private final ShardMap shardMap;
    private final List<Shard> shards;
    private final NodeRepair repair;
    private final NodeRoles roles;
    private volatile View view;
    private volatile Epoch adopted;

    /** What the cluster agreed on, and what that comes to for requests. */
    private record View(AgreedState agreed, Topology topology) {
        static View of(AgreedState agreed) {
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
    public Node(NodeId self, AgreedState agreed, NodeSettings settings, List<ShardParts> parts) {
        this(self, agreed, settings, parts, null, null);
    }

    /**
     * @param self this node, a member
     * @param agreed what the cluster has agreed on, as far as this node knows
     * @param parts one for each storage shard, in the shards' order
     * @param agreement by which it learns and changes that, in the first shard's environment, or
     *     null where nothing ever changes
     * @param memory what the folder says of this node's lives, or null where it is never put back
     */
    public Node(
            NodeId self,
            AgreedState agreed,
            NodeSettings settings,
            List<ShardParts> parts,
            @Nullable Agreement agreement,
            @Nullable Memory memory) {
        this.self = self;
        this.view = View.of(agreed);
        this.adopted = agreed.membership().epoch();
        this.partitioner = agreed.membership().ring().partitioner();
        this.settings = settings;
        this.heldRecords = HeldRecords.ofShards(parts.size(), settings.heldBytes());
        this.shardMap = new ShardMap(parts.size());
        this.shards = new ArrayList<>(parts.size());
        for (ShardParts part : parts) {
            shards.add(shard(part, agreed, shards.size()));
        }
        this.repair = new NodeRepair(self, shards);
        this.roles = new NodeRoles(this, shards, agreement, memory);
    }

    private Shard shard(ShardParts part, AgreedState agreed, int number) {
        BackgroundBudget budget =
                new BackgroundBudget(
                        part.environment(), settings.backgroundBytesPerSecond(), shardMap.shards());
        ShardContext context =
                new ShardContext(this, settings, part, new Rings(agreed), budget, number);
        return new Shard(part, context, partitionsOf(number));
    }

    private List<PartitionId> partitionsOf(int shard) {
        return partitioner.all().stream()
                .filter(partition -> shardMap.shardOf(partition) == shard)
                .toList();
    }

    /** Begins to watch the other members, and to repair. */
    public void start() {
        shards.forEach(shard -> shard.post(shard::start));
        repair.start();
        roles.start(this::adopt);
    }

    @Override
    public void propose(Command command, long timeoutNanos, Consumer<Decision> listener) {
        roles.propose(command, timeoutNanos, listener);
    }

    @Override
    public boolean mayUseNewestFormat(List<NodeId> dead) {
        return roles.mayUseNewestFormat(dead);
    }

    @Override
    public AgreementView agreement() {
        return roles.agreement();
    }

    @Override
    public void get(GetRequest request, Consumer<ReadOutcome> listener) {
        Shard shard = shardOf(request.key());
        shard.post(() -> shard.coordinator().get(request, listener));
    }

    @Override
    public void put(PutRequest request, Consumer<WriteOutcome> listener) {
        Shard shard = shardOf(request.key());
        shard.post(() -> shard.coordinator().put(request, listener));
    }

    @Override
    public void held(Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
        Shard shard = shardOf(key);
        if (!topology().hasMember(member)) {
            shard.post(() -> listener.accept(new Failure.UnknownMember(member)));
        } else {
            shard.post(() -> shard.coordinator().held(key, member, timeoutNanos, listener));
        }
    }

    @Override
    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        Shard shard = shardOf(request);
        shard.post(() -> shard.coordinator().list(request, listener));
    }

    Shard shardOf(ListRequest request) {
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
        roles.findDisk(registry);
    }

    @Override
    public void findDiskAgain() {
        roles.findDiskAgain();
    }

    /** The cluster's strong keys, through this node. */
    public StrongKeys strongKeys() {
        return new NodeStrongKeys(this, shards, roles);
    }

    @Override
    public void step(StrongRequest request, Consumer<RegisterOutcome> listener) {
        Shard shard = shardOf(request.key());
        shard.post(() -> shard.strong().step(request, listener));
    }

    @Override
    public void received(NodeId from, Message message) {
        switch (message) {
            case Request<?> request -> {
                Shard shard = shardOf(Shard.partitionOf(request, partitioner));
                shard.post(() -> shard.take(from, request));
            }
            case NodeMessage ofAll -> roles.received(from, ofAll);
            case Reply reply -> {
                int number = (int) reply.id() & ((1 << Message.SHARD_BITS) - 1);
                if (number < shards.size()) {
                    Shard shard = shards.get(number);
                    shard.post(() -> shard.take(from, reply));
                }
            }
        }
    }

    Shard shardOf(Key key) {
        return shardOf(partitioner.of(key));
    }

    private Shard shardOf(PartitionId partition) {
        return shards.get(shardMap.shardOf(partition));
    }

    @Override
    public void connected(NodeId peer) {
        shards.forEach(shard -> shard.post(() -> shard.connected(peer)));
        roles.connected(peer);
    }

    @Override
    public void disconnected(NodeId peer) {
        shards.forEach(shard -> shard.post(() -> shard.disconnected(peer)));
        roles.disconnected(peer);
    }

    /** Changes nothing by itself: the peer counts as disconnected besides. */
    @Override
    public void turnedAway(NodeId by, String detail) {}

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public AgreedState agreed() {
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
    public void adopt(AgreedState agreed) {
        view = View.of(agreed);
        roles.metadataChanged();
        adopt(agreed, 0);
    }

    /** One shard after the other, so that all hear of all states in their order. */
    private void adopt(AgreedState agreed, int shard) {
        Shard next = shards.get(shard);
        next.post(() -> {
            next.adopt(agreed);
            if (shard == 0) {
                roles.reachability().ringChanged();
            }
            if (shard + 1 < shards.size()) {
                adopt(agreed, shard + 1);
            } else {
                adopted = agreed.membership().epoch();
            }
        });
    }

    /**
     * The epoch by which all shards go, each request that is under way among them. From any thread.
     */
    public Epoch adopted() {
        return adopted;
    }

    /**
     * Whether this node may answer strict requests by the ring that it knows. From any thread.
     *
     * @param nowNanos by the first shard's clock
     */
    @Override
    public boolean mayServeStrict(long nowNanos) {
        return roles.mayServeStrict(nowNanos);
    }

    /**
     * Whether this node has a lease on the ring, or is none that needs one. From any thread.
     *
     * @param nowNanos by the first shard's clock
     */
    public boolean hasLease(long nowNanos) {
        return roles.hasLease(nowNanos);
    }

    @Override
    public @Nullable TransferStatus progress() {
        return roles.progress();
    }

    @Override
    public long silentNanos(NodeId member) {
        return roles.silentNanos(member);
    }

    /** How far the shards are with what they fetch and hand over. From any thread. */
    public List<TransferStatus> transfers() {
        return shards.stream().map(shard -> shard.progress()).toList();
    }

    /** All have come to the epoch: what this node is to hold can be fetched now. */
    void mayFetch(Epoch begun) {
        shards.forEach(shard -> shard.post(() -> shard.transfers().mayFetch(begun)));
    }

    @Override
    public void fetchRing(NodeId from) {
        roles.fetchRing(from);
    }

    @Override
    public HeldRecords heldRecords(int shard) {
        return heldRecords.get(shard);
    }

    @Override
    public boolean isReachable(NodeId member) {
        return roles.reachability().isReachable(member);
    }

    @Override
    public Epoch highestEpochHeard() {
        return roles.reachability().highestEpoch();
    }

    /** A member that was out of reach answers again, so its hints can be brought to it at once. */
    void memberIsBack(NodeId member) {
        shards.forEach(shard -> shard.post(() -> shard.back(member)));
    }

    /**
     * Whether this node knows all that it was ever told, as far as its peers can tell: they have
     * been asked, and nothing is owed from a start with an empty or an old folder any more.
     */
    public boolean isVerified() {
        return knowsItsAge() && shards.stream().allMatch(shard -> shard.antiEntropy().isProven());
    }

    @Override
    public boolean knowsItsAge() {
        return roles.knowsItsAge();
    }

    @Override
    public boolean isVouchedFor() {
        return roles.isVouchedFor();
    }

    @Override
    public @Nullable Witnesses witnesses() {
        return roles.witnesses();
    }

    @Override
    public List<NodeId> awaitedMembers() {
        return roles.awaitedMembers();
    }

    @Override
    public void trustDirectory() {
        roles.trustDirectory();
    }

    @Override
    public void tellOwnOldestHint() {
        repair.tellOwnOldestHint();
    }

    /** What the members say about themselves. */
    public Reports reports() {
        return shards.getFirst().reporting();
    }

    /** How this node keeps its replicas equal to others'. */
    public NodeRepair repair() {
        return repair;
    }
}
