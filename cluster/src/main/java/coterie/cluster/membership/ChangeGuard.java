package coterie.cluster.membership;

import coterie.cluster.message.RingReport;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Health;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps ring changes from causing outages. The leader steps back from a change that stops requests,
 * and begins a postponed change once it can finish.
 *
 * <p>These decisions affect only availability. The metadata log accepts either command at any time.
 */
final class ChangeGuard {

    /**
     * After a step back, the members must work for this long before the next attempt. The time
     * doubles with each attempt, so a member that keeps failing causes ever fewer outages.
     */
    private static final long FIRST_PAUSE_NANOS = 10_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;

    /** Walking both rings is too slow for every report, so the result is kept for its inputs. */
    private record Assessment(ClusterMetadata state, Set<NodeId> failed, boolean isHarmful) {}

    private final RingPort port;
    private final Map<NodeId, RingReport> reports = new TreeMap<>();
    private @Nullable Assessment assessment;
    private @Nullable Epoch epoch;
    private boolean wasInProgress;
    private int stepsBack;
    private long lastUnreadyNanos;

    ChangeGuard(RingPort port) {
        this.port = port;
    }

    /** Every node counts the attempts, so that a new leader continues with the same pause. */
    void onMetadataChanged(Membership membership, long nowNanos) {
        if (membership.epoch().equals(epoch)) {
            return;
        }
        epoch = membership.epoch();
        lastUnreadyNanos = nowNanos;
        boolean isInProgress = membership.pendingChange() != null;
        if (!membership.hasChange()) {
            stepsBack = 0;
        } else if (wasInProgress && !isInProgress) {
            stepsBack++;
        }
        wasInProgress = isInProgress;
        reports.keySet().retainAll(membership.states().keySet());
    }

    /** Called regularly on every node, because the time before an election counts too. */
    void tick(ClusterMetadata state, long nowNanos) {
        if (state.membership().postponedChange() != null && isHarmful(state)) {
            lastUnreadyNanos = nowNanos;
        }
    }

    void onReport(NodeId member, RingReport report) {
        reports.put(member, report);
    }

    /** The newcomers that this node cannot reach, for its report to the leader. */
    Set<NodeId> unreachableNewcomers(ClusterMetadata state) {
        return state.supports(ClusterVersion.V0_11)
                ? state.membership().newcomers().stream()
                        .filter(newcomer -> !port.isReachable(newcomer))
                        .collect(Collectors.toSet())
                : Set.of();
    }

    /** Postpones an operator's ring change if the leader would at once step back from it. */
    Command postponeIfHarmful(ClusterMetadata state, Command command) {
        if (!(command instanceof Command.ChangeRing change)
                || !state.supports(ClusterVersion.V0_11)
                || state.membership().hasChange()
                || failedMembers(state.membership()).isEmpty()) {
            return command;
        }
        return mustStepBack(state.apply(change).state()) ? new Command.Postpone(change) : command;
    }

    /** The command that the leader must propose before any other, or null. */
    @Nullable Command nextCommand(ClusterMetadata state, long nowNanos) {
        Membership membership = state.membership();
        if (membership.pendingChange() != null) {
            return mustStepBack(state) ? new Command.StepBack(membership.epoch()) : null;
        }
        if (membership.postponedChange() == null) {
            return null;
        }
        tick(state, nowNanos);
        long pauseNanos =
                stepsBack == 0 ? 0 : FIRST_PAUSE_NANOS << Math.min(stepsBack - 1, MAX_DOUBLINGS);
        return !isHarmful(state)
                        && nowNanos - lastUnreadyNanos >= pauseNanos
                        && membership.newcomers().stream()
                                .allMatch(newcomer -> isRunning(newcomer, membership.epoch()))
                ? new Command.Advance(membership.epoch())
                : null;
    }

    private boolean mustStepBack(ClusterMetadata state) {
        Membership membership = state.membership();
        return membership.canStepBack() && state.supports(ClusterVersion.V0_11) && isHarmful(state);
    }

    /** A new member counts as reachable until a probe fails, so only its report proves it runs. */
    private boolean isRunning(NodeId newcomer, Epoch current) {
        RingReport report = reports.get(newcomer);
        return report != null
                && report.epoch().equals(current)
                && port.healthOf(newcomer) != Health.STARTING;
    }

    /**
     * Whether the change in progress stops requests, or the postponed one would not finish. A
     * change in progress keeps its copies while it merely waits for a member.
     */
    private boolean isHarmful(ClusterMetadata state) {
        Set<NodeId> failed = failedMembers(state.membership());
        Assessment last = assessment;
        if (last == null || !last.failed().equals(failed) || !last.state().equals(state)) {
            last = new Assessment(state, failed, !failed.isEmpty() && isHarmful(state, failed));
            assessment = last;
        }
        return last.isHarmful();
    }

    private static boolean isHarmful(ClusterMetadata state, Set<NodeId> failed) {
        Membership membership = state.membership();
        PendingRingChange change = membership.currentOrNextChange();
        if (change == null) {
            return false;
        }
        boolean isBlocked =
                membership.pendingChange() == null
                        && !Collections.disjoint(
                                failed,
                                membership.membersNeededByChange(state.largestConfiguredN()));
        return isBlocked || ChangeAvailability.stopsRequests(state, change.targetRing(), failed);
    }

    /** An old member with a full disk does not count, because the change may be its remedy. */
    private Set<NodeId> failedMembers(Membership membership) {
        Set<NodeId> newcomers = membership.newcomers();
        Set<NodeId> failed = new TreeSet<>();
        for (NodeId member : membership.states().keySet()) {
            Health health = port.healthOf(member);
            if (!port.isReachable(member)
                    || health.isDiskUnusable()
                    || health == Health.STOPPING
                    || (health == Health.DISK_FULL && newcomers.contains(member))) {
                failed.add(member);
            }
        }
        for (NodeId member : membership.states().keySet()) {
            RingReport report = reports.get(member);
            if (report != null && port.isReachable(member) && !newcomers.contains(member)) {
                report.unreachableNewcomers().stream()
                        .filter(newcomers::contains)
                        .forEach(failed::add);
            }
        }
        return failed;
    }
}
