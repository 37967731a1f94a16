package coterie.http;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ImportOutcome;
import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.membership.log.MetadataLogView;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.status.Health;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.cluster.testkit.TestMetadata;
import coterie.features.imports.KeyImport;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.ring.Topology;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DotSource;
import coterie.storage.update.SiblingLimits;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory store with the real causality rules. Like a shard, it responds from another thread.
 */
public final class FakeStore implements KeyValueStore, ClusterView, ClusterChanges {

    public volatile boolean mayHaveBacklog;

    /** The health of every member. */
    public volatile Health health = Health.HEALTHY;

    /** Replaces {@link #health} for single members. */
    public final Map<NodeId, Health> healthByMember = new ConcurrentHashMap<>();

    public volatile List<NodeId> unreachableMembers = List.of(new NodeId("n3"));
    public volatile long silentNanos = 75_999_999_999L;
    public volatile List<NodeId> voters = List.of(N1, new NodeId("n2"), new NodeId("n3"));
    public volatile boolean areHintsEnabled = true;

    public static final NodeId N1 = new NodeId("n1");

    private final TreeMap<Key, StoredRecord> records = new TreeMap<>();
    private final SequentialDotSource dotSource = new SequentialDotSource();
    public final List<GetRequest> gets = new ArrayList<>();
    public final List<PutRequest> puts = new ArrayList<>();
    public final List<ListRequest> listRequests = new ArrayList<>();
    public @Nullable ReadOutcome nextRead;
    public @Nullable WriteOutcome nextWrite;
    public @Nullable ListOutcome nextList;
    public @Nullable NodeId fallbackForN2;
    public @Nullable ProposalResult nextProposalResult;
    public volatile @Nullable TransferStatus nextProgress;
    public boolean dropsResponses;

    /** While this is set, responses to reads and writes wait in {@link #heldResponses}. */
    public volatile boolean holdsResponses;

    public final BlockingQueue<Runnable> heldResponses = new LinkedBlockingQueue<>();

    /** The number of the read that throws, counted from 1. */
    public volatile int failingGetNumber;

    public volatile boolean throwsOnPut;

    /** How long a write blocks the calling thread. */
    public volatile long writeDelayNanos;

    public volatile long clusterMillis = Value.NO_TIME;
    public volatile ClockStatus clockStatus = ClockStatus.HEALTHY;

    private ClusterMetadata metadata;
    private @Nullable ClusterMetadata undeliveredMetadata;

    public FakeStore(int members) {
        List<Member> ringMembers = new ArrayList<>();
        for (int i = 1; i <= members; i++) {
            ringMembers.add(Member.of(new NodeId("n" + i)));
        }
        this.metadata = TestMetadata.of(Ring.initial(ringMembers, 8));
    }

    /** Replaces the metadata with that of a new cluster at this version. */
    public synchronized void startAt(ClusterVersion version) {
        metadata = ClusterMetadata.initial(metadata.membership().ring()).upgradedTo(version);
    }

    public QuorumReceipt receipt(int required) {
        return new QuorumReceipt(
                List.of(Target.primary(N1), secondReplica()), required, N1, Epoch.FIRST);
    }

    private Target secondReplica() {
        NodeId n2 = new NodeId("n2");
        NodeId fallback = fallbackForN2;
        return fallback == null ? Target.primary(n2) : new Target(fallback, n2);
    }

    private void respond(Runnable response) {
        if (holdsResponses) {
            heldResponses.add(response);
        } else if (!dropsResponses) {
            runAsync(response);
        }
    }

    public synchronized int readCount() {
        return gets.size();
    }

    /** Stores a value that may exceed the API's limit. */
    public synchronized void storeLarge(String bucket, String key, int bytes) {
        Key stored = Key.of(bucket, key.getBytes(StandardCharsets.UTF_8));
        write(
                new PutRequest(
                        stored, new Content("a/b", new byte[bytes]), null, null, null, null, 1));
    }

    private static void runAsync(Runnable task) {
        Thread.ofVirtual().start(task);
    }

