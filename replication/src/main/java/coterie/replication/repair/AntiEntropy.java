package coterie.replication.repair;

import coterie.replication.repair.hint.DroppedHintRepair;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.merkle.TreeQuery;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Schedules anti-entropy repair of a shard's partitions. It compares each partition with each peer
 * once per round, and runs a pending repair as soon as the peer is reachable.
 *
 * <p>Many pairs may compare their roots at once, which takes one request each. Only a few may
 * proceed to the expensive stages. The least recently compared go first, so that rounds in quick
 * succession starve no pair.
 */
public final class AntiEntropy {

    /** The most exchanges of one shard in progress. */
    static final int MAX_EXCHANGES = 64;

    /** The most of them that have gone beyond the roots. */
    static final int MAX_COSTLY = 4;

    /** How often what is owed is tried again. */
    static final long RETRY_NANOS = 3_000_000_000L;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final RepairContext repair;
    private final ShardContext shard;
    private final List<PartitionId> partitions;
    private final Map<PartitionPeer, Partnership> partnerships = new TreeMap<>();
    private final SequencedSet<PartitionPeer> urgent = new LinkedHashSet<>();
    private final Deque<PartitionPeer> scheduled = new ArrayDeque<>();
    private final Set<PartitionPeer> running = new TreeSet<>();
    private final Map<PartitionPeer, Runnable> waitingForRoom = new LinkedHashMap<>();
    private final Map<PartitionId, PartitionPeer> costly = new TreeMap<>();
    private final DroppedHintRepair missedHints;
    private long attempts;
    private Set<PartitionPeer> unfinished = new TreeSet<>();
    private volatile boolean hasPartners;
    private volatile AntiEntropyStatus status = AntiEntropyStatus.NONE;

    /**
     * @param partitions those of the shard
     */
    public AntiEntropy(
            RepairContext repair, DroppedHintRepair missedHints, List<PartitionId> partitions) {
        this.repair = repair;
        this.shard = repair.shard();
        this.partitions = partitions;
        this.missedHints = missedHints;
        meet();
    }

    private void meet() {
        Map<PartitionPeer, Partnership> before = new TreeMap<>(partnerships);
        partnerships.clear();
        for (PartitionId partition : partitions) {
            List<NodeId> replicas = shard.holders().now(partition);
            for (NodeId peer : replicas) {
                CommonRecords common = CommonRecords.of(partition, replicas, shard.self(), peer);
                if (common != null) {
                    PartitionPeer pair = new PartitionPeer(partition, peer);
                    partnerships.put(pair, new Partnership(common, before.get(pair)));
                }
            }
        }
        hasPartners = !partnerships.isEmpty();
    }

    /**
     * The shard goes by another epoch: what was verified was verified by the replicas of then, and
     * a round that is in progress begins again with those of now.
     */
    public void ringChanged() {
        meet();
        urgent.clear();
        scheduled.clear();
        missedHints.ringChanged();
        repair.completeness().ringChanged();
        if (status.running()) {
            startRound(status.round());
        }
        pursueOwed();
    }

    /** The repair state of one partition with one peer. */
    private static final class Partnership {
        private final CommonRecords common;
        private long lastAttempt;
        private RepairSession.@Nullable Ending lastEnding;
        private RepairSession.@Nullable Result verified;
        private long verifiedAtMillis;

        /** What was told of the pair before is still told, but proves nothing any more. */
        Partnership(CommonRecords common, @Nullable Partnership before) {
            this.common = common;
            if (before != null) {
                lastAttempt = before.lastAttempt;
                lastEnding = before.lastEnding;
                verifiedAtMillis = before.verifiedAtMillis;
            }
        }
    }

    /** Notes what is owed after an empty start, and begins with what is owed at all. */
    public void start() {
        for (PartitionId partition : partitions) {
            if (shard.holders().isOne(partition, shard.self())) {
                shard.engine()
                        .tree(
                                TreeQuery.root(partition, 1),
                                view -> {
                                    if (view != null && !view.trusted()) {
                                        repair.rebuild().whole(partition);
                                    }
                                });
            }
        }
        repair.completeness().ringChanged();
        pursueOwedAgain();
    }

    private static PendingRepair owed(PartitionPeer pair) {
        return new PendingRepair(pair.partition(), pair.peer(), PendingRepair.Reason.EMPTY_START);
    }

