package coterie.simulator.cluster;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The guarantees that the cluster has given for one key: the writes that it acknowledged, and those
 * that majority reads returned.
 *
 * <p>The guarantees that apply to a request are fixed when it starts. Later ones do not constrain
 * its response.
 */
final class KeyGuarantees {

    private final KeyHistory history;
    private final Violations violations;
    private final List<AcknowledgedWrite> acknowledgedWrites = new ArrayList<>();
    private final List<CompletedRead> completedReads = new ArrayList<>();

    KeyGuarantees(KeyHistory history, Violations violations) {
        this.history = history;
        this.violations = violations;
    }

    private record AcknowledgedWrite(Write write, int n, int w) {}

    private record CompletedRead(BitSet knownWrites, int n, int r) {}

    /**
     * The writes that a response must reflect.
     *
     * @param written the writes acknowledged by a quorum that must intersect the request's own
     * @param returned the writes returned by earlier majority reads whose quorums intersect it
     */
    record RequiredWrites(BitSet written, BitSet returned) {}

    /** What a read that begins now must show. */
    RequiredWrites requiredWrites(int n, int r) {
        BitSet written = new BitSet();
        for (AcknowledgedWrite ack : acknowledgedWrites) {
            if (quorumsIntersect(ack.n(), ack.w(), n, r)) {
                written.set(ack.write().index());
            }
        }
        BitSet returned = new BitSet();
        for (CompletedRead read : completedReads) {
            if (2 * read.r() > read.n() && quorumsIntersect(read.n(), read.r(), n, r)) {
                returned.or(read.knownWrites());
            }
        }
        return new RequiredWrites(written, returned);
    }

    /**
     * Whether any two such quorums share a replica: all lie among the first nodes of one list, as
     * many as the larger N.
     */
    private static boolean quorumsIntersect(int n, int count, int otherN, int otherCount) {
        return count + otherCount > Math.max(n, otherN);
    }

    /**
     * A disk was put back as an older copy, and its replica does not know what it has forgotten: no
     * read can count any more on the quorums of the time before. All is still due at the end.
     */
    void invalidateQuorums() {
        acknowledgedWrites.replaceAll(ack -> new AcknowledgedWrite(ack.write(), ack.n(), 0));
        completedReads.replaceAll(read -> new CompletedRead(read.knownWrites(), read.n(), 0));
    }

    /** Checks an answer. */
    void check(RequiredWrites required, BitSet knownWrites, String reader) {
        requireAll(required.written(), knownWrites, Rule.NO_STALE_READ, reader);
        requireAll(required.returned(), knownWrites, Rule.NO_READ_GOES_BACK, reader);
    }

    /**
     * Checks what is left at the end: all that was acknowledged and, since replicas show only what
     * is on their disks, all that any read has shown.
     */
    void checkFinalState(BitSet knownWrites) {
        requireAll(guaranteedWrites(), knownWrites, Rule.NO_WRITE_LOST, "the healed cluster");
    }

    /** All that was acknowledged or shown. */
    BitSet guaranteedWrites() {
        BitSet writes = new BitSet();
        acknowledgedWrites.forEach(ack -> writes.set(ack.write().index()));
        completedReads.forEach(read -> writes.or(read.knownWrites()));
        return writes;
    }

    private void requireAll(BitSet required, BitSet knownWrites, Rule rule, String reader) {
        BitSet missing = history.withoutPurged(required);
        missing.andNot(knownWrites);
        violations.require(
                missing.isEmpty(),
                rule,
                reader + " misses " + history.describe(missing) + " of " + history.key());
    }

    void recordAcknowledgedWrite(Write write, int n, int w) {
        acknowledgedWrites.add(new AcknowledgedWrite(write, n, w));
    }

    /** A read has shown these. */
    void recordRead(int n, int r, BitSet knownWrites) {
        completedReads.add(new CompletedRead(knownWrites, n, r));
    }
}
