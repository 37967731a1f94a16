package coterie.features.strong;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.Version;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.Proposal;
import coterie.features.strong.register.Proposer;
import coterie.features.strong.replica.StrongReplica;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the proposers of one shard's strong keys, one per key with pending work, and starts their
 * reads.
 */
final class Proposers implements KeyProposer.Owner {

    /** The timeout of a read or round for which no client waits. */
    static final long BACKGROUND_TIMEOUT_NANOS = 5_000_000_000L;

    /** The timeout of a background request to one replica. */
    static final long CALL_TIMEOUT_NANOS = 10_000_000_000L;

    /** The size limit of the cache of suspended proposers: enough for about 45,000 keys. */
    private static final int MAX_SUSPENDED_BYTES = 16 << 20;

    /** The approximate size of a cache entry, excluding its key and state. */
    private static final int ENTRY_OVERHEAD_BYTES = 224;

    private final ShardContext shard;
    private final StrongReplica replica;
    private final BallotGenerator ballots;
    private final Map<Key, KeyProposer> active = new HashMap<>();
    private final Set<Key> waitingForQuorum = new HashSet<>();
    private final Map<Key, RequestTrace> traces = new HashMap<>();
    private final Output encodeBuffer = new Output();
    private volatile int waitingKeyCount;

    /**
     * The ballot and state that let a key's next round skip phase 1. They are cached encoded, which
     * halves their size.
     */
    private final Cache<Key, byte[]> suspended;

    Proposers(ShardContext shard, StrongReplica replica) {
        this.shard = shard;
        this.replica = replica;
        this.suspended =
                Caffeine.newBuilder()
                        .executor(Runnable::run)
                        .maximumWeight(shard.scaleToShardMemory(MAX_SUSPENDED_BYTES))
                        .weigher((Key key, byte[] chosen) ->
                                ENTRY_OVERHEAD_BYTES + key.bytes().length + chosen.length)
                        .build();
        this.ballots = new BallotGenerator(shard.environment().random());
    }

    Version nextVersion() {
        return ballots.nextVersion();
    }

    /** Executes the operation in a Paxos round that this node proposes. */
    void propose(
            Key key,
            RegisterOperation operation,
            long timeoutNanos,
            KeyProposer.Listener listener) {
        active.computeIfAbsent(key, this::createProposer)
                .propose(operation, timeoutNanos, listener);
    }

    /** Creates a read that completes a proposal without a Paxos round if possible. */
    StrongRead newQuorumRead(
            Key key,
            Proposal proposal,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Runnable onRoundNeeded) {
        return new StrongRead(
                shard,
                replica,
                key,
                proposal,
                PeerMonitor.fallbackDelayNanos(timeoutNanos),
                trace,
                onRoundNeeded);
    }

    /**
     * Records the key's rounds in the request's trace until the returned listener is called.
     * Concurrent requests share rounds, and only the first trace records them.
     */
    Consumer<StrongOutcome> attachTrace(StrongRequest request, Consumer<StrongOutcome> listener) {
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
     * Invalidates the cached ballot, because another node is proposing for the key. Also makes
     * later ballots exceed that node's ballot, so that replicas still accept them if the key is
     * deleted and purged.
     */
    void onCompetingAccept(Key key, AcceptorRequest.Accept accept) {
        suspended.invalidate(key);
        ballots.observe(accept.nextBallot());
    }

    /**
     * Resumes from the cached ballot, if any. It is used only once, because the key stays active
     * until {@link #onIdle} replaces the entry.
     */
    private KeyProposer createProposer(Key key) {
        KeyProposer proposer = new KeyProposer(shard, replica, ballots, key, this);
        byte[] chosen = suspended.getIfPresent(key);
        if (chosen != null) {
            try {
                Input in = new Input(chosen);
                Ballot next = RegisterCodec.decodeBallot(in);
                if (!ballots.isOutdated(next)) {
                    proposer.resume(new Proposer.ChosenState(next, RegisterCodec.decodeState(in)));
                }
            } catch (MalformedException e) {
                throw new IllegalStateException("cannot decode the cached proposer state", e);
            }
        }
        return proposer;
    }

    @Override
    public void onIdle(Key key, Proposer.@Nullable ChosenState chosen) {
        active.remove(key);
        setWaitingForQuorum(key, false);
        if (chosen == null) {
            suspended.invalidate(key);
        } else {
            suspend(key, chosen);
        }
    }

    /**
     * Overwrites the cache entry in place if its size is unchanged, to reduce garbage collection.
     */
    private void suspend(Key key, Proposer.ChosenState chosen) {
        encodeBuffer.clear();
        RegisterCodec.encode(encodeBuffer, chosen.nextBallot());
        RegisterCodec.encode(encodeBuffer, chosen.state());
        byte[] cached = suspended.policy().getIfPresentQuietly(key);
        if (cached != null && cached.length == encodeBuffer.size()) {
            System.arraycopy(encodeBuffer.array(), 0, cached, 0, cached.length);
        } else {
            suspended.put(key, encodeBuffer.toBytes());
        }
    }

    @Override
    public void setWaitingForQuorum(Key key, boolean isWaiting) {
        if (isWaiting ? waitingForQuorum.add(key) : waitingForQuorum.remove(key)) {
            waitingKeyCount = waitingForQuorum.size();
        }
    }

    /**
     * The number of keys with a pending request whose last round missed its quorum. Thread-safe.
     */
    int waitingKeyCount() {
        return waitingKeyCount;
    }
}
