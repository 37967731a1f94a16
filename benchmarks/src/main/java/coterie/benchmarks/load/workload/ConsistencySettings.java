package coterie.benchmarks.load.workload;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The consistency settings of each request, as values of {@code Coterie-} headers. An omitted
 * setting takes the bucket's default.
 *
 * @param isStrong whether requests go to strong keys, which accept no setting but the timeout
 */
public record ConsistencySettings(Map<Setting, String> values, boolean isStrong) {

    /** The settings, by their names on the command line. */
    public enum Setting {
        /** Replicas of each key. */
        n("Coterie-N", true, true),
        /** Replies that a read waits for. */
        r("Coterie-R", true, false),
        /** Acknowledgements that a write waits for. */
        w("Coterie-W", false, true),
        /** Strict or sloppy. */
        quorum("Coterie-Quorum", true, true),
        /** Whether a write replaces the stored values, instead of sending a context. */
        overwrite("Coterie-Overwrite", false, true),
        /** The node's timeout for a request, in milliseconds. */
        timeoutMs("Coterie-Timeout-Ms", true, true);

        private final String header;
        private final boolean appliesToReads;
        private final boolean appliesToWrites;

        Setting(String header, boolean appliesToReads, boolean appliesToWrites) {
            this.header = header;
            this.appliesToReads = appliesToReads;
            this.appliesToWrites = appliesToWrites;
        }

        private boolean appliesTo(ClientOperation.Kind kind) {
            return kind == ClientOperation.Kind.READ ? appliesToReads : appliesToWrites;
        }
    }

    /** Uses the bucket's defaults for all settings. */
    public static final ConsistencySettings DEFAULTS = new ConsistencySettings(Map.of(), false);

    /** Returns a copy with one setting changed, or this object if the value is null. */
    public ConsistencySettings with(Setting setting, @Nullable String value) {
        if (value == null) {
            return this;
        }
        Map<Setting, String> changed = new TreeMap<>(values);
        changed.put(setting, value);
        return new ConsistencySettings(changed, isStrong);
    }

    /** Returns a copy for strong keys (true) or ordinary keys (false). */
    public ConsistencySettings withStrong(boolean strong) {
        return new ConsistencySettings(values, strong);
    }

    /** The header lines for a request of the given kind. */
    public String headers(ClientOperation.Kind kind) {
        StringBuilder lines = new StringBuilder();
        for (Setting setting : Setting.values()) {
            String value = values.get(setting);
            if (value != null
                    && setting.appliesTo(kind)
                    && (!isStrong || setting == Setting.timeoutMs)) {
                lines.append(setting.header).append(": ").append(value).append("\r\n");
            }
        }
        return lines.toString();
    }
}
