package coterie.storage.version;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * A key's recent writes that have taken effect but left no value: deletes, touches, and values that
 * have been replaced. A resend of such a write has nothing to do, and a late copy of such a value
 * is dropped.
 *
 * <p>It holds the {@linkplain Attempt#fingerprint fingerprints} of the latest writes, and the time
 * of the latest one that it has dropped. A resend that cannot be told from a dropped write fails,
 * so the limits affect only availability. It is immutable, and {@link #merge} is commutative,
 * associative and idempotent.
 */
public final class FinishedWrites {

    public static final FinishedWrites NONE = new FinishedWrites(new long[0], 0);

    public static final int MAX_WRITES = 16;

    /** A write is dropped once another finishes this much later. Clients resend much sooner. */
    public static final long RETENTION_MILLIS = 120_000;

    private static final int MIN_WRITE_BYTES = 1 + Long.BYTES;

    /** The time and the fingerprint of each write, in descending order. */
    private final long[] writes;

    private final long droppedMillis;

    private FinishedWrites(long[] writes, long droppedMillis) {
        this.writes = writes;
        this.droppedMillis = droppedMillis;
    }

    public boolean isEmpty() {
        return writes.length == 0;
    }

    /** When the latest write finished, or 0. */
    public long latestMillis() {
        return isEmpty() ? 0 : writes[0];
    }

    /** Whether a write that finished after this time may be missing. */
    public boolean hasDroppedAfter(long millis) {
        return droppedMillis > millis;
    }

    public boolean contains(Attempt attempt) {
        return attempt.hasDigest() && contains(attempt.fingerprint(), -1L);
    }

    /** Whether it has a write with the attempt's id, but possibly with another digest. */
    public boolean containsIdOf(Attempt attempt) {
        return attempt.hasDigest() && contains(attempt.fingerprint(), ~(long) Attempt.DIGEST_MASK);
    }

    private boolean contains(long fingerprint, long mask) {
        for (int i = 1; i < writes.length; i += 2) {
            if (((writes[i] ^ fingerprint) & mask) == 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * Adds writes that finish now. They count as later than the others, whatever the clocks say.
     */
    public FinishedWrites plus(List<Long> fingerprints, long nowMillis) {
        long millis = Math.max(nowMillis, latestMillis() + 1);
        FinishedWrites extended = this;
        for (long fingerprint : fingerprints) {
            if (!extended.contains(fingerprint, -1L)) {
                extended = extended.merge(new FinishedWrites(new long[] {millis, fingerprint}, 0));
            }
        }
        return extended;
    }

    public FinishedWrites merge(FinishedWrites other) {
        if (isEmpty() || other.isEmpty()) {
            return isEmpty() ? other : this;
        }
        long[] merged = new long[Math.min(2 * MAX_WRITES, writes.length + other.writes.length)];
        long oldestMillis = Math.max(writes[0], other.writes[0]) - RETENTION_MILLIS;
        long dropped = Math.max(droppedMillis, other.droppedMillis);
        int size = 0;
        for (int i = 0, j = 0; i < writes.length || j < other.writes.length; size += 2) {
            int order =
                    i == writes.length
                            ? -1
                            : j == other.writes.length ? 1 : compare(writes, i, other.writes, j);
            long[] source = order >= 0 ? writes : other.writes;
            int index = order >= 0 ? i : j;
            if (size == merged.length || source[index] < oldestMillis) {
                dropped = Math.max(dropped, source[index]);
                break;
            }
            merged[size] = source[index];
            merged[size + 1] = source[index + 1];
            i += order >= 0 ? 2 : 0;
            j += order <= 0 ? 2 : 0;
        }
        return new FinishedWrites(
                size == merged.length ? merged : Arrays.copyOf(merged, size), dropped);
    }

    private static int compare(long[] first, int i, long[] second, int j) {
        int byTime = Long.compare(first[i], second[j]);
        return byTime != 0 ? byTime : Long.compare(first[i + 1], second[j + 1]);
    }

    /** Visits the numbers that identify this state. */
    public void forEachWord(LongConsumer visitor) {
        visitor.accept(droppedMillis);
        for (long word : writes) {
            visitor.accept(word);
        }
    }

    /**
     * Must not be empty. Each time but the first is written as its distance from the one before.
     */
    public void encode(Output out) {
        out.varint(writes.length / 2);
        for (int i = 0; i < writes.length; i += 2) {
            out.varint(i == 0 ? writes[0] : writes[i - 2] - writes[i]);
            out.u64(writes[i + 1]);
        }
        out.varint(droppedMillis);
    }

    public static FinishedWrites decode(Input in) throws MalformedException {
        long[] writes = new long[2 * in.count(MIN_WRITE_BYTES)];
        boolean isValid = writes.length > 0 && writes.length <= 2 * MAX_WRITES;
        for (int i = 0; i < writes.length; i += 2) {
            writes[i] = i == 0 ? in.varint() : writes[i - 2] - in.varint();
            writes[i + 1] = in.u64();
            isValid &= writes[i] > 0 && (i == 0 || compare(writes, i - 2, writes, i) > 0);
        }
        long droppedMillis = in.varint();
        if (!isValid || droppedMillis < 0) {
            throw new MalformedException("the finished writes are not in their canonical form");
        }
        return new FinishedWrites(writes, droppedMillis);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof FinishedWrites that
                && droppedMillis == that.droppedMillis
                && Arrays.equals(writes, that.writes);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(writes) + Long.hashCode(droppedMillis);
    }

    @Override
    public String toString() {
        return "finished" + Arrays.toString(writes) + " since " + droppedMillis;
    }
}
