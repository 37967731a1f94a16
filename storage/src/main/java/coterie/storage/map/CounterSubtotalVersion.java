package coterie.storage.map;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Actor;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import java.util.ArrayList;
import java.util.List;

/**
 * Identifies one version of a subtotal of a map's counter. When {@link CounterFolding} adds other
 * subtotals into it, its dot stays the same and its revision increases.
 */
public record CounterSubtotalVersion(Dot dot, long revision) {

    private static final int MIN_BYTES = Long.BYTES + 3;

    static CounterSubtotalVersion of(Sibling subtotal) {
        return new CounterSubtotalVersion(subtotal.dot(), subtotal.value().revision());
    }

    public static void encode(Output out, List<CounterSubtotalVersion> subtotals) {
        out.varint(subtotals.size());
        for (CounterSubtotalVersion subtotal : subtotals) {
            Actor actor = subtotal.dot.actor();
            out.u64(actor.incarnation());
            out.varint(actor.firstCounter());
            out.varint(subtotal.dot.counter() - actor.firstCounter());
            out.varint(subtotal.revision);
        }
    }

    public static List<CounterSubtotalVersion> decode(Input in) throws MalformedException {
        List<CounterSubtotalVersion> subtotals = new ArrayList<>();
        try {
            for (int remaining = in.count(MIN_BYTES); remaining > 0; remaining--) {
                Actor actor = new Actor(in.u64(), in.varint());
                subtotals.add(
                        new CounterSubtotalVersion(
                                new Dot(actor, actor.firstCounter() + in.varint()), in.varint()));
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        return subtotals;
    }
}
