package coterie.storage.map;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Actor;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import java.util.ArrayList;
import java.util.List;

/** Identifies one total of a counter, as it is before or after a fold. */
public record TotalVersion(Dot dot, long revision) {

    private static final int MIN_BYTES = Long.BYTES + 3;

    static TotalVersion of(Sibling total) {
        return new TotalVersion(total.dot(), total.value().revision());
    }

    public static void encode(Output out, List<TotalVersion> totals) {
        out.varint(totals.size());
        for (TotalVersion total : totals) {
            Actor actor = total.dot.actor();
            out.u64(actor.incarnation());
            out.varint(actor.birth());
            out.varint(total.dot.counter() - actor.birth());
            out.varint(total.revision);
        }
    }

    public static List<TotalVersion> decode(Input in) throws MalformedException {
        List<TotalVersion> totals = new ArrayList<>();
        try {
            for (int left = in.count(MIN_BYTES); left > 0; left--) {
                Actor actor = new Actor(in.u64(), in.varint());
                totals.add(
                        new TotalVersion(new Dot(actor, actor.birth() + in.varint()), in.varint()));
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        return totals;
    }
}
