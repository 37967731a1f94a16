package coterie.cli.options;

import coterie.http.admin.BackupRoutes;
import java.util.Map;
import picocli.CommandLine.Option;

/** The options that {@code backup} and {@code backup-all} pass to the nodes. */
public final class BackupOptions {

    @Option(
            names = "--prefer-backup",
            description =
                    "if the backup fills a node's disk, let that node reject writes until the backup"
                            + " ends; default: abort the backup")
    private boolean isPreferred;

    public Map<String, String> headers() {
        return isPreferred ? Map.of(BackupRoutes.PREFER_HEADER, "true") : Map.of();
    }
}
