package coterie.cli.monitor;

import coterie.document.NodeDocument;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/** The line of {@code status} about backups. */
final class LastBackupLine {

    private LastBackupLine() {}

    /** Shows the oldest of the members' times, so that a backup of some does not stand for all. */
    static String of(Collection<NodeDocument> reports) {
        List<Instant> times = new ArrayList<>();
        List<String> without = new ArrayList<>();
        for (NodeDocument node : reports) {
            if (node.lastBackupAt() == null) {
                without.add(node.id());
            } else {
                times.add(Instant.parse(node.lastBackupAt()));
            }
        }
        if (times.isEmpty()) {
            return "last backup: none recorded";
        }
        return "last backup: "
                + Collections.min(times)
                + (without.isEmpty() ? "" : ", but none of " + String.join(", ", without));
    }
}
