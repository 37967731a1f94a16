package coterie.cluster.register;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored results of a register's writes that had a request id.
 *
 * <p>A receipt is chosen atomically with its write. Every vote carries all receipts, so they move
 * to an archive once there are a few.
 *
 * @param entries the receipts still in the register, oldest first
 * @param archivedUpTo the receipts up to this ballot have moved to the archive
 */
public record Receipts(List<Receipt> entries, Ballot archivedUpTo) {

    public static final Receipts NONE = new Receipts(List.of(), Ballot.NONE);

    public static final int ARCHIVE_THRESHOLD = 8;

    /** Once a register has this many receipts, later rounds add none until some are archived. */
    static final int CAPACITY = 128;

    /**
     * The result of one write.
     *
     * @param ballot the ballot of the round that produced it
     * @param result {@code Written}, {@code ConditionFailed} or {@code NotIncremented}
     */
    public record Receipt(RequestId id, Ballot ballot, RegisterResult result) {}

    public Receipts {
        entries = List.copyOf(entries);
    }

    /**
     * The result to return for a write with this id, or null if the register has no receipt for it.
     */
    public @Nullable RegisterResult resultOf(RequestId id) {
        for (Receipt receipt : entries) {
            if (receipt.id().equals(id)) {
                return receipt.result();
            }
            if (receipt.id().hasSameIdHash(id)) {
                return RegisterResult.IdInUse.ID_IN_USE;
            }
        }
        return null;
    }

    /** The ballot of the newest receipt, whether or not it is archived. */
    public Ballot latestBallot() {
        return entries.isEmpty() ? archivedUpTo : entries.getLast().ballot();
    }

    public boolean shouldArchive() {
        return entries.size() >= ARCHIVE_THRESHOLD;
    }

    /** Whether receipts must be archived before another can be added. */
    public boolean isFull() {
        return entries.size() >= CAPACITY;
    }

    public Receipts plus(Receipt receipt) {
        List<Receipt> extended = new ArrayList<>(entries);
        extended.add(receipt);
        return new Receipts(extended, archivedUpTo);
    }

    /**
     * Returns a copy without the receipts up to the ballot, which must already be in the archive.
     */
    public Receipts withArchivedUpTo(Ballot ballot) {
        return new Receipts(
                entries.stream().filter(receipt -> receipt.ballot().isAbove(ballot)).toList(),
                Ballot.max(archivedUpTo, ballot));
    }
}
