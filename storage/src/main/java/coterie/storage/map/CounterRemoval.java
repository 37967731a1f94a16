package coterie.storage.map;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Actor;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.Sibling;
import java.math.BigInteger;
import java.util.Objects;

/**
 * What a removal has seen of one <em>share</em>: a running total or an {@link IdBlock}, which its
 * actor extends under new dots. A later version of the share survives the removal, but counts only
 * what was added since.
 *
 * @param seenCounter the counter of the dot of the removed version
 * @param seen the total of that version, or the number of its ids if it is a block
 */
record CounterRemoval(Share share, long seenCounter, BigInteger seen) {

    /**
     * Identifies a share across its versions.
     *
     * @param origin the dot of its first version
     */
    record Share(String field, Dot origin, boolean isBlock) {}

    static CounterRemoval of(Subtotal removed) {
        return new CounterRemoval(
                removed.share(),
                removed.sibling().dot().counter(),
                removed.entry() != null
                        ? removed.entry().total()
                        : BigInteger.valueOf(Objects.requireNonNull(removed.ids()).size()));
    }

    boolean isIncludedIn(CounterRemoval other) {
        return share.equals(other.share) && seenCounter <= other.seenCounter;
    }

    /** The revision is 0 while the removal waits for the map's expiry, and 1 once it applies. */
    static boolean awaitsExpiry(Sibling sibling) {
        return sibling.value().revision() == 0;
    }

    Content toContent(boolean awaitsExpiry) {
        Output out = new Output();
        out.varint(awaitsExpiry ? 0 : 1);
        out.u8(EntryLayout.COUNTER_REMOVAL);
        out.text(share.field);
        out.u8(share.isBlock ? 1 : 0);
        out.u64(share.origin.actor().incarnation());
        out.varint(share.origin.actor().firstCounter());
        out.varint(share.origin.counter());
        out.varint(seenCounter);
        out.bytes(seen.toByteArray());
        return new Content(Content.MAP_ENTRY_TYPE, out.toBytes());
    }

    static CounterRemoval decode(Sibling sibling) {
        try {
            Input in = new Input(((Content) sibling.value()).bytes());
            in.skip(2);
            String field = in.text();
            boolean isBlock = in.u8() == 1;
            Dot origin = new Dot(new Actor(in.u64(), in.varint()), in.varint());
            return new CounterRemoval(
                    new Share(field, origin, isBlock),
                    in.varint(),
                    new BigInteger(in.bytes(in.remaining())));
        } catch (MalformedException e) {
            throw new IllegalStateException("the removal " + sibling.dot() + " is malformed", e);
        }
    }
}
