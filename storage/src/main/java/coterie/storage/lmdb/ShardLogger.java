package coterie.storage.lmdb;

import java.util.ResourceBundle;
import org.jspecify.annotations.Nullable;

/** A logger that prefixes each message of a storage engine with the shard's name. */
record ShardLogger(String shard, System.Logger log) implements System.Logger {

    @Override
    public String getName() {
        return log.getName();
    }

    @Override
    public boolean isLoggable(Level level) {
        return log.isLoggable(level);
    }

    @Override
    public void log(
            Level level,
            @Nullable ResourceBundle bundle,
            String message,
            @Nullable Throwable thrown) {
        log.log(level, bundle, shard + ": " + message, thrown);
    }

    @Override
    public void log(
            Level level,
            @Nullable ResourceBundle bundle,
            String message,
            @Nullable Object @Nullable ... parameters) {
        log.log(level, bundle, shard + ": " + message, parameters);
    }
}
