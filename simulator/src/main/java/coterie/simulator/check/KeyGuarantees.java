package coterie.simulator.check;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/**
 * The guarantees that the cluster has given for one key: the writes that it acknowledged, and those
 * that majority reads returned.
 *
 * <p>The guarantees that apply to a request are fixed when it starts. Later ones do not constrain
 * its response. A quorum constrains only quorums of the same <em>scope</em>: a region, or {@link
 * #GLOBAL}.
 */
public final class KeyGuarantees {

    public static final String GLOBAL = "";

    private final KeyHistory history;
    private final Violations violations;
    private final List<AcknowledgedWrite> acknowledgedWrites = new ArrayList<>();
    private final List<CompletedRead> completedReads = new ArrayList<>();

    public KeyGuarantees(KeyHistory history, Violations violations) {
        this.history = history;
        this.violations = violations;
    }

    private record AcknowledgedWrite(Write write, int n, int w, String scope) {}

    private record CompletedRead(BitSet knownWrites, int n, int r, String scope) {}

    /**
     * The writes that a response must reflect.
     *
     * @param written the writes acknowledged by a quorum that must intersect the request's own
     * @param returned the writes returned by earlier majority reads whose quorums intersect it
     */
    public record RequiredWrites(BitSet written, BitSet returned) {}

    /** Returns the writes that a read starting now must reflect. */
    public RequiredWrites requiredWrites(int n, int r, String scope) {
        BitSet written = new BitSet();
        for (AcknowledgedWrite ack : acknowledgedWrites) {
            if (ack.scope().equals(scope) && quorumsIntersect(ack.n(), ack.w(), n, r)) {
                written.set(ack.write().index());
            }
        }
        BitSet returned = new BitSet();
        for (CompletedRead read : completedReads) {
            if (read.scope().equals(scope)
                    && 2 * read.r() > read.n()
                    && quorumsIntersect(read.n(), read.r(), n, r)) {
                returned.or(read.knownWrites());
            }
        }
        return new RequiredWrites(written, returned);
    }

    /**
     * Whether two quorums of these sizes must share a replica. Both are drawn from the first {@code
     * max(n, otherN)} nodes of the same preference list.
     */
    private static boolean quorumsIntersect(int n, int count, int otherN, int otherCount) {
        return count + otherCount > Math.max(n, otherN);
    }

    /**
     * Called after a disk rollback that its node may not detect. Reads can no longer rely on
     * earlier quorums, but all guaranteed writes must still exist at the end of the run.
     */
    public void invalidateQuorums() {
        invalidateQuorums(_ -> true);
    }

    /** Like {@link #invalidateQuorums()}, for the local quorums of one region. */
    public void invalidateQuorums(String region) {
        invalidateQuorums(region::equals);
    }

    private void invalidateQuorums(Predicate<String> isAffected) {
        acknowledgedWrites.replaceAll(ack ->
                isAffected.test(ack.scope())
                        ? new AcknowledgedWrite(ack.write(), ack.n(), 0, ack.scope())
                        : ack);
        completedReads.replaceAll(read ->
                isAffected.test(read.scope())
                        ? new CompletedRead(read.knownWrites(), read.n(), 0, read.scope())
                        : read);
    }

    /** Checks that a response reflects the required writes. */
    public void check(RequiredWrites required, BitSet knownWrites, String reader) {
        requireAll(required.written(), knownWrites, Rule.NO_STALE_READ, reader);
        requireAll(required.returned(), knownWrites, Rule.NO_READ_GOES_BACK, reader);
    }

    /**
     * Checks that every acknowledged write has survived. Every write that a read returned must
     * survive too, because replicas return only durable data.
     */
    public void checkFinalState(BitSet knownWrites) {
        requireAll(guaranteedWrites(), knownWrites, Rule.NO_WRITE_LOST, "the healed cluster");
    }

    public BitSet acknowledgedWrites() {
        BitSet writes = new BitSet();
        acknowledgedWrites.forEach(ack -> writes.set(ack.write().index()));
        return writes;
    }

    /** All writes that were acknowledged or returned by a read. */
    public BitSet guaranteedWrites() {
        BitSet writes = acknowledgedWrites();
        completedReads.forEach(read -> writes.or(read.knownWrites()));
        return writes;
    }

    private void requireAll(BitSet required, BitSet knownWrites, Rule rule, String reader) {
        BitSet missing = history.withoutPurged(required);
        missing.andNot(knownWrites);
        violations.require(
                missing.isEmpty(),
                rule,
                reader
                        + " is missing the writes "
                        + history.describe(missing)
                        + " of "
                        + history.key());
    }

    public void recordAcknowledgedWrite(Write write, int n, int w, String scope) {
        acknowledgedWrites.add(new AcknowledgedWrite(write, n, w, scope));
    }

    public void recordRead(int n, int r, String scope, BitSet knownWrites) {
        completedReads.add(new CompletedRead(knownWrites, n, r, scope));
    }
}