    /**
     * Notes what is owed since this shard started empty, or turned out to have forgotten something.
     * Again, if the disk failed to take it.
     */
    private void acknowledgeStart() {
        if (shard.engine().startedEmpty()) {
            Set<PendingRepair> all = new TreeSet<>();
            partnerships.keySet().forEach(pair -> all.add(owed(pair)));
            for (PartitionId partition : partitions) {
                List<NodeId> toBe = shard.holders().besides(partition);
                if (toBe.contains(shard.self())) {
                    toBe.forEach(peer -> all.add(owed(new PartitionPeer(partition, peer))));
                    all.remove(owed(new PartitionPeer(partition, shard.self())));
                }
            }
            shard.engine()
                    .change(
                            new PendingRepairChange.AcknowledgeStart(List.copyOf(all)),
                            this::pursueOwed);
        }
    }

    private void pursueOwedAgain() {
        acknowledgeStart();
        repair.completeness().passOn();
        pursueOwed();
        long jitter = shard.environment().random().nextLong(RETRY_NANOS / 4);
        shard.environment().after(RETRY_NANOS + jitter, this::pursueOwedAgain);
    }

    /** A peer is there again. */
    public void back() {
        pursueOwed();
    }

    private void pursueOwed() {
        for (PendingRepair owed : shard.engine().owed().keySet()) {
            PartitionPeer pair = new PartitionPeer(owed.partition(), owed.peer());
            if (owed.reason() == PendingRepair.Reason.EMPTY_START
                    && partnerships.containsKey(pair)
                    && shard.isInReach(pair.peer())) {
                urgent.add(pair);
            }
        }
        missedHints.pursue();
        proceed();
    }

    /**
     * Whether the partition has been verified with every other replica by exchanges that began
     * within so much time. Those that are missing begin, where the peer is in reach.
     */
    boolean isVerifiedWithAll(PartitionId partition, long withinMillis) {
        long now = shard.environment().nanos();
        boolean withAll = true;
        for (NodeId replica : shard.holders().now(partition)) {
            PartitionPeer pair = new PartitionPeer(partition, replica);
            Partnership partnership = partnerships.get(pair);
            if (partnership == null) {
                continue;
            }
            RepairSession.Result verified = partnership.verified;
            boolean isRecent =
                    verified != null
                            && now - verified.askedAtNanos() < withinMillis * NANOS_PER_MILLI;
            if (!isRecent) {
                withAll = false;
                if (shard.isInReach(replica)) {
                    urgent.add(pair);
                }
            }
        }
        proceed();
        return withAll;
    }

