package coterie.simulator.cluster;

import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.simulator.cluster.PlainRequest.Setting;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A write that may have taken effect, and the {@link Exemption}s that apply to it. */
final class PlainWrite {
    enum Kind {
        PUT,
        OVERWRITE,
        DELETE,
        TOUCH,
        ADD,
        REMOVE
    }

    /** What the client asked for. The name is that of a value or a map's element, or empty. */
    record Intent(Key key, Kind kind, String name, long expiry, boolean lowersW) {
        static Intent delete(Key key) {
            return new Intent(key, Kind.DELETE, "", Value.NEVER, false);
        }

        @Override
        public String toString() {
            return (kind + " " + name).strip()
                    + (expiry == Value.NEVER ? "" : " until " + expiry)
                    + (lowersW ? " with W = 1" : "");
        }
    }

    final Intent intent;
    final List<Setting> settings;
    final PlainRequest request;
    final long endNanos;

    /** The later clean writes that had to find this one, and so replaced it or its expiry. */
    final List<PlainWrite> successors = new ArrayList<>();

    private final PlainTimeline timeline;
    private final PlainLosses losses;
    private final boolean isAcknowledged;
    private final boolean isOnMajority;
    private final Set<Exemption> exemptions = EnumSet.noneOf(Exemption.class);
    private final List<Machine> fallbacks = new ArrayList<>();

    /** The primaries to which the fallbacks hand their copies. */
    private final List<NodeId> hintTargets = new ArrayList<>();

    /** The nodes of the receipt, or the primaries when the cluster was last safe. */
    private List<NodeId> holders;

    /** Whether damage may have destroyed all its copies, which counts as lost disks. */
    private boolean mayBeDestroyed;

    private long heldSinceNanos;
    private int reviewedEventCount = -1;

    /** The receipt is null if the outcome is unknown. */
    PlainWrite(
            PlainTimeline timeline,
            PlainLosses losses,
            Intent intent,
            PlainRequest request,
            @Nullable QuorumReceipt receipt) {
        this.timeline = timeline;
        this.losses = losses;
        this.intent = intent;
        this.request = request;
        this.settings = request.settings();
        this.endNanos = timeline.now();
        this.isAcknowledged = receipt != null;
        this.heldSinceNanos = request.startNanos();
        List<Target> replicas = receipt == null ? List.of() : receipt.replicas();
        this.holders = replicas.stream().map(Target::node).toList();
        for (Target target : replicas) {
            if (!target.isPrimary()) {
                fallbacks.add(timeline.cluster.machine(target.node()));
                hintTargets.add(target.intendedPrimary());
                exemptions.add(Exemption.HINTED);
            }
        }
        List<NodeId> primaries =
                replicas.stream().filter(Target::isPrimary).map(Target::node).toList();
        this.isOnMajority =
                request.primarySets(intent.key)
                        .allMatch(all ->
                                2 * all.stream().filter(primaries::contains).count() > all.size());
        if (intent.lowersW) {
            exemptions.add(Exemption.OWN_QUORUM);
        }
        if (request.isSloppyAndOutdated()) {
            exemptions.add(Exemption.OUTDATED_NODE);
        }
    }

    boolean is(Kind kind) {
        return intent.kind == kind;
    }

    boolean hasValue() {
        return is(Kind.PUT) || is(Kind.OVERWRITE) || is(Kind.ADD);
    }

    boolean isAcknowledged() {
        return isAcknowledged;
    }

    /** Whether every request that overlaps this write must find it. */
    boolean isBinding() {
        return isBindingUnlessDestroyed() && !mayBeDestroyed;
    }

    boolean isBindingUnlessDestroyed() {
        review();
        return isAcknowledged && exemptions.isEmpty();
    }

    /**
     * Whether this later request must find the write before it replaces the key's values. In a
     * sloppy bucket it reads a majority, which suffices if few of the holders were fallbacks.
     */
    boolean mustBeFoundBy(PlainRequest replacing) {
        return isBinding()
                || (exemptions.equals(EnumSet.of(Exemption.HINTED))
                        && !mayBeDestroyed
                        && isOnMajority
                        && replacing
                                .buckets()
                                .allMatch(bucket -> bucket.kind() == Quorum.Kind.SLOPPY));
    }

    /** Must be called between requests, because one in progress may have missed the hint. */
    void checkHints() {
        if (exemptions.contains(Exemption.HINTED)
                && holders.stream().noneMatch(this::hasLostCopyOn)
                && fallbacks.stream().allMatch(machine -> machine.disks().hintCount() == 0)) {
            exemptions.remove(Exemption.HINTED);
        }
    }

    void onSafe() {
        review();
        exemptions.retainAll(EnumSet.of(Exemption.LOST_DISKS));
        holders = timeline.cluster.primaries(intent.key, timeline.bucketOf(intent.key).n());
        fallbacks.clear();
        hintTargets.clear();
        heldSinceNanos = timeline.now();
    }

    boolean mayBeOutOfReach(PlainRequest read) {
        return holders.stream()
                .anyMatch(node ->
                        !read.verifiedNodes().contains(node)
                                || !timeline.isCalm(node, read.startNanos()));
    }

    boolean hasLostCopy() {
        return Stream.concat(holders.stream(), hintTargets.stream()).anyMatch(this::hasLostCopyOn);
    }

    private boolean hasLostCopyOn(NodeId node) {
        return hasLostDisk(node) || losses.isHitSince(node, intent.key, heldSinceNanos);
    }

    private boolean hasLostDisk(NodeId node) {
        return timeline.cluster.machine(node).hasLostDataSince(heldSinceNanos);
    }

    private void review() {
        if (reviewedEventCount == timeline.eventCount()) {
            return;
        }
        reviewedEventCount = timeline.eventCount();
        List<ClusterMetadata> states = timeline.statesSince(heldSinceNanos);

        if (mayHaveLostAllCopies(states, this::hasLostDisk)) {
            exemptions.add(Exemption.LOST_DISKS);
        }
        mayBeDestroyed |= mayHaveLostAllCopies(states, this::hasLostCopyOn);
    }

    /** A holder that is not a primary throughout may have handed its copy to the lost disk. */
    private boolean mayHaveLostAllCopies(List<ClusterMetadata> states, Predicate<NodeId> hasLost) {
        if (timeline.cluster.nodesIncludingRetired().stream().noneMatch(hasLost)) {
            return false;
        }
        Set<NodeId> steady = new TreeSet<>(holders);
        // A fallback hands its hint over, even if it is a primary in a ring that it did not know.
        fallbacks.forEach(fallback -> steady.remove(fallback.id()));
        Set<NodeId> possible = new TreeSet<>(holders);
        for (ClusterMetadata state : states) {
            for (Ring ring : PlainTimeline.rings(state)) {
                List<NodeId> primaries =
                        PlainTimeline.primaries(
                                ring,
                                intent.key,
                                PlainDraw.inEffect(state, intent.key.bucket()).n());
                steady.retainAll(primaries);
                possible.addAll(primaries);
            }
        }
        return steady.stream().allMatch(hasLost) && possible.stream().anyMatch(hasLost);
    }

    @Override
    public String toString() {
        return intent + " at " + endNanos / Scenario.MILLIS + " ms";
    }
}
