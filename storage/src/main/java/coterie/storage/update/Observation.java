package coterie.storage.update;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.map.SeenCounters;
import coterie.storage.version.Attempt;
import coterie.storage.version.KeptExpiry;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a read has seen besides dots. It travels with the read's context to the next write, whose
 * coordinator may no longer have the values that were read.
 *
 * @param writes the {@linkplain Attempt#fingerprint fingerprints} of the values. A write that
 *     replaces them also replaces their other attempts
 * @param finishedMillis the time of the key's latest finished write, or 0. A write that follows
 *     this read can only finish later
 * @param expiry the expiry that a write may keep, or null if there was no plain value
 */
public record Observation(
        List<Long> writes,
        long finishedMillis,
        @Nullable KeptExpiry expiry,
        SeenCounters counters) {

    public static final Observation NONE = new Observation(List.of(), 0, null, SeenCounters.NONE);

    private static final int MAX_WRITES = 8;

    /** A total needs fewer, because no key takes 2^64 increments. */
    private static final int MAX_TOTAL_BYTES = 32;

    private static final int HAS_WRITES = 1;
    private static final int HAS_FINISHED = 2;
    private static final int HAS_LINEAGE = 4;
    private static final int HAS_EXPIRY = 8;
    private static final int HAS_TOUCH = 16;
    private static final int HAS_COUNTERS = 32;

    /** What a client observes in these siblings. */
    public static Observation of(Siblings visible) {
        return of(
                visible,
                SeenCounters.forClient(visible),
                Math.min(visible.finished().latestMillis(), Value.MAX_EXPIRY_MILLIS));
    }

    /**
     * What a node observes in the read that is part of a write. It has no limit on its size, and
     * the write's earlier attempts have not followed it.
     */
    public static Observation withinWrite(Siblings visible) {
        return of(visible, SeenCounters.of(visible, Integer.MAX_VALUE), 0);
    }

    private static Observation of(Siblings visible, SeenCounters counters, long finishedMillis) {
        List<Long> writes = fingerprintsOf(visible.isLargeMap() ? List.of() : visible.values());
        return new Observation(
                writes.size() <= MAX_WRITES ? writes : writes.subList(0, MAX_WRITES),
                finishedMillis,
                KeptExpiry.longestOf(visible),
                counters);
    }

    static List<Long> fingerprintsOf(List<Sibling> siblings) {
        List<Long> fingerprints = List.of();
        for (int i = 0; i < siblings.size(); i++) {
            Attempt tag = siblings.get(i).tag();
            if (tag != null && tag.hasDigest()) {
                fingerprints = fingerprints.isEmpty() ? new ArrayList<>(1) : fingerprints;
                fingerprints.add(tag.fingerprint());
            }
        }
        return fingerprints;
    }

    public boolean isEmpty() {
        return writes.isEmpty() && finishedMillis == 0 && expiry == null && !hasCounters();
    }

    private boolean hasCounters() {
        return !counters.shares().isEmpty() || counters.folds() != 0;
    }

    public Observation withExpiry(@Nullable KeptExpiry kept) {
        return new Observation(writes, finishedMillis, kept, counters);
    }

    /** Writes a byte of flags, and the parts that they announce. */
    public void encode(Output out) {
        boolean expires = expiry != null && expiry.expiresAtMillis() != Value.NEVER;
        boolean isTouched = expiry != null && expiry.touchRevision() > 0;
        out.u8(
                (writes.isEmpty() ? 0 : HAS_WRITES)
                        | (finishedMillis == 0 ? 0 : HAS_FINISHED)
                        | (expiry == null ? 0 : HAS_LINEAGE)
                        | (expires ? HAS_EXPIRY : 0)
                        | (isTouched ? HAS_TOUCH : 0)
                        | (hasCounters() ? HAS_COUNTERS : 0));
        if (!writes.isEmpty()) {
            out.varint(writes.size());
            writes.forEach(out::u64);
        }
        if (finishedMillis != 0) {
            out.varint(finishedMillis);
        }
        if (expiry != null) {
            out.u64(expiry.lineage());
            if (expires) {
                out.varint(expiry.expiresAtMillis());
            }
            if (isTouched) {
                out.varint(expiry.touchRevision());
            }
        }
        if (hasCounters()) {
            out.varint(counters.folds());
            out.varint(counters.shares().size());
            counters.shares()
                    .forEach((origin, seen) -> {
                        byte[] bytes = seen.toByteArray();
                        out.u64(origin);
                        out.varint(bytes.length);
                        out.bytes(bytes);
                    });
        }
    }

    public static Observation decode(Input in) throws MalformedException {
        int flags = in.u8();
        List<Long> writes = new ArrayList<>(1);
        int count = (flags & HAS_WRITES) == 0 ? 0 : in.count(Long.BYTES);
        for (long remaining = requireAtMost(MAX_WRITES, count); remaining > 0; remaining--) {
            writes.add(in.u64());
        }
        long finishedMillis = decodeMillis(in, flags & HAS_FINISHED, 0);
        KeptExpiry expiry = null;
        if ((flags & HAS_LINEAGE) != 0) {
            long lineage = in.u64() | 1;
            long expiresAtMillis = decodeMillis(in, flags & HAS_EXPIRY, Value.NEVER);
            long revision =
                    (flags & HAS_TOUCH) == 0 ? 0 : requireAtMost(Long.MAX_VALUE, in.varint());
            expiry = new KeptExpiry(lineage, revision, expiresAtMillis);
        }
        return new Observation(
                writes,
                finishedMillis,
                expiry,
                (flags & HAS_COUNTERS) == 0 ? SeenCounters.NONE : decodeCounters(in));
    }

    private static SeenCounters decodeCounters(Input in) throws MalformedException {
        long folds = in.varint();
        SortedMap<Long, BigInteger> shares = new TreeMap<>();
        for (int remaining = in.count(Long.BYTES + 2); remaining > 0; remaining--) {
            long origin = in.u64();
            int length = (int) requireAtMost(MAX_TOTAL_BYTES - 1, in.count(1) - 1) + 1;
            shares.put(origin, new BigInteger(in.bytes(length)));
        }
        return new SeenCounters(shares, folds);
    }

    private static long decodeMillis(Input in, int flag, long absent) throws MalformedException {
        return flag == 0 ? absent : requireAtMost(Value.MAX_EXPIRY_MILLIS, in.varint());
    }

    private static long requireAtMost(long max, long number) throws MalformedException {
        if (number < 0 || number > max) {
            throw new MalformedException("a number of an observation is out of range: " + number);
        }
        return number;
    }
}