    @Override
    public synchronized void get(GetRequest request, Consumer<ReadOutcome> listener) {
        gets.add(request);
        if (gets.size() == failingGetNumber) {
            throw new IllegalStateException("injected read failure");
        }
        ReadOutcome outcome =
                nextRead != null
                        ? nextRead
                        : new ReadOutcome.Read(siblings(request.key()), receipt(2));
        nextRead = null;
        respond(() -> listener.accept(outcome));
    }

    public synchronized Siblings siblings(Key key) {
        StoredRecord record = records.get(key);
        return record == null ? Siblings.NONE : record.siblings();
    }

    @Override
    public synchronized void put(PutRequest request, Consumer<WriteOutcome> listener) {
        puts.add(request);
        if (throwsOnPut) {
            throw new IllegalStateException("injected write failure");
        }
        for (long startNanos = System.nanoTime();
                System.nanoTime() - startNanos < writeDelayNanos; ) {
            LockSupport.parkNanos(writeDelayNanos);
        }
        WriteOutcome outcome = nextWrite != null ? nextWrite : write(request);
        nextWrite = null;
        respond(() -> listener.accept(outcome));
    }

    private WriteOutcome write(PutRequest request) {
        if (request.action() instanceof KeyWrite.Touch(long expiresAtMillis)) {
            Siblings siblings = siblings(request.key());
            Content content = siblings.onlyContent(expiresAtMillis);
            return content == null
                    ? new WriteOutcome.NotTouched(new ReadOutcome.Read(siblings, receipt(2)))
                    : write(
                            request.withAction(new KeyWrite.Store(content))
                                    .withContext(siblings.context(), null));
        }
        Value value = ((KeyWrite.Store) request.action()).value();
        StoredRecord record = records.get(request.key());
        RecordLookup current =
                record == null ? RecordLookup.Missing.MISSING : new RecordLookup.Found(record);
        CoordinatedWrite write =
                new CoordinatedWrite(
                        request.context(),
                        value,
                        1_795_255_200_123L,
                        3,
                        new SiblingLimits(4, 16 << 20));
        return switch (write.apply(current, dotSource)) {
            case Change.Store store -> {
                records.put(request.key(), store.record());
                yield new WriteOutcome.Written(store.clientContext(), receipt(2));
            }
            case Change.WriteRejection rejection -> new WriteOutcome.Rejected(rejection);
            case Change.Unchanged _,
                    Change.Remove _,
                    Change.VersionMismatch _,
                    Change.HintDropped _ ->
                    throw new IllegalStateException("expected the write to be stored or rejected");
        };
    }

    @Override
    public void readReplica(
            Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
        ReadOutcome outcome =
                new ReadOutcome.Read(
                        siblings(key),
                        new QuorumReceipt(List.of(Target.primary(member)), 1, N1, Epoch.FIRST));
        runAsync(() -> listener.accept(outcome));
    }

