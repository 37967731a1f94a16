package coterie.cli.monitor;

import coterie.cli.output.TextTable;
import coterie.http.document.HintsDocument;
import coterie.http.document.NodeDocument;
import coterie.http.document.NodeDocument.AntiEntropy;
import coterie.http.document.NodeDocument.Strong;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Formats the members' pending replication work as tables. They show hints, partitions that need
 * anti-entropy repair, when replicas were last verified, and the state of strong keys if the
 * cluster has any.
 */
final class ReplicationBacklog {

    /** So many partitions are named; a longer list says less at a glance than its length. */
    private static final int NAMED_PARTITIONS = 6;

    private final List<Held> hints = new ArrayList<>();
    private final List<Repair> repairs = new ArrayList<>();
    private final Map<String, @Nullable Strong> strong = new LinkedHashMap<>();

    private record Held(String holder, HintsDocument.Target hints) {}

    private record Repair(String id, String unverified, Object keys, @Nullable String verified) {}

    /** Takes in a member's response to {@code /v1/node}. */
    void add(String id, NodeDocument node) {
        strong.put(id, node.strong());
        node.hints().forEach(target -> hints.add(new Held(id, target)));
        AntiEntropy antiEntropy = node.antiEntropy();
        long keys = antiEntropy.lastRound().keysRepaired();
        String verified =
                antiEntropy.neverVerified() > 0
                        ? "not since startup or ring change"
                        : antiEntropy.oldestVerifiedAt();
        repairs.add(new Repair(id, partitions(node.unverified()), keys, verified));
    }

    /** Takes in that a member cannot be asked. */
    void addSilent(String id) {
        repairs.add(new Repair(id, "no response", "-", "-"));
    }

    private static String partitions(List<HintsDocument.Unverified> unverified) {
        if (unverified.isEmpty()) {
            return "none";
        }
        List<String> named =
                unverified.stream()
                        .limit(NAMED_PARTITIONS)
                        .map(one -> one.target() + "/" + one.partition())
                        .toList();
        return unverified.size()
                + ": "
                + String.join(" ", named)
                + (unverified.size() > NAMED_PARTITIONS ? " …" : "");
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>(hints.isEmpty() ? List.of("no hints") : hintLines());
        lines.add("");
        new TextTable<>(repairs)
                .column("NODE", Repair::id)
                .column("UNVERIFIED PARTITIONS", Repair::unverified)
                .column("KEYS REPAIRED", Repair::keys)
                .column("LAST FULL COMPARISON", Repair::verified)
                .lines()
                .forEach(lines::add);
        if (strong.values().stream().anyMatch(one -> one != null && one.inUse())) {
            lines.add("");
            addStrongKeys(lines);
        }
        return lines;
    }

    private List<String> hintLines() {
        return new TextTable<>(hints)
                .column("HINTS FOR", held -> held.hints().target())
                .column("HELD BY", Held::holder)
                .column("HINTS", held -> held.hints().hints())
                .column("BYTES", held -> held.hints().bytes())
                .column("OLDEST", held -> held.hints().oldestAgeSeconds() + " s")
                .lines();
    }

    private void addStrongKeys(List<String> lines) {
        new TextTable<>(List.copyOf(strong.keySet()))
                .column("STRONG KEYS", id -> id)
                .column("ROUNDS", figure(Strong::rounds))
                .column("SECOND ROUNDS", figure(Strong::secondRounds))
                .column("REFUSED", figure(Strong::refusedBallots))
                .column("UNKNOWN", figure(Strong::unknownOutcomes))
                .column("WAITING", figure(one -> one.status().waitingKeys()))
                .column("UNREPAIRED", figure(one -> one.status().unrepairedKeys()))
                .column("PARTITIONS TO LEARN", figure(one -> one.status().learningPartitions()))
                .lines()
                .forEach(lines::add);
        strong.forEach((id, one) -> {
            if (one != null && one.status().lostPartitions() > 0) {
                lines.add(
                        id
                                + " finds too few replicas of "
                                + one.status().lostPartitions()
                                + " partitions; if they are permanently lost, see './coterie accept-loss --help'");
            }
        });
    }

    private Function<String, @Nullable Object> figure(Function<Strong, Object> field) {
        return id -> Optional.ofNullable(strong.get(id)).map(field).orElse(null);
    }
}
