package coterie.node;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.environment.Event;
import coterie.cluster.membership.RingPort;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.MemberDirectories.Registration;
import coterie.cluster.status.Health;
import coterie.replication.hint.HintAges;
import coterie.replication.purge.TombstoneCollector;
import coterie.replication.rollback.Refusal;
import coterie.replication.rollback.RollbackPort;
import coterie.ring.Epoch;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Presents a node's shards as one unit to the ring controller and the rollback guard. Runs on the
 * first shard's mailbox.
 */
final class ShardGroup implements RingPort, RollbackPort {

    private final Node node;
    private final List<Shard> shards;
    private final LocalDiskId diskId;
    private final MetadataLog metadataLog;
    private final boolean wasDataLossKnownAtStart;

    ShardGroup(Node node, List<Shard> shards, LocalDiskId diskId, MetadataLog metadataLog) {
        this.diskId = diskId;
        this.node = node;
        this.shards = shards;
        this.metadataLog = metadataLog;
        this.wasDataLossKnownAtStart =
                shards.stream().allMatch(shard -> shard.context().engine().mayHaveLostData());
    }

    @Override
    public @Nullable TransferStatus transfers() {
        // Shards that have not started would report that they have nothing left to fetch.
        if (node.awaitsMigration()) {
            return null;
        }
        TransferStatus sum = TransferStatus.idle(node.adoptedEpoch());
        for (TransferStatus status : node.transfers()) {
            if (!status.epoch().equals(sum.epoch())) {
                return null;
            }
            sum = sum.plus(status, TransferStatus.MAX_LISTED_TRANSFERS);
        }
        return sum;
    }

    @Override
    public void allowFetching(Epoch epoch) {
        node.allowFetching(epoch);
    }

    @Override
    public boolean isReachable(NodeId member) {
        return node.isReachable(member);
    }

    @Override
    public long pauseCount() {
        return shards.getFirst().context().pauses().pauseCount();
    }

    @Override
    public Health healthOf(NodeId member) {
        return node.healthOf(member);
    }

    @Override
    public ClusterClock clock() {
        return node.clock();
    }

    @Override
    public List<NodeId> otherMembers() {
        return node.metadata().membership().states().keySet().stream()
                .filter(member -> !member.equals(node.self()))
                .toList();
    }

    @Override
    public boolean isRemoved(NodeId member) {
        return node.metadata().membership().states().get(member) == MemberState.REMOVED;
    }

    @Override
    public @Nullable Registration registeredDirectory() {
        return node.metadata().directories().byMember().get(node.self());
    }

    @Override
    public OptionalLong lagMillis() {
        Membership membership = node.metadata().membership();
        long lagMillis = Math.max(0, node.repair().oldestHintMillis());
        if (lagMillis == HintAges.UNKNOWN || membership.pendingDrops().containsKey(node.self())) {
            return OptionalLong.empty();
        }
        // A node may miss a tombstone, and then hand its partition over. A joining node keeps all
        // that it fetches, or does not remain a member.
        if (membership.pendingChange() != null
                && membership.states().get(node.self()) != MemberState.JOINING) {
            for (Shard shard : shards) {
                Long verifiedNanos =
                        shard.ordinaryShard().antiEntropy().verifiedBeforeHandoverNanos();
                if (verifiedNanos == null) {
                    return OptionalLong.empty();
                }
                long ageNanos = shard.context().environment().nanos() - verifiedNanos;
                lagMillis = Math.max(lagMillis, Math.ceilDiv(ageNanos, 1_000_000));
            }
        }
        return OptionalLong.of(lagMillis);
    }

    @Override
    public OptionalLong oldestHintedRequestMillis() {
        long graceMillis = TombstoneCollector.graceMillis(node.settings().repair());
        return shards.stream()
                .flatMap(shard -> shard.context().engine().hintBacklogs().stream())
                .mapToLong(hints -> hints.oldestCreatedAtMillis() - graceMillis)
                .min();
    }

    @Override
    public void recordEvent(Event event) {
        shards.getFirst().context().recordEvent(event);
    }

    @Override
    public void onSharingAllowed() {
        shards.forEach(shard -> shard.post(shard.context()::releaseHeldMessages));
    }

    @Override
    public void onCheckComplete() {
        shards.forEach(shard -> shard.post(shard.context().trust()::reportDamage));
    }

    @Override
    public void onRefused(Refusal refusal) {
        node.onRefused(refusal);
    }

    @Override
    public long position() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.context().engine().lastCommitNumber();
        }
        return sum;
    }

    @Override
    public long recoveredPosition() {
        return diskId.isPositionKnown()
                ? shards.stream()
                        .mapToLong(shard -> shard.context().engine().recoveredCommitNumber())
                        .sum()
                : Long.MAX_VALUE;
    }

    @Override
    public void keepIncarnations() {
        shards.forEach(shard -> shard.context().engine().keepIncarnation());
    }

    /**
     * The shards are not marked again if they all started with possible data loss. The metadata log
     * is always notified, because its Paxos state may have been restored from an outdated copy of
     * the data directory.
     */
    @Override
    public void onDataLossDetected(Runnable onDurable) {
        metadataLog.onRollbackDetected();
        recordDataLoss(() -> metadataLog.onceDurable(onDurable));
    }

    private void recordDataLoss(Runnable onDurable) {
        Shard firstShard = shards.getFirst();
        if (wasDataLossKnownAtStart) {
            diskId.renew(() -> firstShard.post(onDurable));
            return;
        }
        firstShard.context().recordEvent(Event.DATA_DIRECTORY_ROLLED_BACK);
        diskId.renew(() -> markShardsUnverified(onDurable));
    }

    private void markShardsUnverified(Runnable onDurable) {
        Shard firstShard = shards.getFirst();
        List<Shard> pendingShards = new ArrayList<>(shards);
        for (Shard shard : shards) {
            Runnable onShardDone =
                    () ->
                            firstShard.post(() -> {
                                if (pendingShards.remove(shard) && pendingShards.isEmpty()) {
                                    onDurable.run();
                                }
                            });
            shard.post(() -> shard.ordinaryShard().antiEntropy().onRollbackDetected(onShardDone));
        }
    }
}
