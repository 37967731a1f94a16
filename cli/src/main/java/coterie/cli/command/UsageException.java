package coterie.cli.command;

import org.jspecify.annotations.Nullable;

/** Thrown if the arguments of the running command are invalid. It then exits with status 2. */
public final class UsageException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public UsageException(@Nullable String message) {
        super(message);
    }

    public UsageException(@Nullable String message, Exception cause) {
        super(message, cause);
    }
}
