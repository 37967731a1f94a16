package coterie.storage.map;

import java.math.BigInteger;
import java.util.List;
import java.util.Objects;

/**
 * The set of request ids that have been counted for one counter. It uses open addressing, because a
 * read may add hundreds of thousands of ids.
 */
final class CountedIds {

    /** Marks a slot as used. */
    private static final long USED = 1L << Integer.SIZE;

    /** Two elements for each slot: the high part of a hash, and its low part with the mark. */
    private final long[] slots;

    private final long[] amounts;

    /** Creates an empty set with room for the ids of these subtotals. */
    CountedIds(List<Subtotal> totals) {
        int count = 0;
        for (Subtotal total : totals) {
            count += total.ids() == null ? 0 : total.ids().size();
        }
        slots = new long[2 * (count + count / 2 + 1)];
        amounts = new long[Math.min(count, IdBlock.MAX_IDS)];
    }

    /** Adds the ids of the subtotals, and returns their sum without the ids counted before. */
    BigInteger count(List<Subtotal> totals) {
        BigInteger sum = BigInteger.ZERO;
        // The halves of the amounts are summed separately, so that neither sum overflows.
        long highSum = 0;
        long lowSum = 0;
        for (Subtotal total : totals) {
            IdBlock ids = total.ids();
            if (ids == null) {
                sum = sum.add(Objects.requireNonNull(total.entry()).total());
                continue;
            }
            ids.readAmounts(amounts);
            for (int i = 0; i < ids.size(); i++) {
                if (add(ids.hashHigh(i), markedLow(ids, i))) {
                    highSum += amounts[i] >> Integer.SIZE;
                    lowSum += Integer.toUnsignedLong((int) amounts[i]);
                }
            }
        }
        return sum.add(BigInteger.valueOf(highSum).shiftLeft(Integer.SIZE))
                .add(BigInteger.valueOf(lowSum));
    }

    boolean containsAnyOf(Subtotal total) {
        IdBlock ids = total.ids();
        for (int i = 0; ids != null && i < ids.size(); i++) {
            if (slots[find(ids.hashHigh(i), markedLow(ids, i)) + 1] != 0) {
                return true;
            }
        }
        return false;
    }

    private static long markedLow(IdBlock ids, int index) {
        return USED | Integer.toUnsignedLong(ids.hashLow(index));
    }

    private boolean add(long high, long low) {
        int slot = find(high, low);
        boolean isNew = slots[slot + 1] == 0;
        slots[slot] = high;
        slots[slot + 1] = low;
        return isNew;
    }

    /**
     * Returns the slot of an id, or the free slot for it. The table's size is part of the hash, so
     * that a client cannot choose request ids that cluster and make reads slow.
     */
    private int find(long high, long low) {
        int slot = 2 * (int) Math.unsignedMultiplyHigh(high * (slots.length + 1), slots.length / 2);
        while (slots[slot + 1] != 0 && (slots[slot] != high || slots[slot + 1] != low)) {
            slot = slot + 2 == slots.length ? 0 : slot + 2;
        }
        return slot;
    }
}
