package coterie.replication.strong;

import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Receipts;
import coterie.replication.strong.register.RegisterOperation;
import coterie.replication.strong.register.RegisterResult;
import coterie.replication.strong.register.RequestId;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Stores the receipts that no longer fit in their registers, each in a register of its own. Such a
 * register has no value, so it is purged as a tombstone once it is old enough.
 */
final class ReceiptArchive {

    /** The receipts of so many keys are on their way here at once. */
    private static final int MAX_KEYS = 16;

    private static final String BUCKET = Key.OWN_BUCKET + "receipts";

    private final ShardContext shard;
    private final Proposers proposers;
    private final Set<Key> moving = new HashSet<>();

    ReceiptArchive(ShardContext shard, Proposers proposers) {
        this.shard = shard;
        this.proposers = proposers;
    }

    /** Where a receipt is archived: in its key's partition, so that the same replicas hold both. */
    Key placeOf(Key key, RequestId id) {
        PartitionId partition = shard.rings().partitionOf(key);
        for (int salt = 0; ; salt++) {
            ByteBuffer name = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES);
            Key place =
                    Key.of(BUCKET, name.putLong(id.high()).putLong(id.low()).putInt(salt).array());
            if (shard.rings().partitionOf(place).equals(partition)) {
                return place;
            }
        }
    }

    /** Archives the receipts if they are due, and only then takes them out of their register. */
    void move(Key key, Receipts seen) {
        if (!seen.areDue() || moving.size() == MAX_KEYS || !moving.add(key)) {
            return;
        }
        List<Boolean> stored = new ArrayList<>();
        for (Receipts.Receipt receipt : seen.kept()) {
            rewrite(
                    placeOf(key, receipt.id()),
                    _ -> new Receipts(List.of(receipt), Ballot.NONE),
                    isStored -> {
                        stored.add(isStored);
                        if (stored.size() == seen.kept().size()) {
                            takeOut(key, seen, !stored.contains(false));
                        }
                    });
        }
    }

    private void takeOut(Key key, Receipts seen, boolean areAllStored) {
        if (areAllStored) {
            shard.happened(Event.STRONG_RECEIPTS_ARCHIVED);
            rewrite(key, now -> now.archivedUpTo(seen.latest()), _ -> moving.remove(key));
        } else {
            moving.remove(key);
        }
    }

    private void rewrite(Key key, UnaryOperator<Receipts> change, Consumer<Boolean> done) {
        proposers.propose(
                key,
                new RegisterOperation.Rewrite(change),
                Proposers.BACKGROUND_NANOS,
                (outcome, _) -> done.accept(outcome instanceof RegisterResult.Written));
    }
}
