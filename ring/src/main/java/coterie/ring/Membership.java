package coterie.ring;

import coterie.ring.PendingRingChange.PostponedChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChangeResult.Accepted;
import coterie.ring.RingChangeResult.Reason;
import coterie.ring.RingChangeResult.Rejected;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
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
 * <p>A change may also be <i>postponed</i>: before it begins, or by stepping back from it. Only the
 * old ring routes requests then.
 *
 * @param epoch the version number, which every change increments
 * @param ring the current ring, which is the old ring during a change
 * @param pendingChange the change in progress, or null
 * @param postponedChange the change that waits to begin, or null. Beside it, only its own rollback
 *     or the removal of dead members can be in progress
 * @param formerMembers the ids of all former members, which are never reused
 * @param pendingDrops the members that must drop partitions after a finished or cancelled change,
 *     each with the epoch of that event; no tombstone is purged until they have done so
 * @param missedChanges the members without which changes have continued
 */
public record Membership(
        Epoch epoch,
        Ring ring,
        @Nullable PendingRingChange pendingChange,
        @Nullable PostponedChange postponedChange,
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
                null,
                Collections.emptySortedSet(),
                new TreeMap<>(),
                MissedChanges.NONE);
    }

    /** Whether a change is in progress or postponed. */
    public boolean hasChange() {
        return pendingChange != null || postponedChange != null;
    }

    /** The change in progress, or else the first step that the postponed one will take. */
    public @Nullable PendingRingChange currentOrNextChange() {
        return pendingChange != null || postponedChange == null
                ? pendingChange
                : postponedChange.begun();
    }

    /** The nodes that get their first partitions from the {@link #currentOrNextChange}. */
    public SortedSet<NodeId> newcomers() {
        SortedSet<NodeId> newcomers = new TreeSet<>();
        PendingRingChange change = currentOrNextChange();
        if (change != null) {
            for (Member member : change.targetRing().members()) {
                if (member.canOwnPartitions() && !ownsPartitions(member.id())) {
                    newcomers.add(member.id());
                }
            }
        }
        return newcomers;
    }

    /** False for a standby, and for a newcomer until its change has ended. */
    public boolean ownsPartitions(NodeId node) {
        return ring.member(node).map(Member::canOwnPartitions).orElse(false);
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
        Membership current =
                postponedChange != null && postponedChange.isSupersededBy(change)
                        ? with(ring, null)
                        : this;
        Ring newRing = change.appliedTo(ring);
        return new Accepted(
                newRing.hasSamePreferenceLists(ring) && !hasLiveDepartingMember(change)
                        ? current.endChange(newRing, change.departingMembers(), ring)
                        : current.withPendingChange(
                                new PendingRingChange(change, Step.BEGIN, false, newRing)));
    }

    /**
     * Like {@link #propose}, but the change waits for {@link #resume} if it {@link #canStepBack}.
     */
    public RingChangeResult postpone(RingChange change, int largestN) {
        RingChangeResult result = propose(change, largestN);
        return result instanceof Accepted(Membership begun) && begun.canStepBack()
                ? new Accepted(postponing(begun))
                : result;
    }

    /** The old replicas have lost nothing, so unlike a step back this leaves no drops. */
    private Membership postponing(Membership begun) {
        PostponedChange postponed = begun.asPostponed();
        Epoch next = epoch.next();
        return with(postponed.withNewcomer(ring).withEpoch(next), postponed).skipToEpoch(next);
    }

    private PostponedChange asPostponed() {
        PendingRingChange change = requirePendingChange();
        return new PostponedChange(change.change(), joiningNode() != null, change.targetRing());
    }

    /** The old ring is no better without a dead member, so its removal never steps back. */
    public boolean canStepBack() {
        return pendingChange != null
                && !pendingChange.isCancelled()
                && !pendingChange.change().treatsDepartingAsDead();
    }

    /** Starts rolling back the pending change, and postpones it. Does nothing if it cannot. */
    public Membership stepBack() {
        return canStepBack() ? with(ring, asPostponed()).startRollback() : this;
    }

    /** Whether the pending change is being rolled back, and will be postponed then. */
    public boolean isSteppingBack() {
        return pendingChange != null
                && postponedChange != null
                && pendingChange.change().equals(postponedChange.change());
    }

    /**
     * Begins the postponed change. If it has become invalid, for example because a bucket's n was
     * raised, it is cancelled.
     */
    public Membership resume(int largestN) {
        PostponedChange postponed = postponedChange;
        if (postponed == null || pendingChange != null) {
            return this;
        }
        return with(postponed.withoutNewcomer(ring), null).propose(postponed.change(), largestN)
                        instanceof Accepted(Membership begun)
                ? begun
                : withoutPostponedChange(postponed);
    }

    private Membership withoutPostponedChange(PostponedChange postponed) {
        NodeId newcomer = postponed.newcomer();
        return with(ring, null)
                .endChange(
                        postponed.withoutNewcomer(ring),
                        newcomer == null ? List.of() : List.of(newcomer),
                        ring);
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
     * Starts rolling back the pending change, or else drops the postponed one. Returns either the
     * resulting membership or a rejection.
     */
    public RingChangeResult cancel() {
        PendingRingChange change = pendingChange;
        if (change == null) {
            return postponedChange == null
                    ? new Rejected(Reason.CONFLICT, "no ring change is in progress")
                    : new Accepted(withoutPostponedChange(postponedChange));
        }
        if (isSteppingBack()) {
            return new Accepted(with(ring, null));
        }
        return change.isCancelled()
                ? new Rejected(Reason.CONFLICT, "the ring change is already being cancelled")
                : new Accepted(startRollback());
    }

    private Membership startRollback() {
        PendingRingChange change = requirePendingChange();
        return switch (change.step()) {
            case BEGIN -> rollBackChange();
            case SWITCH -> withPendingChange(change.rolledBackTo(Step.BEGIN));
        };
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
     * The members that the {@link #currentOrNextChange} cannot {@linkplain #continueWithout
     * continue without}.
     */
    public SortedSet<NodeId> membersNeededByChange(int largestN) {
        PendingRingChange change = Objects.requireNonNull(currentOrNextChange());
        SortedSet<NodeId> needed =
                MissedChanges.primariesOfMovedPartitions(ring, change.targetRing(), largestN);
        needed.addAll(newcomers());
        needed.addAll(change.change().departingMembers());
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
        return new Membership(
                epoch, ring, pendingChange, postponedChange, formerMembers, pendingDrops, missed);
    }

    public Membership with(Ring newRing, @Nullable PostponedChange postponed) {
        return new Membership(
                epoch,
                newRing,
                pendingChange,
                postponed,
                formerMembers,
                pendingDrops,
                missedChanges);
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
                epoch,
                ring,
                pendingChange,
                postponedChange,
                formerMembers,
                remainingDrops,
                missedChanges);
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
                newEpoch,
                ring,
                pendingChange,
                postponedChange,
                formerMembers,
                pendingDrops,
                missedChanges);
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
                epoch.next(),
                ring,
                change,
                postponedChange,
                formerMembers,
                pendingDrops,
                missedChanges);
    }

    /** Makes the target ring current, and removes the departing members. */
    private Membership completeChange() {
        PendingRingChange change = requirePendingChange();
        return endChange(change.targetRing(), change.change().departingMembers(), ring);
    }

    /** Keeps the old ring. The node that was joining is removed, unless the change is postponed. */
    private Membership rollBackChange() {
        if (postponedChange != null && isSteppingBack()) {
            return endChange(
                    postponedChange.withNewcomer(ring), List.of(), postponedChange.targetRing());
        }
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
                postponedChange == null || departedMembers.isEmpty()
                        ? postponedChange
                        : retarget(postponedChange, finalRing),
                newFormerMembers,
                newPendingDrops,
                missedChanges.afterChange());
    }

    /** Only a join stays postponed while members depart, and that applies to any ring. */
    private static PostponedChange retarget(PostponedChange join, Ring ring) {
        return new PostponedChange(
                join.change(), true, join.change().appliedTo(join.withoutNewcomer(ring)));
    }
}
