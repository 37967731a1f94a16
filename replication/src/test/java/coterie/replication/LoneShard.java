package coterie.replication;

import static coterie.replication.ShardFixture.N1;
import static coterie.replication.ShardFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.RepairReply;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.storage.PendingRepairChange;
import coterie.storage.StorageEngine;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The shard of n1 in a {@link ShardFixture}, for a test that sends the replies of all its peers.
 */
public final class LoneShard {

    public final ShardFixture fixture;
    public final OrdinaryShard shard;
    public final ShardContext context;
    public final StorageEngine engine;

    public LoneShard(int nodes) {
        this(nodes, ClusterVersion.LATEST);
    }

    public LoneShard(int nodes, ClusterVersion version) {
        fixture = new ShardFixture(nodes, 8, ShardFixture.UNLIMITED_BUDGET, version);
        fixture.rewriteMessagesFromN2(_ -> null);
        shard = fixture.n1().shard();
        context = shard.context();
        engine = context.engine();
        change(new PendingRepairChange.AcknowledgeLostWrites(List.of()));
    }

    /** Waits for a few syncs, but not for any timeout. */
    public void settle() {
        fixture.advanceMillis(40);
    }

    public Key keyWhere(Predicate<Key> condition) {
        return IntStream.range(0, 1_000)
                .mapToObj(ShardFixture::key)
                .filter(condition)
                .findFirst()
                .orElseThrow();
    }

    /** A key in whose preference list n1 has this index. */
    public Key keyAt(int position) {
        return keyWhere(key -> replicas(key).indexOf(N1) == position);
    }

    public PartitionId partitionOf(Key key) {
        return context.rings().partitionOf(key);
    }

    /** The key's whole preference list. */
    public List<NodeId> replicas(Key key) {
        return context.placement().readReplicas(partitionOf(key)).nodes();
    }

    /** Changes the metadata, without notifying the shard's components. */
    public void apply(Command command) {
        CommandResult result = context.rings().metadata().apply(command);
        assertThat(result.rejection()).isNull();
        context.rings().adopt(result.state());
    }

    public void beginJoin() {
        apply(new Command.Begin(new RingChange.Join(Member.of(new NodeId("joiner"))), null));
    }

    public void update(Slot slot, Update update) {
        engine.update(slot, update, _ -> {});
        settle();
    }

    public void store(Key key, Siblings siblings) {
        fixture.store(fixture.n1(), key, siblings);
    }

    public RecordLookup read(Key key) {
        List<RecordLookup> lookups = new ArrayList<>();
        engine.read(key, lookups::add);
        return lookups.getFirst();
    }

    public void flush() {
        engine.ensureFlushed(engine.lastCommitNumber());
        settle();
    }

    public void corrupt(Key key) {
        flush();
        assertThat(fixture.diskOfN1().corrupt(partitionOf(key), key)).isTrue();
    }

    public void failNextCommit() {
        fixture.diskOfN1().failSyncs(1);
    }

    public void change(PendingRepairChange change) {
        engine.updatePendingRepairs(change, () -> {});
        settle();
    }

    public void mark(PendingRepair repair) {
        change(new PendingRepairChange.MarkPending(repair));
    }

    public void clear(PendingRepair repair) {
        change(new PendingRepairChange.MarkRepaired(repair, Long.MAX_VALUE));
    }

    public List<PendingRepair> pendingRepairs() {
        return List.copyOf(engine.pendingRepairs().keySet());
    }

    public <M extends Message> List<M> sent(Class<M> kind) {
        return fixture.sentBy(N1, kind);
    }

    /** Replies to the latest request that the peer was sent. */
    public void reply(NodeId peer, BiFunction<Long, Epoch, PeerReply> reply) {
        PeerRequest<?> request = fixture.sentTo(peer, PeerRequest.class).getLast();
        shard.context().onReply(peer, reply.apply(request.id(), request.epoch()));
        settle();
    }

    public void replyVerified(NodeId peer, boolean isVerified) {
        reply(peer, (id, epoch) -> new RepairReply.Verified(id, epoch, isVerified));
    }

    public void reject(NodeId peer, PeerReply.Reason reason) {
        reply(peer, (id, epoch) -> new PeerReply.Refused(id, epoch, reason));
    }

    /** Returns the shard's reply to a request from n2. */
    public PeerReply serve(PeerRequest<?> request) {
        int earlier = sent(PeerReply.class).size();
        shard.serve(N2, request);
        settle();
        return sent(PeerReply.class).get(earlier);
    }

    /** The same shard with other settings. It receives no replies. */
    public ShardContext contextWith(HintSettings hints, RepairSettings repair) {
        var settings =
                new NodeSettings(NodeSettings.DEFAULT.siblingLimits(), 1, 1, hints, repair, 0);
        var dependencies =
                new ShardDependencies(Runnable::run, context.environment(), engine, _ -> {});
        return new ShardContext(
                fixture.n1().node(),
                settings,
                dependencies,
                context.rings(),
                context.budget(),
                List.of(),
                0);
    }
}
