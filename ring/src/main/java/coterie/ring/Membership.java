package coterie.ring;

import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChangeResult.Accepted;
import coterie.ring.RingChangeResult.Reason;
import coterie.ring.RingChangeResult.Rejected;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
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
 * to the old ring. After <i>switch</i>, reads go to the new ring. After <i>settle</i>, only the new
 * ring remains. A cancelled change reverses these steps. A change takes a single epoch if it alters
 * no preference list and no live member leaves. This class defines the steps; its callers decide
 * when to take them.
 *
 * @param epoch the version number, which every change increments
 * @param ring the current ring, which is the old ring during a change
 * @param pendingChange the change in progress, or null
 * @param formerMembers the ids of all former members, which are never reused
 * @param pendingDrops the members that must drop partitions after a finished or cancelled change,
 *     each with the epoch of that event; no tombstone is purged until they have done so
 * @param missedChanges the members without which changes have continued
 */
public record Membership(
        Epoch epoch,
        Ring ring,
        @Nullable PendingRingChange pendingChange,
        SortedSet<NodeId> formerMembers,
        SortedMap<NodeId, Epoch> pendingDrops,
        MissedChanges missedChanges) {

    public Membership {
        formerMembers = Collections.unmodifiableSortedSet(new TreeSet<>(formerMembers));
        pendingDrops = Collections.unmodifiableSortedMap(new TreeMap<>(pendingDrops));
        // Until then, a former replica may be the only one with a record that such a member lacked.
        if (pendingChange == null && pendingDrops.isEmpty()) {
            missedChanges = missedChanges.without(formerMembers);
        }
    }

    /** Returns the membership of a newly bootstrapped cluster. */
    public static Membership initial(Ring ring) {
        return new Membership(
                ring.epoch(),
                ring,
                null,
                Collections.emptySortedSet(),
                new TreeMap<>(),
                MissedChanges.NONE);
    }

    /** Returns the rings that route requests in this epoch. */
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

    /** Returns the state of every member, including joining and leaving members. */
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

    /**
     * Looks up a member in the current ring, then in the pending change's target ring. Returns null
     * if neither has it.
     */
    public @Nullable Member member(NodeId id) {
        Member currentMember = ring.member(id).orElse(null);
        PendingRingChange change = pendingChange;
        return currentMember != null || change == null
                ? currentMember
                : change.targetRing().member(id).orElse(null);
    }

    /** Returns a member's region. Any other node counts as a node of the home region. */
    public String regionOf(NodeId id) {
        Member member = member(id);
        return member == null ? Member.HOME_REGION : member.region();
    }

    /** Returns the members of each region, including standbys and joining members. */
    public SortedMap<String, List<NodeId>> membersByRegion() {
        SortedMap<String, List<NodeId>> regions = new TreeMap<>();
        for (NodeId id : states().keySet()) {
            regions.computeIfAbsent(regionOf(id), _ -> new ArrayList<>()).add(id);
        }
        return regions;
    }

    /**
     * Returns the node that the pending change adds to the cluster, or null. Cancelling the change
     * removes that node.
     */
    public @Nullable NodeId joiningNode() {
        NodeId subject = pendingChange == null ? null : pendingChange.change().subject();
        return subject == null || ring.member(subject).isPresent() ? null : subject;
    }

    /**
     * Validates a change, and returns either the resulting membership or a rejection.
     *
     * @param largestN the largest N of any bucket; a change that leaves fewer non-standby members
     *     than this must be forced
     */
    public RingChangeResult propose(RingChange change, int largestN) {
        Rejected rejected = RingChangeRules.check(this, change, largestN);
        if (rejected != null) {
            return rejected;
        }
        Ring newRing = change.appliedTo(ring);
        return new Accepted(
                newRing.hasSamePreferenceLists(ring) && !hasLiveDepartingMember(change)
                        ? endChange(newRing, change.departingMembers(), ring)
                        : withPendingChange(
                                new PendingRingChange(change, Step.BEGIN, false, newRing)));
    }

    /**
     * A live member needs time to leave even if it owns no partitions, because it may have hints to
     * deliver.
     */
    private static boolean hasLiveDepartingMember(RingChange change) {
        return !change.departingMembers().isEmpty() && !change.treatsDepartingAsDead();
    }

    /**
     * Returns the membership after the next step of the pending change.
     *
     * @throws IllegalStateException if no change is in progress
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

    /**
     * Starts rolling back the pending change, and returns either the resulting membership or a
     * rejection.
     */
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

    /**
     * Makes the change stop waiting for these members, in a new epoch. It does nothing if that
     * change is not copying data, because it then waits for none of them.
     *
     * @param largestN the largest N that a request uses unless it names its own
     */
    public RingChangeResult continueWithout(RingChange change, Set<NodeId> members, int largestN) {
        PendingRingChange pending = pendingChange;
        if (pending == null
                || !pending.change().equals(change)
                || pending.step() != Step.BEGIN
                || pending.isCancelled()
                || missedChanges.skipped().containsAll(members)) {
            return new Accepted(this);
        }
        SortedSet<NodeId> needed = membersNeededByChange(largestN);
        for (NodeId member : new TreeSet<>(members)) {
            if (!states().containsKey(member)) {
                return new Rejected(Reason.UNKNOWN_MEMBER, member + " is not a member");
            }
            if (needed.contains(member)) {
                return new Rejected(
                        Reason.CONFLICT,
                        ("the change cannot continue without %s, which joins, leaves, or stores keys"
                                        + " that move with n up to %s. Start it, or remove it in the"
                                        + " same change as any other dead member")
                                .formatted(member, largestN));
            }
        }
        return new Accepted(
                with(missedChanges.skipping(members, ring, pending.targetRing(), largestN))
                        .skipToEpoch(epoch.next()));
    }

    /**
     * The members that the pending change cannot {@linkplain #continueWithout continue without}.
     */
    public SortedSet<NodeId> membersNeededByChange(int largestN) {
        SortedSet<NodeId> needed =
                MissedChanges.primariesOfMovedPartitions(
                        ring, requirePendingChange().targetRing(), largestN);
        states().forEach((member, state) -> {
            if (state != MemberState.ACTIVE && state != MemberState.STANDBY) {
                needed.add(member);
            }
        });
        return needed;
    }

    /**
     * Records that a member which has missed a change has compared these partitions with all their
     * replicas. That counts only if the replicas are still the same, and have all records.
     */
    public Membership withCaughtUp(NodeId member, Set<PartitionId> partitions, Epoch at) {
        return at.equals(epoch) && pendingChange == null && pendingDrops.isEmpty()
                ? with(missedChanges.compared(member, partitions))
                : this;
    }

    public Membership with(MissedChanges missed) {
        return new Membership(epoch, ring, pendingChange, formerMembers, pendingDrops, missed);
    }

    /**
     * Records that the node has dropped the partitions that it lost at {@code dropEpoch}. Stale
     * reports are ignored.
     */
    public Membership withDropCompleted(NodeId node, Epoch dropEpoch) {
        if (!dropEpoch.equals(pendingDrops.get(node))) {
            return this;
        }
        TreeMap<NodeId, Epoch> remainingDrops = new TreeMap<>(pendingDrops);
        remainingDrops.remove(node);
        return new Membership(
                epoch, ring, pendingChange, formerMembers, remainingDrops, missedChanges);
    }

    /**
     * Returns a copy at a later epoch, in which any pending change restarts its current step.
     *
     * @param targetEpoch the new epoch; if it is not later than the current epoch, the next epoch
     *     is used
     */
    public Membership skipToEpoch(Epoch targetEpoch) {
        Epoch newEpoch = epoch.compareTo(targetEpoch) < 0 ? targetEpoch : epoch.next();
        return new Membership(
                newEpoch, ring, pendingChange, formerMembers, pendingDrops, missedChanges);
    }

    private PendingRingChange requirePendingChange() {
        PendingRingChange change = pendingChange;
        if (change == null) {
            throw new IllegalStateException("no ring change is in progress at epoch " + epoch);
        }
        return change;
    }

    private Membership withPendingChange(PendingRingChange change) {
        return new Membership(
                epoch.next(), ring, change, formerMembers, pendingDrops, missedChanges);
    }

    /** Makes the target ring current, and removes the departing members. */
    private Membership completeChange() {
        PendingRingChange change = requirePendingChange();
        return endChange(change.targetRing(), change.change().departingMembers(), ring);
    }

    /** Keeps the old ring, and removes the node that was joining. */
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
                newEpoch,
                finalRing.withEpoch(newEpoch),
                null,
                newFormerMembers,
                newPendingDrops,
                missedChanges.afterChange());
    }
}
