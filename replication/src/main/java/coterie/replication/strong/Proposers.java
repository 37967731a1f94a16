package coterie.replication.strong;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.replication.api.RequestTrace;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Latencies;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Proposal;
import coterie.replication.strong.register.Proposer;
import coterie.replication.strong.register.RegisterCodec;
import coterie.replication.strong.register.RegisterOperation;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the proposers of one shard's strong keys, one per key with pending work, and starts their
 * reads.
 */
final class Proposers implements KeyProposer.Owner {

    /** How long a step may take for which no client waits. */
    static final long BACKGROUND_NANOS = 5_000_000_000L;

    /** The timeout of a background request to one replica. */
    static final long CALL_NANOS = 10_000_000_000L;

    /** What the suspended proposers may weigh: enough for about 45,000 keys. */
    private static final int SUSPENDED_BYTES = 16 << 20;

    /** About what an entry of the cache takes beside the bytes of its key and its state. */
    private static final int ENTRY_BYTES = 224;

    private final ShardContext shard;
    private final StrongReplica replica;
    private final BallotGenerator ballots;
    private final Map<Key, KeyProposer> busy = new HashMap<>();
    private final Set<Key> waiting = new HashSet<>();
    private final Map<Key, RequestTrace> traces = new HashMap<>();
    private final Output encoded = new Output();
    private volatile int waitingKeys;

    /** What spares a key's next round its first phase, as bytes because they take half the room. */
    private final Cache<Key, byte[]> suspended;

    Proposers(ShardContext shard, StrongReplica replica) {
        this.shard = shard;
        this.replica = replica;
        this.suspended =
                Caffeine.newBuilder()
                        .executor(Runnable::run)
                        .maximumWeight(shard.scaledSize(SUSPENDED_BYTES))
                        .weigher((Key key, byte[] chosen) ->
                                ENTRY_BYTES + key.bytes().length + chosen.length)
                        .build();
        this.ballots = new BallotGenerator(shard.environment().random());
    }

    Version nextVersion() {
        return ballots.nextVersion();
    }

    /** Has the wish carried out in a round of this node's. */
    void propose(
            Key key, RegisterOperation wish, long timeoutNanos, KeyProposer.Listener listener) {
        busy.computeIfAbsent(key, this::resumed).propose(wish, timeoutNanos, listener);
    }

    /** Answers a proposal without a round where that can be; see {@link StrongRead}. */
    void look(
            Key key,
            Proposal proposal,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            ObjLongConsumer<Version> ages,
            Runnable unsettled) {
        new StrongRead(
                        shard,
                        replica,
                        key,
                        proposal,
                        Latencies.waitNanos(timeoutNanos),
                        trace,
                        unsettled)
                .tellingAges(ages)
                .start();
    }

    /**
     * Has the request's trace follow its key's rounds until the answer. Requests share rounds, and
     * the first has them.
     */
    Consumer<StrongOutcome> traced(StrongRequest request, Consumer<StrongOutcome> listener) {
        RequestTrace trace = request.trace();
        if (trace == null || traces.putIfAbsent(request.key(), trace) != null) {
            return listener;
        }
        return outcome -> {
            traces.remove(request.key());
            listener.accept(outcome);
        };
    }

    @Override
    public @Nullable RequestTrace traceOf(Key key) {
        return traces.get(key);
    }

    /**
     * Another node proposes for the key, so the cached ballot is void. Later ballots exceed that
     * node's, and so also the floor that a purge of its tombstone leaves for the whole partition.
     */
    void observe(Key key, AcceptorRequest.Accept accept) {
        suspended.invalidate(key);
        ballots.met(accept.next());
    }

    /** The cached ballot is used once: the key is busy until {@link #idle} replaces the entry. */
    private KeyProposer resumed(Key key) {
        KeyProposer proposer = new KeyProposer(shard, replica, ballots, key, this);
        byte[] chosen = suspended.getIfPresent(key);
        if (chosen != null) {
            try {
                Input in = new Input(chosen);
                Ballot next = RegisterCodec.decodeBallot(in);
                if (!ballots.isOutdated(next)) {
                    proposer.resume(new Proposer.Chosen(next, RegisterCodec.decodeState(in)));
                }
            } catch (MalformedException e) {
                throw new IllegalStateException("bytes that this shard wrote itself", e);
            }
        }
        return proposer;
    }

    @Override
    public void idle(Key key, Proposer.@Nullable Chosen chosen) {
        busy.remove(key);
        waits(key, false);
        if (chosen == null) {
            suspended.invalidate(key);
        } else {
            suspend(key, chosen);
        }
    }

    /** Writes over the key's entry if it can, since a new one is more work for the collector. */
    private void suspend(Key key, Proposer.Chosen chosen) {
        encoded.clear();
        RegisterCodec.encode(encoded, chosen.next());
        RegisterCodec.encode(encoded, chosen.state());
        byte[] before = suspended.policy().getIfPresentQuietly(key);
        if (before != null && before.length == encoded.size()) {
            System.arraycopy(encoded.array(), 0, before, 0, before.length);
        } else {
            suspended.put(key, encoded.toBytes());
        }
    }

    @Override
    public void waits(Key key, boolean isSo) {
        if (isSo ? waiting.add(key) : waiting.remove(key)) {
            waitingKeys = waiting.size();
        }
    }

    /** How many keys have a request whose last round had too few replicas; from any thread. */
    int waitingKeys() {
        return waitingKeys;
    }
}
