package coterie.cluster.register;

import coterie.storage.version.Content;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/** What a write of a register keeps of the value that it replaces. */
public enum Kept {
    NOTHING,
    EXPIRY,

    /** The write is a touch: only its expiry counts. */
    CONTENT;

    /** The value that the write stores. */
    public Value combine(Value written, @Nullable Content current) {
        if (current == null || !(written instanceof Content content)) {
            return written;
        }
        return switch (this) {
            case NOTHING -> written;
            case EXPIRY -> content.expiringAt(current.expiresAtMillis());
            case CONTENT -> current.expiringAt(content.expiresAtMillis());
        };
    }
}
