package coterie.replication.strong;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterRequest;
import coterie.replication.message.Reply;
import coterie.replication.register.Proposal;
import coterie.replication.register.Wish;
import coterie.replication.request.ListOperation;
import coterie.replication.shard.Environment;
import coterie.replication.shard.ForwardedRequests;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Carries out clients' requests for the strong keys of one shard.
 *
 * <p>Any node reads. The changes of a key are proposed by one of its primaries, the first that is
 * in reach, so that proposers seldom compete; a node that is another one hands the change on, one
 * hop.
 */
public final class StrongCoordinator {

    /** What the states may weigh that were chosen here last, so that a round begins with voting. */
    private static final long KNOWN_BYTES = 16L << 20;

    private static final int PROPOSER_BYTES = 1_024;

    private final ShardContext shard;
    private final StrongReplica replica;
    private final ForwardedRequests forwarded;
    private final Ballots ballots;
    private final Map<Key, KeyProposer> busy = new HashMap<>();
    private final Cache<Key, KeyProposer> idle =
            Caffeine.newBuilder()
                    .executor(Runnable::run)
                    .maximumWeight(KNOWN_BYTES)
                    .weigher((Key _, KeyProposer one) -> PROPOSER_BYTES + one.knownBytes())
                    .build();

    /**
     * @param replica this node's own
     */
    public StrongCoordinator(ShardContext shard, StrongReplica replica) {
        this.shard = shard;
        this.replica = replica;
        this.forwarded = new ForwardedRequests(shard.environment(), shard::happened);
        this.ballots = new Ballots(shard.environment().random());
    }

    /** Carries out a client's request. */
    public void request(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            Consumer<StrongOutcome> client = shard.inFlight().counted(listener);
            if (request.change() == null) {
                new StrongRead(this, request, client).start();
            } else {
                propose(request, client);
            }
        }
    }

    /** Lists a bucket's keys. */
    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        if (shard.inFlight().admit(listener)) {
            Consumer<ListOutcome> client = shard.inFlight().counted(listener);
            new ListOperation<>(shard, request, new StrongListing(shard), client).start();
        }
    }

    ShardContext shard() {
        return shard;
    }

    StrongReplica replica() {
        return replica;
    }

    /**
     * Has the request proposed by whoever proposes the key's changes: a change, or a read that has
     * to settle what the key holds or to record its token.
     */
    void propose(StrongRequest request, Consumer<StrongOutcome> listener) {
        List<NodeId> candidates =
                StrongKeySpace.electorate(shard, request.key()).lists().getFirst().stream()
                        .filter(node -> node.equals(shard.self()) || shard.isInReach(node))
                        .toList();
        if (!candidates.isEmpty() && candidates.getFirst().equals(shard.self())) {
            proposeHere(request, listener);
        } else {
            new HandOver(this, request, candidates, listener).start();
        }
    }

    /** Proposes what another node was asked. A read may be answered twice, a change may not. */
    public void proposed(NodeId from, RegisterRequest.Propose request) {
        if (request.change() == null) {
            propose(request, reply -> shard.reply(from, reply));
        } else {
            forwarded.once(
                    from,
                    request.id(),
                    answer -> propose(request, answer),
                    reply -> shard.reply(from, reply));
        }
    }

    private void propose(RegisterRequest.Propose request, Consumer<Reply> answer) {
        if (!request.epoch().equals(shard.epoch())) {
            answer.accept(new Reply.Refused(request.id(), shard.epoch(), Reply.Reason.OTHER_EPOCH));
            return;
        }
        Consumer<StrongOutcome> asker =
                outcome ->
                        answer.accept(
                                new RegisterReply.Settled(request.id(), shard.epoch(), outcome));
        if (shard.inFlight().admit(asker)) {
            proposeHere(
                    new StrongRequest(
                            request.key(),
                            request.change(),
                            request.fence(),
                            request.timeoutMillis() * 1_000_000L),
                    shard.inFlight().counted(asker));
        }
    }

    void proposeHere(StrongRequest request, Consumer<StrongOutcome> listener) {
        Key key = request.key();
        KeyProposer proposer = proposerOf(key);
        Environment.Timer[] deadline = new Environment.Timer[1];
        Proposal proposal =
                new Proposal(
                        wish(request),
                        outcome -> {
                            Environment.Timer timer = deadline[0];
                            if (timer != null) {
                                timer.cancel();
                            }
                            listener.accept(proposer.told(outcome));
                            restIfIdle(key, proposer);
                        });
        deadline[0] =
                shard.environment()
                        .after(
                                request.timeoutNanos(),
                                () -> {
                                    proposer.proposer().withdraw(proposal);
                                    restIfIdle(key, proposer);
                                });
        if (request.change() == null && request.fence() == null) {
            proposer.proposer().settle(proposal);
        } else {
            proposer.proposer().propose(proposal);
        }
    }

    private Wish wish(StrongRequest request) {
        StrongRequest.Change change = request.change();
        return change == null
                ? new Wish.Read(request.fence())
                : new Wish.Write(
                        ballots.nextVersion(),
                        change.condition(),
                        change.content(),
                        request.fence());
    }

    private KeyProposer proposerOf(Key key) {
        KeyProposer present = busy.get(key);
        if (present == null) {
            present = idle.getIfPresent(key);
            idle.invalidate(key);
        }
        if (present == null) {
            present = new KeyProposer(this, ballots, key);
        }
        busy.put(key, present);
        return present;
    }

    private void restIfIdle(Key key, KeyProposer proposer) {
        if (proposer.proposer().isIdle() && busy.remove(key, proposer)) {
            idle.put(key, proposer);
        }
    }

    /** All that was promised is void, and whatever is under way begins anew. */
    public void ringChanged() {
        idle.invalidateAll();
        List.copyOf(busy.values()).forEach(proposer -> proposer.proposer().ringChanged());
    }
}
