package coterie.simulator.check;

import coterie.ring.NodeId;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Value;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A write to which a replica has assigned a dot.
 *
 * @param index its position among its key's writes, in the order in which their dots were issued
 * @param dot its identity in the cluster
 * @param value what was written
 * @param context the context that the client sent
 * @param coordinator the node that issued the dot
 * @param atNanos when the dot was issued
 * @param superseded the indices of the writes that the client's context covered or, without a
 *     context, that the coordinator held
 * @param causalPast the indices of all writes that it superseded, directly or transitively
 */
public record Write(
        int index,
        Dot dot,
        Value value,
        @Nullable CausalContext context,
        NodeId coordinator,
        long atNanos,
        BitSet superseded,
        BitSet causalPast) {

    @Override
    public String toString() {
        return "#" + index + " " + NamedValues.nameOf(value) + " (" + dot + ")";
    }
}
