package coterie.cli.output;

import coterie.http.document.ChangeDocument;
import coterie.http.document.ChangeDocument.InProgress;
import coterie.http.document.ChangeDocument.Progress;
import java.util.ArrayList;
import java.util.List;

/** Formats the progress of a ring change as one line. */
public final class ProgressText {

    private static final int BAR_WIDTH = 24;
    private static final int HUNDRED = 100;

    private ProgressText() {}

    public static String of(InProgress change) {
        Progress progress = change.progress();
        StringBuilder line = new StringBuilder(PlanText.change(change.change()));
        line.append(": ").append(change.step());
        if (change.cancelled()) {
            line.append(" (undone)");
        }
        if (progress == null) {
            return line.append(waiting(change)).toString();
        }
        int percent = percent(change);
        if (isSwitched(change)) {
            line.append(", all copies are made");
        } else if (percent >= 0) {
            line.append(' ').append(bar(percent)).append(' ').append(percent).append(" %");
        }
        if (progress.keys() != null) {
            line.append(", ").append(progress.keys()).append(" keys");
        }
        if (progress.bytes() != null) {
            line.append(", ").append(PlanText.bytes(progress.bytes()));
        }
        if (progress.handoversLeft() > 0) {
            line.append(", ").append(progress.handoversLeft()).append(" to hand over");
        }
        if (progress.secondsLeft() != null && !isSwitched(change)) {
            line.append(", about ")
                    .append(PlanText.seconds(progress.secondsLeft()))
                    .append(" left");
        }
        return line.append(waiting(change)).toString();
    }

    /** Who holds it up, and what an operator can do. */
    private static String waiting(InProgress change) {
        if (change.waitsFor().isEmpty()) {
            return "";
        }
        List<String> silent = new ArrayList<>();
        for (ChangeDocument.Blocker member : change.waitsFor()) {
            String to = member.to().replace('-', ' ');
            String time = PlanText.seconds(member.silentSeconds());
            silent.add(member.member() + " to " + to + " (unreachable for " + time + ")");
        }
        return "; waits for "
                + String.join(", ", silent)
                + ": restart it, or cancel the change with './coterie cancel'";
    }

    /** In the second step all copies are made; what is left is to hand over. */
    private static boolean isSwitched(InProgress change) {
        return change.step().equals("switch");
    }

    /** How much of the copying is done, or -1 where that is not known, or it is over. */
    public static int percent(InProgress change) {
        Progress progress = change.progress();
        if (progress == null || progress.copiesTotal() == 0 || isSwitched(change)) {
            return -1;
        }
        int done = Math.max(0, progress.copiesTotal() - progress.copiesLeft());
        return HUNDRED * done / progress.copiesTotal();
    }

    private static String bar(int percent) {
        int full = BAR_WIDTH * percent / HUNDRED;
        return "[" + "#".repeat(full) + ".".repeat(BAR_WIDTH - full) + "]";
    }
}
