package coterie.ring;

import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChangeResult.Accepted;
import coterie.ring.RingChangeResult.Reason;
import coterie.ring.RingChangeResult.Rejected;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's members, its ring and the ring change in progress. It is an immutable value, and a
 * pure function of the metadata log.
 *
 * <p>A ring change passes through three epochs, so that every read quorum intersects every write
 * quorum of the same and the adjacent epochs. After <i>begin</i>, writes go to both rings and reads
 * to the old ring. After <i>switch</i>, reads go to the new ring. After <i>finish</i>, only the new
 * ring remains. A cancelled change reverses these steps. A change takes a single epoch if it alters
 * no preference list and no live member leaves. This class defines the steps; its callers decide
 * when to take them.
 *
 * @param epoch the version number, which every change increments
 * @param ring the settled ring, which is the old ring during a change
 * @param pendingChange the change in progress, or null
 * @param formerMembers the ids of all former members, which are never reused
 * @param pendingDrops the members that must drop partitions after a finished or cancelled change,
 *     each with the epoch of that event; no tombstone is purged until they have done so
 */
public record Membership(
        Epoch epoch,
        Ring ring,
        @Nullable PendingRingChange pendingChange,
        SortedSet<NodeId> formerMembers,
        SortedMap<NodeId, Epoch> pendingDrops) {

    public Membership {
        formerMembers = Collections.unmodifiableSortedSet(new TreeSet<>(formerMembers));
        pendingDrops = Collections.unmodifiableSortedMap(new TreeMap<>(pendingDrops));
    }

    /** Of a cluster that begins with this ring. */
    public static Membership initial(Ring ring) {
        return new Membership(
                ring.epoch(), ring, null, Collections.emptySortedSet(), new TreeMap<>());
    }

    /** What requests go by at this epoch. */
    public Topology topology() {
        PendingRingChange change = pendingChange;
        if (change == null) {
            return Topology.singleRing(ring.withEpoch(epoch));
        }
        Ring oldRing = ring.withEpoch(epoch);
        Ring newRing = change.targetRing().withEpoch(epoch);
        return switch (change.step()) {
            case BEGIN -> new Topology(oldRing, newRing);
            case SWITCH -> new Topology(newRing, oldRing);
        };
    }

    /** All members, those that come or go among them, and what each is. */
    public SortedMap<NodeId, MemberState> states() {
        SortedMap<NodeId, MemberState> states = new TreeMap<>();
        for (Member member : ring.members()) {
            states.put(
                    member.id(),
                    member.canOwnPartitions() ? MemberState.ACTIVE : MemberState.STANDBY);
        }
        PendingRingChange change = pendingChange;
        if (change != null) {
            for (Member member : change.targetRing().members()) {
                if (member.canOwnPartitions() && states.get(member.id()) != MemberState.ACTIVE) {
                    states.put(member.id(), MemberState.JOINING);
                } else {
                    states.putIfAbsent(member.id(), MemberState.STANDBY);
                }
            }
            for (NodeId departing : change.change().departingMembers()) {
                boolean isDead = change.change().treatsDepartingAsDead();
                states.put(departing, isDead ? MemberState.REMOVED : MemberState.LEAVING);
            }
        }
        return states;
    }

    /** The member as it is, or as it is to be where it joins. */
    public @Nullable Member member(NodeId id) {
        Member currentMember = ring.member(id).orElse(null);
        PendingRingChange change = pendingChange;
        return currentMember != null || change == null
                ? currentMember
                : change.targetRing().member(id).orElse(null);
    }

    /** Who is a member by the change in progress alone, and goes if that is cancelled; or null. */
    public @Nullable NodeId joiningNode() {
        NodeId subject = pendingChange == null ? null : pendingChange.change().subject();
        return subject == null || ring.member(subject).isPresent() ? null : subject;
    }

    /**
     * What comes of a wish.
     *
     * @param largestN the largest n of any bucket; a change that leaves fewer members that hold
     *     partitions must be forced
     */
    public RingChangeResult propose(RingChange change, int largestN) {
        Rejected rejected = RingChangeRules.check(this, change, largestN);
        if (rejected != null) {
            return rejected;
        }
        Ring newRing = change.appliedTo(ring);
        PendingRingChange startedChange = new PendingRingChange(change, Step.BEGIN, false, newRing);
        return new Accepted(
                newRing.hasSamePreferenceLists(ring) && !hasLiveDepartingMember(change)
                        ? new Membership(epoch, ring, startedChange, formerMembers, pendingDrops)
                                .completeChange()
                        : withPendingChange(startedChange));
    }

    /** Whether a living member goes. It may keep hints though it holds no partition. */
    private static boolean hasLiveDepartingMember(RingChange change) {
        return !change.departingMembers().isEmpty() && !change.treatsDepartingAsDead();
    }

    /**
     * The next step of the change in progress.
     *
     * @throws IllegalStateException where none is in progress
     */
    public Membership advance() {
        PendingRingChange change = requirePendingChange();
        if (change.isCancelled()) {
            return rollBackChange();
        }
        return switch (change.step()) {
            case BEGIN -> withPendingChange(change.withStep(Step.SWITCH));
            case SWITCH -> completeChange();
        };
    }

    /** What comes of the wish to undo the change in progress. */
    public RingChangeResult cancel() {
        PendingRingChange change = pendingChange;
        if (change == null) {
            return new Rejected(Reason.CONFLICT, "no ring change is in progress");
        }
        if (change.isCancelled()) {
            return new Rejected(Reason.CONFLICT, "the ring change is already being cancelled");
        }
        return new Accepted(
                switch (change.step()) {
                    case BEGIN -> rollBackChange();
                    case SWITCH -> withPendingChange(change.rolledBackTo(Step.BEGIN));
                });
    }

    /** The node has dropped what it had to drop since the epoch. */
    public Membership withDropCompleted(NodeId node, Epoch dropEpoch) {
        if (!dropEpoch.equals(pendingDrops.get(node))) {
            return this;
        }
        TreeMap<NodeId, Epoch> remainingDrops = new TreeMap<>(pendingDrops);
        remainingDrops.remove(node);
        return new Membership(epoch, ring, pendingChange, formerMembers, remainingDrops);
    }

    /**
     * The same from an epoch on that lies ahead; what is in progress begins its step again there.
     *
     * @param targetEpoch the present epoch or an earlier one stands for the next
     */
    public Membership skipToEpoch(Epoch targetEpoch) {
        Epoch newEpoch = epoch.compareTo(targetEpoch) < 0 ? targetEpoch : epoch.next();
        return new Membership(newEpoch, ring, pendingChange, formerMembers, pendingDrops);
    }

    private PendingRingChange requirePendingChange() {
        PendingRingChange change = pendingChange;
        if (change == null) {
            throw new IllegalStateException("no ring change is in progress at epoch " + epoch);
        }
        return change;
    }

    private Membership withPendingChange(PendingRingChange change) {
        return new Membership(epoch.next(), ring, change, formerMembers, pendingDrops);
    }

    /** The change is finished: the new ring is settled, and whoever went is gone. */
    private Membership completeChange() {
        PendingRingChange change = requirePendingChange();
        return endChange(change.targetRing(), change.change().departingMembers(), ring);
    }

    /** The change is undone: the old ring is settled, and whoever was to join is gone. */
    private Membership rollBackChange() {
        NodeId joiningNode = joiningNode();
        return endChange(
                ring,
                joiningNode == null ? List.of() : List.of(joiningNode),
                requirePendingChange().targetRing());
    }

    private Membership endChange(Ring finalRing, List<NodeId> departedMembers, Ring discardedRing) {
        Epoch newEpoch = epoch.next();
        TreeSet<NodeId> newFormerMembers = new TreeSet<>(formerMembers);
        TreeMap<NodeId, Epoch> newPendingDrops = new TreeMap<>(pendingDrops);
        for (NodeId node : OutgoingReplica.nodes(discardedRing, finalRing)) {
            newPendingDrops.put(node, newEpoch);
        }
        newFormerMembers.addAll(departedMembers);
        newPendingDrops.keySet().removeAll(newFormerMembers);
        return new Membership(
                newEpoch, finalRing.withEpoch(newEpoch), null, newFormerMembers, newPendingDrops);
    }
}
