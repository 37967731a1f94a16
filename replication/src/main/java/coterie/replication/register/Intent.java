package coterie.replication.register;

import coterie.storage.version.Content;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * A transaction's claim on a key. It keeps all other writes out, and the transaction's record says
 * whether it counts.
 *
 * @param id of the transaction
 * @param attempt which of its tries made the claim; the version of all that this try writes
 * @param next what the key becomes, or null where it is only checked
 */
public record Intent(String id, Version attempt, @Nullable Value next) {

    Intent outline() {
        return next instanceof Content ? new Intent(id, attempt, State.LEFT_OUT) : this;
    }
}
