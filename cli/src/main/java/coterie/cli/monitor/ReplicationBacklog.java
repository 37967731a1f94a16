package coterie.cli.monitor;

import coterie.cli.output.TextTable;
import coterie.document.HintsDocument;
import coterie.document.NodeDocument;
import coterie.document.NodeDocument.AntiEntropy;
import coterie.document.NodeDocument.Strong;
import coterie.replication.repair.ScrubStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats the members' pending replication work as tables. They show hints, partitions that need
 * anti-entropy repair, when replicas were last verified, and the state of strong keys if the
 * cluster has any.
 */
final class ReplicationBacklog {

    /** Up to this many members, every holder of hints is printed. */
    private static final int MAX_DETAILED_MEMBERS = 5;

    /** Longer lists of partitions are truncated, and their total count is shown. */
    private static final int MAX_LISTED_PARTITIONS = 6;

    private final List<HintRow> hints = new ArrayList<>();
    private final List<RepairRow> repairs = new ArrayList<>();
    private final List<String> losses = new ArrayList<>();
    private final Map<String, Strong> strongByNode = new LinkedHashMap<>();

    private record HintRow(String holder, HintsDocument.Target hints) {}

    private record RepairRow(
            String id, String unverified, Object keys, @Nullable String verified) {}

    /** Adds a member's response to {@code /v1/node}. */
    void add(String id, NodeDocument node) {
        strongByNode.put(id, node.strong());
        ScrubStatus scrub = node.scrub();
        if (scrub.lost().count() > 0) {
            losses.add(id + " has lost " + scrub.lost().describe());
        }
        node.hints().forEach(target -> hints.add(new HintRow(id, target)));
        AntiEntropy antiEntropy = node.antiEntropy();
        long keys = antiEntropy.lastRound().keysRepaired();
        String verified =
                antiEntropy.neverVerified() > 0
                        ? "not since startup or ring change"
                        : antiEntropy.oldestVerifiedAt();
        repairs.add(new RepairRow(id, partitions(node.unverified()), keys, verified));
    }

    void addUnresponsive(String id) {
        repairs.add(new RepairRow(id, "no response", "-", "-"));
    }

    private static String partitions(List<HintsDocument.Unverified> unverified) {
        if (unverified.isEmpty()) {
            return "none";
        }
        List<String> listed =
                unverified.stream()
                        .limit(MAX_LISTED_PARTITIONS)
                        .map(entry -> entry.target() + "/" + entry.partition())
                        .toList();
        return unverified.size()
                + ": "
                + String.join(" ", listed)
                + (unverified.size() > MAX_LISTED_PARTITIONS ? " …" : "");
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>(hints.isEmpty() ? List.of("no hints") : hintLines());
        lines.add("");
        new TextTable<>(repairs)
                .column("NODE", RepairRow::id)
                .column("UNVERIFIED PARTITIONS", RepairRow::unverified)
                .column("KEYS REPAIRED", RepairRow::keys)
                .column("LAST FULL COMPARISON", RepairRow::verified)
                .lines()
                .forEach(lines::add);
        if (strongByNode.values().stream().anyMatch(Strong::inUse)) {
            lines.add("");
            addStrongKeys(lines);
        }
        if (!losses.isEmpty()) {
            lines.add("");
            lines.addAll(losses);
        }
        return lines;
    }

    private List<String> hintLines() {
        return new TextTable<>(repairs.size() > MAX_DETAILED_MEMBERS ? hintsByTarget() : hints)
                .column("HINTS FOR", row -> row.hints().target())
                .column("HELD BY", HintRow::holder)
                .column("HINTS", row -> row.hints().hints())
                .column("BYTES", row -> row.hints().bytes())
                .column("OLDEST", row -> row.hints().oldestAgeSeconds() + " s")
                .lines();
    }

    private List<HintRow> hintsByTarget() {
        Map<String, List<HintRow>> rows =
                hints.stream()
                        .collect(
                                Collectors.groupingBy(
                                        row -> row.hints().target(),
                                        TreeMap::new,
                                        Collectors.toList()));
        return rows.values().stream().map(ReplicationBacklog::sum).toList();
    }

    private static HintRow sum(List<HintRow> rows) {
        return new HintRow(
                rows.size() == 1 ? rows.getFirst().holder() : rows.size() + " members",
                new HintsDocument.Target(
                        rows.getFirst().hints().target(),
                        rows.stream().mapToLong(row -> row.hints().hints()).sum(),
                        rows.stream().mapToLong(row -> row.hints().bytes()).sum(),
                        rows.stream()
                                .mapToLong(row -> row.hints().oldestAgeSeconds())
                                .max()
                                .orElseThrow()));
    }

    private void addStrongKeys(List<String> lines) {
        new TextTable<>(List.copyOf(strongByNode.entrySet()))
                .column("STRONG KEYS", Map.Entry::getKey)
                .column("ROUNDS", node -> node.getValue().rounds())
                .column("SECOND ROUNDS", node -> node.getValue().secondRounds())
                .column("REFUSED", node -> node.getValue().refusedBallots())
                .column("UNKNOWN", node -> node.getValue().unknownOutcomes())
                .column("WAITING", node -> node.getValue().status().waitingKeys())
                .column("UNREPAIRED", node -> node.getValue().status().unrepairedKeys())
                .column(
                        "PARTITIONS TO LEARN",
                        node -> node.getValue().status().learningPartitions())
                .lines()
                .forEach(lines::add);
        strongByNode.forEach((id, statistics) -> {
            if (statistics.status().lostPartitions() > 0) {
                lines.add(
                        id
                                + " finds too few replicas of "
                                + statistics.status().lostPartitions()
                                + " partitions; if they are permanently lost, see './coterie accept-loss --help'");
            }
        });
    }
}
