package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.output.PlanText;
import coterie.cli.output.ProgressText;
import coterie.cli.output.StandardOutput;
import coterie.cluster.status.Losses;
import coterie.document.ChangeDocument;
import coterie.document.ClusterDocument;
import coterie.document.PlanDocument;
import coterie.replication.repair.ScrubStatus;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress of a ring change on standard error until the change ends. It draws a progress
 * bar on a terminal, and otherwise prints a line for each update.
 */
public final class RingChangeWatcher {

    private static final String STATUS_ADVICE =
            "\nThe change continues or has ended; run 'status' with the URL of a remaining member.";

    private static final long PAUSE_MILLIS = 500;

    /** The watch fails after this many consecutive polls without a usable response. */
    private static final int MAX_FAILED_POLLS = 60;

    /** The progress between two printed lines, if the output is not a terminal. */
    private static final int PERCENT_STEP = 10;

    /** Asking every member for its losses costs more than a poll. */
    private static final int POLLS_PER_LOSS_CHECK = 20;

    private final ChangeDocument change;
    private final boolean isCancelling;
    private final ApiClient initialNode;
    private final long epoch;
    private final List<ApiClient> nodes = new ArrayList<>();
    private final PrintStream out = System.err;
    private final boolean isTerminal;
    private String lastShown = "";
    private boolean wasCancelled;
    private int polls;
    private final Set<String> shownLosses = new HashSet<>();
    private String clusterId = "";

    /**
     * @param plan the response to the change request
     */
    public RingChangeWatcher(ApiClient api, PlanDocument plan) {
        this.change = plan.changeOrEmpty();
        this.isCancelling = plan.cancelled();
        this.initialNode = api;
        this.epoch = plan.epoch();
        this.nodes.add(api);
        this.isTerminal = StandardOutput.isTerminal();
    }

    /** Returns the exit status: 0 on success, 1 if the requested change was undone. */
    public int awaitEnd() {
        ClusterDocument cluster = pollStatus();
        for (var progress = watchedChangeProgress(cluster);
                progress != null;
                progress = watchedChangeProgress(cluster)) {
            wasCancelled |= progress.cancelled();
            show(progress);
            if (++polls % POLLS_PER_LOSS_CHECK == 0) {
                cluster.members().forEach(this::showLosses);
            }
            pause();
            cluster = pollStatus();
        }
        if (isTerminal && !lastShown.isEmpty()) {
            out.println();
        }
        ClusterDocument finalStatus = cluster;
        boolean undone =
                !isCancelling
                        && (wasCancelled
                                || !change.byMember().stream()
                                        .allMatch(part -> isApplied(part, finalStatus)));
        out.println(
                PlanText.describeChange(change)
                        + (isCancelling || undone ? ": undone" : ": done")
                        + ", epoch "
                        + cluster.epoch());
        return undone ? 1 : 0;
    }

    /** The watched change, or null once it has ended. */
    private ChangeDocument.@Nullable InProgress watchedChangeProgress(ClusterDocument cluster) {
        ChangeDocument.InProgress progress = cluster.change();
        boolean isSame =
                progress != null
                        && progress.change().kind().equals(change.kind())
                        && progress.change().member().equals(change.member());
        return isSame ? progress : null;
    }

    /** Whether the membership reflects the change. */
    private static boolean isApplied(ChangeDocument change, ClusterDocument cluster) {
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
     * Tries the node that responded last, and then the other members, since that node may have
     * left.
     */
    private ClusterDocument pollStatus() {
        String lastError = "no member that responds knows of the change";
        for (int round = 0; round <= MAX_FAILED_POLLS; round++) {
            for (ApiClient node : List.copyOf(nodes)) {
                try {
                    ClusterDocument cluster = node.status();
                    // Ignore the status of another cluster or a lagging member, in which the change
                    // would wrongly appear to have ended.
                    if ((node.equals(initialNode) || cluster.cluster().equals(clusterId))
                            && cluster.epoch() >= epoch) {
                        updateNodes(node, cluster);
                        return cluster;
                    }
                } catch (RequestException e) {
                    if (e.isAccessDenied() && node.equals(initialNode)) {
                        throw e.withSuffix(STATUS_ADVICE);
                    }
                    lastError = String.valueOf(e.getMessage());
                }
            }
            pause();
        }
        throw new ProblemException("unreachable: " + lastError + STATUS_ADVICE);
    }

    private void updateNodes(ApiClient responder, ClusterDocument cluster) {
        clusterId = cluster.cluster();
        nodes.clear();
        nodes.add(responder);
        if (!responder.equals(initialNode)) {
            nodes.add(initialNode);
        }
        for (ClusterDocument.Member member : cluster.members()) {
            if (member.http() != null) {
                nodes.add(responder.forAddress(member.http()));
            }
        }
    }

    private void show(ChangeDocument.InProgress progress) {
        if (isTerminal) {
            lastShown = ProgressText.of(progress);
            out.print("\r\u001b[K" + lastShown);
            out.flush();
            return;
        }
        int percent = ProgressText.percent(progress);
        String progressKey =
                progress.step()
                        + progress.cancelled()
                        + percent / PERCENT_STEP
                        + progress.waitsFor().stream().map(ChangeDocument.Blocker::member).toList();
        if (!progressKey.equals(lastShown)) {
            lastShown = progressKey;
            out.println(ProgressText.of(progress));
        }
    }

    private void showLosses(ClusterDocument.Member member) {
        if (!member.reachable() || member.http() == null || shownLosses.contains(member.id())) {
            return;
        }
        try {
            Losses lost =
                    initialNode
                            .forAddress(member.http())
                            .get("/v1/node/scrub")
                            .as(ScrubStatus.class)
                            .lost();
            if (lost.count() > 0) {
                shownLosses.add(member.id());
                out.println(
                        (isTerminal ? "\n" : "")
                                + member.id()
                                + " has lost "
                                + lost.describe()
                                + "; see 'coterie accept-loss --help'");
            }
        } catch (RequestException _) {
            // The member is down, and 'status' has the same information.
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
