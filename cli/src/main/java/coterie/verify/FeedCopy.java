package coterie.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.client.ChangeOptions;
import coterie.client.ChangePage;
import coterie.client.Versioned;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A copy of the keys with a prefix, built from a change feed alone. Not thread-safe. */
final class FeedCopy {
    private final BiFunction<String, ChangeOptions, ChangePage<byte[]>> readFeed;
    private final Function<String, Versioned<byte[]>> readKey;
    private final Function<Versioned<byte[]>, String> readVersion;
    private final ChangeOptions options;
    private final Map<String, String> versions = new TreeMap<>();
    private String cursor = ChangePage.START;

    FeedCopy(
            BiFunction<String, ChangeOptions, ChangePage<byte[]>> readFeed,
            Function<String, Versioned<byte[]>> readKey,
            Function<Versioned<byte[]>, String> readVersion,
            String prefix) {
        this.readVersion = readVersion;
        this.readFeed = readFeed;
        this.readKey = readKey;
        this.options = ChangeOptions.DEFAULT.prefix(prefix);
    }

    /** Reads the next page of the feed and applies it to the copy. */
    void applyNextPage() {
        ChangePage<byte[]> page = readFeed.apply(cursor, options);
        page.events().forEach(event -> versions.put(event.key(), versionOf(event)));
        cursor = page.cursor();
    }

    private String versionOf(Versioned<byte[]> state) {
        return state.value()
                .map(value -> readVersion.apply(state) + " " + new String(value, UTF_8))
                .orElse("");
    }

    /**
     * Describes how the key differs between the copy and the bucket, even after one more page of
     * the feed. Returns null if they agree.
     */
    @Nullable String describeDifference(String key) {
        String copied = versions.getOrDefault(key, "");
        String stored = versionOf(readKey.apply(key));
        if (copied.equals(stored)) {
            return null;
        }
        applyNextPage();
        copied = versions.getOrDefault(key, "");
        return copied.equals(stored)
                ? null
                : key + " is '" + stored + "', but '" + copied + "' in the feed";
    }
}
