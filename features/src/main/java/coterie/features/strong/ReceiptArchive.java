package coterie.features.strong;

import coterie.cluster.environment.Event;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RequestId;
import coterie.cluster.shard.ShardContext;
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
 * Archives receipts, the stored results of writes with a request id, that no longer fit in their
 * key's register. Each receipt gets a register of its own. That register has no value, so it is
 * purged like a tombstone once it is old enough.
 */
final class ReceiptArchive {

    private static final int MAX_CONCURRENT_KEYS = 16;

    private static final String BUCKET = Key.INTERNAL_BUCKET_PREFIX + "receipts";

    private final ShardContext shard;
    private final Proposers proposers;
    private final Set<Key> inProgress = new HashSet<>();

    ReceiptArchive(ShardContext shard, Proposers proposers) {
        this.shard = shard;
        this.proposers = proposers;
    }

    /**
     * The key under which a receipt is archived. It is in the original key's partition, so that the
     * same replicas hold both.
     */
    Key archiveKeyOf(Key key, RequestId id) {
        PartitionId partition = shard.rings().partitionOf(key);
        for (int salt = 0; ; salt++) {
            ByteBuffer keyBytes = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES);
            Key archiveKey =
                    Key.of(
                            BUCKET,
                            keyBytes.putLong(id.idHashHigh())
                                    .putLong(id.idHashLow())
                                    .putInt(salt)
                                    .array());
            if (shard.rings().partitionOf(archiveKey).equals(partition)) {
                return archiveKey;
            }
        }
    }

    /**
     * Archives the receipts if enough have accumulated, and only then removes them from their
     * register.
     */
    void archiveIfNeeded(Key key, Receipts receipts) {
        if (!receipts.shouldArchive()
                || inProgress.size() == MAX_CONCURRENT_KEYS
                || !inProgress.add(key)) {
            return;
        }
        List<Boolean> results = new ArrayList<>();
        for (Receipts.Receipt receipt : receipts.entries()) {
            rewrite(
                    archiveKeyOf(key, receipt.id()),
                    _ -> new Receipts(List.of(receipt), Ballot.NONE),
                    isStored -> {
                        results.add(isStored);
                        if (results.size() == receipts.entries().size()) {
                            removeFromRegister(key, receipts, !results.contains(false));
                        }
                    });
        }
    }

    private void removeFromRegister(Key key, Receipts receipts, boolean areAllStored) {
        if (areAllStored) {
            shard.recordEvent(Event.STRONG_RECEIPTS_ARCHIVED);
            rewrite(
                    key,
                    current -> current.withArchivedUpTo(receipts.latestBallot()),
                    _ -> inProgress.remove(key));
        } else {
            inProgress.remove(key);
        }
    }

    private void rewrite(Key key, UnaryOperator<Receipts> change, Consumer<Boolean> onResult) {
        proposers.propose(
                key,
                new RegisterOperation.Rewrite(change),
                Proposers.BACKGROUND_TIMEOUT_NANOS,
                (outcome, _) -> onResult.accept(outcome instanceof RegisterResult.Written));
    }
}
