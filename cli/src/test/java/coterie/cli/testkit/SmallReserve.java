package coterie.cli.testkit;

import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import java.util.Map;

/**
 * Shrinks the disk reserve of test nodes. By default, each new shard writes and syncs 16 MiB of
 * random bytes, which only a test of a full disk needs.
 */
public final class SmallReserve {

    private static final String SIZE = "64KiB";

    /** For a child process. Its flags take precedence. */
    public static final Map<String, String> VARIABLES = Map.of("COTERIE_STORAGE_RESERVE", SIZE);

    private SmallReserve() {}

    public static Settings settings(SettingSources sources) {
        return Settings.from(sources.flag(Setting.STORAGE_RESERVE, SIZE));
    }
}
