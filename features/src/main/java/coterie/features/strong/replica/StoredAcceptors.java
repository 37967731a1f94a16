package coterie.features.strong.replica;

import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.Register;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.Acceptor;
import coterie.ring.Key;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterRows;
import coterie.storage.version.Value;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies the acceptor rules to a partition's stored registers. It is immutable, because the
 * storage writer uses it on its own thread.
 *
 * @param epoch the epoch of the requests
 * @param isRingSettled whether no ring change is in progress in that epoch
 */
public record StoredAcceptors(long epoch, boolean isRingSettled, long wallMillis) {

    public static StoredAcceptors forCurrentEpoch(ShardContext shard) {
        return new StoredAcceptors(
                shard.epoch().value(),
                StrongPlacement.isRingSettled(shard),
                shard.clock().wallMillis());
    }

    /**
     * Returns the stored partition state, or null if this node is not an acceptor for the partition
     * in this epoch.
     */
    public @Nullable PartitionState partitionState(RegisterRow partitionRow) {
        StoredPartition stored = StoredPartition.decode(partitionRow);
        PartitionState partition = stored == null ? null : stored.state();
        boolean isReplica =
                partition != null
                        && partition.epoch() == epoch
                        && partition.role() != ReplicaRole.NONE;
        return isReplica ? partition : null;
    }

    public Acceptor load(PartitionState partition, RegisterRow keyRow) {
        StoredRegister stored = StoredRegister.decode(keyRow);
        if (stored == null && !(keyRow instanceof RegisterRow.Missing)) {
            return Acceptor.forCorruptRegister(partition, isRingSettled);
        }
        return new Acceptor(partition, stored == null ? null : stored.register(), isRingSettled);
    }

    /**
     * Whether the row from which the acceptor was just loaded, or a compressed value in it, is
     * corrupt.
     */
    static boolean isCorrupt(RegisterRow keyRow, Acceptor acceptor) {
        Register register = acceptor.register();
        return register != null
                && register.voteIntegrity() == Register.VoteIntegrity.CORRUPT
                && StoredRegister.decode(keyRow) == null;
    }

    /**
     * Applies the step to the key's acceptor, and stores the new state. Returns empty if this node
     * is not an acceptor for the key.
     */
    public <A> Optional<A> update(
            RegisterRows rows, Key key, Function<Acceptor, Optional<A>> step) {
        PartitionState partition = partitionState(rows.partitionRow());
        if (partition == null) {
            return Optional.empty();
        }
        RegisterRow keyRow = rows.get(key);
        Acceptor acceptor = load(partition, keyRow);
        // A corrupt row is always rewritten, which fixes its promise. Otherwise it would count as
        // having promised the partition's highest ballot, which keeps rising.
        Register before = isCorrupt(keyRow, acceptor) ? null : acceptor.register();
        Optional<A> result = step.apply(acceptor);
        Register after = acceptor.register();
        if (!acceptor.partition().equals(partition)) {
            StoredPartition.storeState(rows, acceptor.partition());
        }
        if (after == null && before != null) {
            rows.remove(key);
        } else if (after != null && before == null) {
            new StoredRegister(wallMillis, after).writeTo(rows, key);
        } else if (after != null && before != null && differ(before, after)) {
            rows.replace(
                    key,
                    new StoredRegister(lastChangeMillis(keyRow, before, after), after).encode());
        }
        rows.moveExpiry(key, expiryOf(before), expiryOf(after));
        if (after != null && (before == null || !before.ballot().equals(after.ballot()))) {
            rows.recordChange(key, () -> StoredRegister.stampOf(after.ballot()));
        }
        return result;
    }

    /**
     * Returns the change time to store. A retried request that only looks up its earlier result
     * still raises the promise, but must not postpone the purge of that result.
     */
    private long lastChangeMillis(RegisterRow keyRow, Register before, Register after) {
        boolean isSameTombstone =
                before.ballot().equals(after.ballot()) && after.state().isPurgeable();
        StoredRegister stored = isSameTombstone ? StoredRegister.decode(keyRow) : null;
        return stored != null && stored.holdsRequestResult() ? stored.storedMillis() : wallMillis;
    }

    private static long expiryOf(@Nullable Register register) {
        return register == null ? Value.NEVER : register.state().expiresAtMillis();
    }

    /** Nearly every step raises the promise, which is faster to compare than the state. */
    private static boolean differ(Register before, Register after) {
        return after.promised().isAbove(before.promised()) || !after.equals(before);
    }
}
