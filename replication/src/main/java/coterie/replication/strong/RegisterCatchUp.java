package coterie.replication.strong;

import coterie.replication.shard.Backoff;
import coterie.replication.shard.Call;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorSet;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterReply.Registers.Held;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
import coterie.storage.Cells;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Brings a replica up to date with the chosen registers of a partition, within one epoch. It
 * fetches from enough complete replicas of the current replica set to intersect every majority of
 * that set.
 *
 * <p>If too few complete replicas remain and an operator has accepted the loss, it fetches whatever
 * the others still have.
 */
final class RegisterCatchUp {

    private static final Backoff RETRIES = new Backoff(40_000_000L, 2_560_000_000L);

    private final ShardContext shard;
    private final PartitionId partition;
    private final boolean isWhole;
    private final Epoch epoch;
    private final CellAcceptors acceptors;
    private final Consumer<PartitionState> learned;

    /** Those that have not told all yet, the next one first; a node reads itself to find damage. */
    private final Deque<NodeId> sources = new ArrayDeque<>();

    /** Those of them that have said that they do not know it all. */
    private final Set<NodeId> lacking = new TreeSet<>();

    private final Map<NodeId, Key> positions = new TreeMap<>();
    private int needed;
    private int failures;
    private boolean salvages;

    /**
     * @param isWhole whether this node is so already, and learns only for the list to come
     * @param learned hears of the partition once it is whole on disk
     */
    RegisterCatchUp(
            ShardContext shard,
            PartitionId partition,
            boolean isWhole,
            Consumer<PartitionState> learned) {
        this.shard = shard;
        this.partition = partition;
        this.isWhole = isWhole;
        this.epoch = shard.epoch();
        this.acceptors = CellAcceptors.now(shard);
        this.learned = learned;
        AcceptorSet electorate = StrongPlacement.electorate(shard, partition);
        this.needed = electorate.sources();
        for (NodeId member : shard.inOrderOfAsking(electorate.lists().getFirst())) {
            if (shard.rings().agreed().strong().disks().containsKey(member)) {
                sources.add(member);
            } else {
                needed--; // it has never voted, so it has nothing to tell
            }
        }
    }

    PartitionId partition() {
        return partition;
    }

    /** Whether too few replicas are left that may know it all. */
    boolean isLost() {
        return !salvages && sources.size() - lacking.size() < needed;
    }

    /**
     * Takes in one page, or notes that all is learned.
     *
     * @param next hears how long to wait before the next step
     */
    void step(LongConsumer next) {
        if (!StrongPlacement.mayTakePart(shard)) {
            // The directory may turn out to be an old copy, and all that it learned would be void.
            shard.environment().after(0, () -> pause(next));
            return;
        }
        if (isLost() && StrongPlacement.isLossAccepted(shard)) {
            salvages = true;
            sources.removeIf(member -> StrongPlacement.isGivenUp(shard, member));
            needed = sources.size();
        }
        if (needed <= 0) {
            complete(next);
            return;
        }
        NodeId source = sources.getFirst();
        new Call(shard, source, Proposers.CALL_NANOS)
                .ifInReach()
                .send(
                        id ->
                                new RegisterRequest.Fetch(
                                        id, epoch, partition, positions.get(source), salvages),
                        page -> heard(source, page, next),
                        failure -> tryNext(source, failure.rejection(), next));
    }

    private void heard(NodeId source, RegisterReply.Registers page, LongConsumer next) {
        if (page.epoch().equals(epoch)) {
            lacking.remove(source);
            takeIn(source, page, next);
        } else {
            tryNext(source, null, next);
        }
    }

    private void tryNext(NodeId source, PeerReply.@Nullable Refused rejection, LongConsumer next) {
        if (rejection != null
                ? rejection.reason() == Reason.STORAGE_FAILED
                : StrongPlacement.isGivenUp(shard, source)) {
            lacking.add(source);
        }
        sources.add(sources.remove());
        pause(next);
    }

    private void pause(LongConsumer next) {
        next.accept(RETRIES.nanos(failures++, shard.environment().random()));
    }

    private void takeIn(NodeId source, RegisterReply.Registers page, LongConsumer next) {
        List<Held> registers =
                page.registers().stream()
                        .filter(held -> shard.rings().partitionOf(held.key()).equals(partition))
                        .toList();
        long bytes =
                registers.stream()
                        .mapToLong(held ->
                                (long) RegisterCell.OVERHEAD_BYTES
                                        + held.copy().state().valueBytes())
                        .sum();
        // A whole replica has nearly all of it, and the change may be what frees its full disk.
        CellUpdate<Boolean> copies =
                CellUpdate.of(
                        bytes,
                        isWhole,
                        cells -> registers.stream().allMatch(held -> hear(cells, held)));
        Consumer<Boolean> taken =
                isTaken -> {
                    if (isTaken) {
                        continueAfter(source, page.resumeAfter());
                        next.accept(shard.budget().spend(bytes));
                    } else {
                        pause(next);
                    }
                };
        shard.engine().change(partition, copies, CellListener.of(taken, () -> pause(next)));
    }

    private boolean hear(Cells cells, Held held) {
        return acceptors
                .change(cells, held.key(), acceptor -> Optional.of(acceptor.answer(held.copy())))
                .isPresent();
    }

    private void continueAfter(NodeId source, @Nullable Key last) {
        failures = 0;
        if (last == null) {
            sources.remove(source);
            needed--;
        } else {
            positions.put(source, last);
        }
    }

    private void complete(LongConsumer next) {
        CellUpdate<Optional<PartitionState>> update =
                CellUpdate.of(cells -> {
                    Optional<PartitionState> whole =
                            Optional.ofNullable(acceptors.partition(cells.own()))
                                    .map(PartitionState::completed);
                    whole.ifPresent(state -> PartitionCell.put(cells, state));
                    return whole;
                });
        Consumer<Optional<PartitionState>> durable =
                whole -> {
                    whole.ifPresent(learned);
                    pause(next);
                };
        shard.engine().change(partition, update, CellListener.of(durable, () -> pause(next)));
    }
}
