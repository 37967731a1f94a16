package coterie.cli.backup;

import coterie.cli.api.ProblemException;
import coterie.server.backup.BackupReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects what a backup is known to lack, or rejects the first such gap. */
final class BackupGaps {

    static final int MAX_NAMES = 20;

    /** A partition's description is long, and says little about the data. */
    private static final int MAX_PARTITIONS = 3;

    private final boolean areAllowed;
    private final Map<String, Offenders> byProblem = new LinkedHashMap<>();

    private static final class Offenders {
        final List<String> names = new ArrayList<>();
        long unnamed;
    }

    BackupGaps(boolean areAllowed) {
        this.areAllowed = areAllowed;
    }

    /** Adds the gaps that are known before any key is read. */
    void addPartitions(BackupReader reader) {
        add("partitions have lost unknown keys to corruption", reader.lostRanges(), MAX_NAMES);
        add(
                "buckets may lack acknowledged writes that only the missing members "
                        + reader.membersWithoutBackup()
                        + " store",
                reader.incompleteBuckets(),
                MAX_NAMES);
        add(
                "strong keys and tables have too few usable replicas, so they may be missing"
                        + " or outdated, and transactions partial",
                reader.unconfirmedPartitions().stream()
                        .map(partition -> "partition " + partition)
                        .toList(),
                MAX_PARTITIONS);
    }

    void addKey(String problem, String key) {
        add(problem, List.of(key), MAX_NAMES);
    }

    private void add(String problem, List<String> names, int maxNames) {
        for (String name : names) {
            Offenders offenders = byProblem.computeIfAbsent(problem, _ -> new Offenders());
            if (offenders.names.size() < maxNames) {
                offenders.names.add(name);
            } else {
                offenders.unnamed++;
            }
        }
        if (!areAllowed && !names.isEmpty()) {
            throw new ProblemException(
                    "incomplete: "
                            + describe().getFirst()
                            + "; use --allow-missing to back up the rest");
        }
    }

    /** Returns one line for each kind of gap. */
    List<String> describe() {
        List<String> lines = new ArrayList<>();
        byProblem.forEach((problem, offenders) -> {
            String more = offenders.unnamed == 0 ? "" : "; and " + offenders.unnamed + " more";
            lines.add(problem + " (" + String.join("; ", offenders.names) + more + ")");
        });
        return lines;
    }
}
