package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.output.PlanText;
import coterie.cli.output.ProgressText;
import coterie.cli.output.StandardOutput;
import coterie.http.document.ChangeDocument;
import coterie.http.document.ClusterDocument;
import coterie.http.document.PlanDocument;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress of a ring change on standard error until the change ends. It draws a progress
 * bar on a terminal, and otherwise prints a line for each update.
 */
public final class ChangeWatch {

    private static final String CONTINUES =
            "\nThe change continues or has ended; run 'status' with the URL of a remaining member.";

    private static final long PAUSE_MILLIS = 500;

    /** How often in a row nobody may answer before the watch is given up. */
    private static final int MAX_SILENT_ROUNDS = 60;

    /** Between two lines, where there is no terminal. */
    private static final int PERCENT_STEP = 10;

    private final ChangeDocument change;
    private final boolean isCancelling;
    private final ApiClient given;
    private final long epoch;
    private final List<ApiClient> nodes = new ArrayList<>();
    private final PrintStream out = System.err;
    private final boolean isTerminal;
    private String lastSaid = "";
    private boolean seenCancelled;
    private String clusterId = "";

    /**
     * @param plan as it was answered
     */
    public ChangeWatch(ApiClient api, PlanDocument plan) {
        this.change = plan.changeOrBlank();
        this.isCancelling = plan.cancelled();
        this.given = api;
        this.epoch = plan.epoch();
        this.nodes.add(api);
        this.isTerminal = StandardOutput.isTerminal();
    }

    /** The exit status: 0 where it has come to what was wished, 1 where it was undone. */
    public int untilItEnds() {
        ClusterDocument cluster = ask();
        for (var now = inProgress(cluster); now != null; now = inProgress(cluster)) {
            seenCancelled |= now.cancelled();
            show(now);
            pause();
            cluster = ask();
        }
        if (isTerminal && !lastSaid.isEmpty()) {
            out.println();
        }
        ClusterDocument last = cluster;
        boolean undone =
                !isCancelling
                        && (seenCancelled
                                || !change.byMember().stream()
                                        .allMatch(part -> isDone(part, last)));
        out.println(
                PlanText.change(change)
                        + (isCancelling || undone ? ": undone" : ": done")
                        + ", epoch "
                        + cluster.epoch());
        return undone ? 1 : 0;
    }

    /** The watched change, or null once it has ended. */
    private ChangeDocument.@Nullable InProgress inProgress(ClusterDocument cluster) {
        ChangeDocument.InProgress now = cluster.change();
        boolean isSame =
                now != null
                        && now.change().kind().equals(change.kind())
                        && now.change().member().equals(change.member());
        return isSame ? now : null;
    }

    /** Whether the members are as they were to be. */
    private static boolean isDone(ChangeDocument change, ClusterDocument cluster) {
        ClusterDocument.Member member = cluster.member(change.member());
        return switch (change.kind()) {
            case "leave", "remove", "replace" -> member == null;
            case "set" ->
                    member != null
                            && Objects.equals(member.weight(), change.weight())
                            && Objects.equals(member.zone(), change.zone());
            default -> member != null;
        };
    }

    /**
     * Asks the node that was asked before, and where that is silent, which may be since it has
     * left, any other.
     */
    private ClusterDocument ask() {
        String obstacle = "no member that responds knows of the change";
        for (int round = 0; round <= MAX_SILENT_ROUNDS; round++) {
            for (ApiClient node : List.copyOf(nodes)) {
                try {
                    ClusterDocument cluster = node.status();
                    // To another cluster or a lagging member, the change would appear to have
                    // ended.
                    if ((node.equals(given) || cluster.cluster().equals(clusterId))
                            && cluster.epoch() >= epoch) {
                        know(node, cluster);
                        return cluster;
                    }
                } catch (UnreachableException | ProblemException e) {
                    if (e instanceof ProblemException problem
                            && problem.isAccessDenied()
                            && node.equals(given)) {
                        throw problem.with(CONTINUES);
                    }
                    obstacle = String.valueOf(e.getMessage());
                }
            }
            pause();
        }
        throw new ProblemException("unreachable: " + obstacle + CONTINUES);
    }

    private void know(ApiClient answered, ClusterDocument cluster) {
        clusterId = cluster.cluster();
        nodes.clear();
        nodes.add(answered);
        if (!answered.equals(given)) {
            nodes.add(given);
        }
        for (ClusterDocument.Member member : cluster.members()) {
            if (member.http() != null) {
                nodes.add(answered.at(member.http()));
            }
        }
    }

    private void show(ChangeDocument.InProgress now) {
        if (isTerminal) {
            lastSaid = ProgressText.of(now);
            out.print("\r\u001b[K" + lastSaid);
            out.flush();
            return;
        }
        int percent = ProgressText.percent(now);
        String mark =
                now.step()
                        + now.cancelled()
                        + percent / PERCENT_STEP
                        + now.waitsFor().stream().map(ChangeDocument.Blocker::member).toList();
        if (!mark.equals(lastSaid)) {
            lastSaid = mark;
            out.println(ProgressText.of(now));
        }
    }

    private static void pause() {
        try {
            Thread.sleep(PAUSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted; the ring change continues", e);
        }
    }
}