    /** Begins a round, in the place of the one that may be in progress. */
    public void startRound(int round) {
        unfinished = new TreeSet<>(partnerships.keySet());
        scheduled.clear();
        partnerships.entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> entry.getValue().lastAttempt))
                .forEach(entry -> scheduled.add(entry.getKey()));
        publish(new AntiEntropyStatus(round, true, 0, partnerships.size(), 0, 0), 0, 0);
        proceed();
    }

    private void proceed() {
        List<PartitionPeer> urgentLater = new ArrayList<>();
        List<PartitionPeer> later = new ArrayList<>();
        while (running.size() < MAX_EXCHANGES) {
            boolean isUrgent = !urgent.isEmpty();
            PartitionPeer pair = next();
            if (pair == null) {
                break;
            }
            if (running.contains(pair)) {
                (isUrgent ? urgentLater : later).add(pair);
            } else if (shard.isInReach(pair.peer())) {
                exchange(pair);
            } else {
                over(pair, RepairSession.Ending.UNREACHABLE);
            }
        }
        // However often a pair is asked for while it is compared, it is compared once more.
        urgent.addAll(urgentLater);
        scheduled.addAll(later);
    }

    private @Nullable PartitionPeer next() {
        return urgent.isEmpty() ? scheduled.poll() : urgent.removeFirst();
    }

    private Partnership partnership(PartitionPeer pair) {
        Partnership partnership = partnerships.get(pair);
        if (partnership == null) {
            throw new IllegalArgumentException("nothing in common: " + pair);
        }
        return partnership;
    }

    private void exchange(PartitionPeer pair) {
        running.add(pair);
        Epoch epoch = shard.epoch();
        Partnership partnership = partnership(pair);
        partnership.lastAttempt = ++attempts;
        new RepairSession(
                        repair,
                        partnership.common,
                        later -> letsOn(pair, later),
                        result -> ended(pair, epoch, result))
                .start();
    }

    private boolean letsOn(PartitionPeer pair, Runnable later) {
        boolean hasTurn = pair.equals(costly.get(pair.partition())) || takesRoom(pair);
        if (!hasTurn) {
            waitingForRoom.put(pair, later);
        }
        return hasTurn;
    }

    /** One of a partition at a time, for what one peer brings another one need not bring again. */
    private boolean takesRoom(PartitionPeer pair) {
        return costly.size() < MAX_COSTLY && costly.putIfAbsent(pair.partition(), pair) == null;
    }

    private void letOn() {
        for (PartitionPeer pair : List.copyOf(waitingForRoom.keySet())) {
            // One that is let on may end at once, and let on others before this loop comes to them.
            if (waitingForRoom.containsKey(pair) && takesRoom(pair)) {
                waitingForRoom.remove(pair).run();
            }
        }
    }

    private void ended(PartitionPeer pair, Epoch epoch, RepairSession.Result result) {
        running.remove(pair);
        costly.remove(pair.partition(), pair);
        if (!epoch.equals(shard.epoch())) {
            shard.happened(Event.EXCHANGE_FAILED);
        } else if (result.ending() == RepairSession.Ending.VERIFIED) {
            long ageMillis = (shard.environment().nanos() - result.askedAtNanos()) / 1_000_000;
            partnership(pair).verified = result;
            partnership(pair).verifiedAtMillis = shard.environment().wallMillis() - ageMillis;
            shard.happened(Event.EXCHANGE_VERIFIED);
            settle(pair, result.commit());
        } else {
            shard.happened(Event.EXCHANGE_FAILED);
        }
        publish(status, result.repaired(), result.falseRepairs());
        if (epoch.equals(shard.epoch())) {
            over(pair, result.ending());
        }
        letOn();
        proceed();
    }

    private void settle(PartitionPeer pair, long commit) {
        PendingRepair owed = owed(pair);
        if (shard.engine().owed().containsKey(owed)) {
            shard.engine().change(new PendingRepairChange.Settle(owed, commit), () -> {});
        }
    }

    private void over(PartitionPeer pair, RepairSession.Ending ending) {
        partnership(pair).lastEnding = ending;
        unfinished.remove(pair);
        publish(status, 0, 0);
    }

    private void publish(AntiEntropyStatus before, int moreRepaired, int moreFalse) {
        status =
                new AntiEntropyStatus(
                        before.round(),
                        !unfinished.isEmpty(),
                        before.exchangesTotal() - unfinished.size(),
                        before.exchangesTotal(),
                        before.keysRepaired() + moreRepaired,
                        before.falseRepairs() + moreFalse);
    }

    /**
     * The directory is older than what others remember of it, so it counts as an empty one does,
     * with all that it still holds.
     *
     * @param durable run once the disk knows that; perhaps more than once
     */
    public void forgot(Runnable durable) {
        Environment.Timer again = shard.environment().after(RETRY_NANOS, () -> forgot(durable));
        shard.engine()
                .change(
                        new PendingRepairChange.Forgot(),
                        () -> {
                            again.cancel();
                            acknowledgeStart();
                            durable.run();
                        });
    }

    /** Whether nothing is owed from an empty start; from any thread. */
    public boolean isProven() {
        boolean mayOwe = shard.engine().startedEmpty() && hasPartners;
        return !mayOwe
                && shard.engine().owed().keySet().stream()
                        .noneMatch(owed -> owed.reason() == PendingRepair.Reason.EMPTY_START);
    }

    /** How far the last round has come; from any thread. */
    public AntiEntropyStatus status() {
        return status;
    }

    /** What is known of each pair, in their order. */
    public List<PeerRepairStatus> exchanges() {
        List<PeerRepairStatus> all = new ArrayList<>(partnerships.size());
        partnerships.forEach((pair, partnership) -> {
            RepairSession.Ending ending = partnership.lastEnding;
            all.add(
                    new PeerRepairStatus(
                            pair.partition(),
                            pair.peer(),
                            partnership.verifiedAtMillis,
                            ending == null ? "" : ending.name()));
        });
        return all;
    }

    /** The last exchange with the peer that verified the partition, or null if none has. */
    RepairSession.@Nullable Result lastVerified(PartitionPeer pair) {
        return partnership(pair).verified;
    }
}
