package coterie.storage.core.tables;

import coterie.storage.scan.ShardTable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Signals that the tables cannot be trusted, so that the shard must stop. */
public final class CorruptShardException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public CorruptShardException(String problem) {
        super(problem);
    }

    public CorruptShardException(String problem, Throwable cause) {
        super(problem, cause);
    }

    public CorruptShardException(ShardTable table, String problem) {
        super("the table " + table.tableName() + " " + problem);
    }

    static CorruptShardException wrongKeys(ShardTable table) {
        return new CorruptShardException(table, "lacks a row, or has one that was not stored");
    }

    /** Whether the cause is an I/O error while reading the tables, which may be temporary. */
    public boolean isReadError() {
        return getCause() instanceof CorruptShardException cause
                ? cause.isReadError()
                : getCause() instanceof IOException;
    }

    /** Returns the corruption that caused an error, or null. */
    public static @Nullable CorruptShardException causeOf(@Nullable Throwable error) {
        return switch (error) {
            case null -> null;
            case CorruptShardException corruption -> corruption;
            default -> causeOf(error.getCause());
        };
    }
}
