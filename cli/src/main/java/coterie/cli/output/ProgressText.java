package coterie.cli.output;

import coterie.document.ChangeDocument;
import coterie.document.ChangeDocument.InProgress;
import coterie.document.ChangeDocument.Progress;
import java.util.ArrayList;
import java.util.List;

/** Formats the progress of a ring change as one line. */
public final class ProgressText {

    private static final int BAR_WIDTH = 24;
    private static final int HUNDRED = 100;

    private ProgressText() {}

    public static String of(InProgress change) {
        Progress progress = change.progress();
        StringBuilder line = new StringBuilder(PlanText.describeChange(change.change()));
        line.append(": ").append(change.step());
        if (change.cancelled()) {
            line.append(" (undone)");
        }
        if (change.step().equals(ChangeDocument.WAITING)) {
            line.append(", and begins by itself once its members work");
        }
        if (progress == null) {
            return line.append(describeBlockers(change)).toString();
        }
        int percent = percent(change);
        if (isInSwitchStep(change)) {
            line.append(", all copies are made");
        } else if (percent >= 0) {
            line.append(' ').append(bar(percent)).append(' ').append(percent).append(" %");
        }
        if (progress.keys() != null) {
            line.append(", ").append(progress.keys()).append(" keys");
        }
        if (progress.bytes() != null) {
            line.append(", ").append(PlanText.formatBytes(progress.bytes()));
        }
        if (progress.handoversLeft() > 0) {
            line.append(", ").append(progress.handoversLeft()).append(" to hand over");
        }
        if (progress.secondsLeft() != null && !isInSwitchStep(change)) {
            line.append(", about ")
                    .append(PlanText.formatSeconds(progress.secondsLeft()))
                    .append(" left");
        }
        return line.append(describeBlockers(change)).toString();
    }

    /** Names the members that block the change, and what an operator can do. */
    private static String describeBlockers(InProgress change) {
        if (change.waitsFor().isEmpty()) {
            return "";
        }
        List<String> blockers = new ArrayList<>();
        for (ChangeDocument.Blocker member : change.waitsFor()) {
            String action = member.to().replace('-', ' ');
            String time = PlanText.formatSeconds(member.silentSeconds());
            String cause =
                    member.health() == null
                            ? "unreachable for " + time
                            : member.health().replace('-', ' ');
            blockers.add(member.member() + " to " + action + " (" + cause + ")");
        }
        return "; waits for "
                + String.join(", ", blockers)
                + ": restart it, or cancel the change with './coterie cancel'"
                + describeWayAround(change.waitsFor());
    }

    private static String describeWayAround(List<ChangeDocument.Blocker> blockers) {
        List<String> optional =
                blockers.stream()
                        .filter(ChangeDocument.Blocker::optional)
                        .map(ChangeDocument.Blocker::member)
                        .toList();
        return optional.isEmpty()
                ? ""
                : ("; only an N above every bucket's needs %1$s, so"
                                + " './coterie continue --without %1$s' is possible")
                        .formatted(String.join(",", optional));
    }

    /** In the switch step, copying is complete and only the final handovers remain. */
    private static boolean isInSwitchStep(InProgress change) {
        return change.step().equals("switch");
    }

    /** Returns the progress of copying, or -1 if it is unknown or copying has finished. */
    public static int percent(InProgress change) {
        Progress progress = change.progress();
        if (progress == null || progress.copiesTotal() == 0 || isInSwitchStep(change)) {
            return -1;
        }
        int done = Math.max(0, progress.copiesTotal() - progress.copiesLeft());
        return HUNDRED * done / progress.copiesTotal();
    }

    private static String bar(int percent) {
        int filled = BAR_WIDTH * percent / HUNDRED;
        return "[" + "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled) + "]";
    }
}
