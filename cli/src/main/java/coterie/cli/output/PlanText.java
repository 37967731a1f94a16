package coterie.cli.output;

import coterie.document.ChangeDocument;
import coterie.document.PlanDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats the plan of a ring change as human-readable text. */
public final class PlanText {

    private static final int KIBI = 1024;

    private PlanText() {}

    /** Formats a plan. For a dry run, it also lists each partition that moves. */
    public static List<String> of(PlanDocument plan, boolean isDryRun) {
        List<String> lines = new ArrayList<>();
        String title = (plan.cancelled() ? "undoing: " : "") + describeChange(plan.changeOrEmpty());
        lines.add(
                title
                        + (isDryRun ? " would be" : "")
                        + ": epoch "
                        + plan.epoch()
                        + ", "
                        + plan.step());
        PlanDocument.Cost cost = plan.cost();
        if (!plan.cancelled() && cost != null) {
            Long bytes = cost.estimatedBytes();
            lines.add(
                    "%s partitions change their owner (%s at least must), %s copies are to be made, %s"
                            .formatted(
                                    cost.partitionsMoved(),
                                    cost.partitionsMovedAtLeast(),
                                    cost.copies(),
                                    bytes == null
                                            ? "of unknown size"
                                            : "about " + formatBytes(bytes)));
        }
        PlanDocument.Loss loss = plan.loss();
        if (loss != null) {
            lines.add(describeLoss(loss));
        }
        PlanDocument.Risk risk = plan.risk();
        if (risk != null) {
            lines.add(describeRisk(risk));
        }
        if (isDryRun && !plan.moves().isEmpty()) {
            new TextTable<>(plan.moves())
                    .column("PARTITION", PlanDocument.Move::partition)
                    .column("FROM", PlanDocument.Move::from)
                    .column("TO", PlanDocument.Move::to)
                    .lines()
                    .forEach(lines::add);
        }
        return lines;
    }

    private static String describeLoss(PlanDocument.Loss loss) {
        List<String> buckets = bucketNames(loss.buckets(), loss.defaultBuckets());
        return buckets.isEmpty()
                ? "keys that a request wrote with N up to " + loss.maxN() + " may be lost"
                : "buckets that will lose keys with N up to %s: %s"
                        .formatted(loss.maxN(), String.join(", ", buckets));
    }

    private static String describeRisk(PlanDocument.Risk risk) {
        List<String> buckets = bucketNames(risk.buckets(), risk.defaultBuckets());
        if (risk.strongKeys()) {
            buckets.add("all with strong keys");
        }
        return "warning: buckets that may lose acknowledged writes, because the removed members"
                + " hold a write quorum: "
                + String.join(", ", buckets);
    }

    private static List<String> bucketNames(List<String> named, boolean hasDefaultBuckets) {
        List<String> buckets = new ArrayList<>(named);
        if (hasDefaultBuckets) {
            buckets.add("all without properties");
        }
        return buckets;
    }

    /** Describes the requested change, such as {@code replace n2 by n5}. */
    public static String describeChange(ChangeDocument change) {
        return String.join(", ", change.byMember().stream().map(PlanText::memberChange).toList());
    }

    private static String memberChange(ChangeDocument change) {
        String text = change.kind() + " " + change.member();
        return switch (change.kind()) {
            case "replace" -> text + " by " + change.by();
            case "set" -> text + " weight " + change.weight() + " zone " + change.zone();
            default -> text;
        };
    }

    /** Formats a size in the largest unit that fits, such as {@code 1.5 MiB}. */
    public static String formatBytes(long bytes) {
        String[] units = {"bytes", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
        double size = bytes;
        int unit = 0;
        while (size >= KIBI) {
            size /= KIBI;
            unit++;
        }
        return unit == 0
                ? bytes + " bytes"
                : String.format(Locale.ROOT, "%.1f %s", size, units[unit]);
    }

    /** A time such as {@code 40 s}, {@code 3 min}, {@code 2 h}. */
    public static String formatSeconds(long seconds) {
        if (seconds < 120) {
            return seconds + " s";
        }
        return seconds < 7_200 ? seconds / 60 + " min" : seconds / 3_600 + " h";
    }
}