    @Override
    public synchronized void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        List<RangeOutcome.Entry> entries =
                records.keySet().stream()
                        .map(key ->
                                new RangeOutcome.Entry(
                                        key, new ReadOutcome.Read(siblings(key), receipt(2)), null))
                        .toList();
        runAsync(() ->
                listener.accept(new RangeOutcome.Page(entries, request.from(), Coverage.COMPLETE)));
    }

    @Override
    public synchronized void list(ListRequest request, Consumer<ListOutcome> listener) {
        listRequests.add(request);
        List<byte[]> keys =
                records.entrySet().stream()
                        .filter(entry -> entry.getKey().bucket().equals(request.bucket()))
                        .filter(entry -> !entry.getValue().siblings().isAbsent())
                        .map(entry -> entry.getKey().bytes())
                        .filter(key ->
                                Arrays.equals(
                                        Arrays.copyOf(
                                                key, Math.min(key.length, request.prefix().length)),
                                        request.prefix()))
                        .filter(key ->
                                request.after() == null
                                        || Arrays.compareUnsigned(key, request.after()) > 0)
                        .toList();
        List<byte[]> page = keys.subList(0, Math.min(keys.size(), request.limit()));
        ListOutcome outcome =
                nextList != null
                        ? nextList
                        : new ListOutcome.Listed(
                                page, page.size() < keys.size() ? page.getLast() : null);
        nextList = null;
        runAsync(() -> listener.accept(outcome));
    }

    @Override
    public long clusterMillis() {
        return clusterMillis;
    }

    @Override
    public ClockStatus clockStatus() {
        return clockStatus;
    }

    @Override
    public NodeId self() {
        return N1;
    }

    @Override
    public synchronized ClusterMetadata metadata() {
        return metadata;
    }

    /** Whether failures make every ring change wait. */
    public volatile boolean postponesChanges;

    @Override
    public void preview(Command command, Consumer<Command> listener) {
        listener.accept(
                postponesChanges && command instanceof Command.ChangeRing change
                        ? new Command.Postpone(change)
                        : command);
    }

    @Override
    public synchronized void propose(
            Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        ProposalResult next = nextProposalResult;
        ProposalResult decision = next == null ? applyProposal(command) : next;
        runAsync(() -> listener.accept(decision));
    }

    /** Applies the command as a healthy cluster would. */
    private ProposalResult applyProposal(Command command) {
        CommandResult applied =
                (undeliveredMetadata == null ? metadata : undeliveredMetadata).apply(command);
        metadata = applied.state();
        undeliveredMetadata = null;
        return applied.rejection() == null
                ? new ProposalResult.Committed(metadata)
                : new ProposalResult.Rejected(applied.rejection());
    }

    /**
     * Commits a command in the cluster, but leaves this node's metadata stale until its next
     * proposal.
     */
    public synchronized void commitWithoutNotifying(Command command) {
        undeliveredMetadata =
                (undeliveredMetadata == null ? metadata : undeliveredMetadata)
                        .apply(command)
                        .state();
    }

    /** Applies a command to the metadata immediately. */
    public synchronized void commit(Command command) {
        metadata = metadata.apply(command).state();
    }

    @Override
    public MetadataLogView metadataLog() {
        return new MetadataLogView(new NodeId("n2"), voters);
    }

    @Override
    public boolean areHintsEnabled() {
        return areHintsEnabled;
    }

    @Override
    public Topology topology() {
        return metadata().membership().topology();
    }

    @Override
    public @Nullable TransferStatus ringChangeProgress() {
        return nextProgress;
    }

    @Override
    public long unreachableNanos(NodeId member) {
        return isReachable(member) ? 0 : silentNanos;
    }

    @Override
    public boolean mayHaveBacklog() {
        return mayHaveBacklog;
    }

    @Override
    public Health healthOf(NodeId member) {
        return healthByMember.getOrDefault(member, health);
    }

    @Override
    public boolean isReachable(NodeId member) {
        return !unreachableMembers.contains(member);
    }

    private static final class SequentialDotSource implements DotSource {
        private long last;

        @Override
        public long incarnation() {
            return 0xC0FFEEL;
        }

        @Override
        public long lastCounter() {
            return last;
        }

        @Override
        public long nextCounter() {
            return ++last;
        }

        @Override
        public void renewIncarnation() {
            throw new IllegalStateException("the fake store never renews its incarnation");
        }
    }

    @Override
    public void importKey(ImportRequest request, Consumer<ImportOutcome> listener) {
        FakeEnvironment environment =
                new FakeEnvironment(new VirtualTime(), new SplittableRandom(1), (_, _) -> {});
        new KeyImport(
                        this,
                        environment,
                        NodeSettings.DEFAULT.siblingLimits(),
                        _ -> false,
                        request,
                        listener)
                .start();
    }

    @Override
    public void exportKey(GetRequest request, Consumer<ReadOutcome> listener) {
        get(request, listener);
    }

    @Override
    public void dropLostRanges(String bucket, long timeoutNanos, Runnable onDone) {
        onDone.run();
    }
}
