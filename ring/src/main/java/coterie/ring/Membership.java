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
 * @param undertaking the change in progress, or null
 * @param former the ids of all former members, which are never reused
 * @param dropping the members that must drop partitions after a finished or cancelled change, each
 *     with the epoch of that event; no tombstone is purged until they have done so
 */
public record Membership(
        Epoch epoch,
        Ring ring,
        @Nullable PendingRingChange undertaking,
        SortedSet<NodeId> former,
        SortedMap<NodeId, Epoch> dropping) {

    public Membership {
        former = Collections.unmodifiableSortedSet(new TreeSet<>(former));
        dropping = Collections.unmodifiableSortedMap(new TreeMap<>(dropping));
    }

    /** Of a cluster that begins with this ring. */
    public static Membership initial(Ring ring) {
        return new Membership(
                ring.epoch(), ring, null, Collections.emptySortedSet(), new TreeMap<>());
    }

    /** What requests go by at this epoch. */
    public Topology topology() {
        PendingRingChange change = undertaking;
        if (change == null) {
            return Topology.settled(ring.at(epoch));
        }
        Ring old = ring.at(epoch);
        Ring next = change.next().at(epoch);
        return switch (change.step()) {
            case BEGIN -> new Topology(old, next);
            case SWITCH -> new Topology(next, old);
        };
    }

    /** All members, those that come or go among them, and what each is. */
    public SortedMap<NodeId, MemberState> states() {
        SortedMap<NodeId, MemberState> states = new TreeMap<>();
        for (Member member : ring.members()) {
            states.put(member.id(), member.claims() ? MemberState.ACTIVE : MemberState.STANDBY);
        }
        PendingRingChange change = undertaking;
        if (change != null) {
            for (Member member : change.next().members()) {
                if (member.claims() && states.get(member.id()) != MemberState.ACTIVE) {
                    states.put(member.id(), MemberState.JOINING);
                } else {
                    states.putIfAbsent(member.id(), MemberState.STANDBY);
                }
            }
            for (NodeId departing : change.change().departing()) {
                boolean givenUp = change.change().givesUpDeparting();
                states.put(departing, givenUp ? MemberState.REMOVED : MemberState.LEAVING);
            }
        }
        return states;
    }

    /** The member as it is, or as it is to be where it joins. */
    public @Nullable Member member(NodeId id) {
        Member settled = ring.member(id).orElse(null);
        PendingRingChange change = undertaking;
        return settled != null || change == null ? settled : change.next().member(id).orElse(null);
    }

    /** Who is a member by the change in progress alone, and goes if that is cancelled; or null. */
    public @Nullable NodeId newcomer() {
        NodeId subject = undertaking == null ? null : undertaking.change().subject();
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
        Ring next = change.appliedTo(ring);
        PendingRingChange begun = new PendingRingChange(change, Step.BEGIN, false, next);
        return new Accepted(
                next.hasListsOf(ring) && !handsOver(change)
                        ? new Membership(epoch, ring, begun, former, dropping).settled()
                        : with(begun));
    }

    /** Whether a living member goes. It may keep hints though it holds no partition. */
    private static boolean handsOver(RingChange change) {
        return !change.departing().isEmpty() && !change.givesUpDeparting();
    }

    /**
     * The next step of the change in progress.
     *
     * @throws IllegalStateException where none is in progress
     */
    public Membership advanced() {
        PendingRingChange change = required();
        if (change.isCancelled()) {
            return abandoned();
        }
        return switch (change.step()) {
            case BEGIN -> with(change.at(Step.SWITCH));
            case SWITCH -> settled();
        };
    }

    /** What comes of the wish to undo the change in progress. */
    public RingChangeResult cancel() {
        PendingRingChange change = undertaking;
        if (change == null) {
            return new Rejected(Reason.CONFLICT, "no ring change is in progress");
        }
        if (change.isCancelled()) {
            return new Rejected(Reason.CONFLICT, "the ring change is already being cancelled");
        }
        return new Accepted(
                switch (change.step()) {
                    case BEGIN -> abandoned();
                    case SWITCH -> with(change.backTo(Step.BEGIN));
                });
    }

    /** The node has dropped what it had to drop since the epoch. */
    public Membership dropped(NodeId node, Epoch since) {
        if (!since.equals(dropping.get(node))) {
            return this;
        }
        TreeMap<NodeId, Epoch> left = new TreeMap<>(dropping);
        left.remove(node);
        return new Membership(epoch, ring, undertaking, former, left);
    }

    /**
     * The same from an epoch on that lies ahead; what is in progress begins its step again there.
     *
     * @param ahead the present epoch or an earlier one stands for the next
     */
    public Membership goingOnAt(Epoch ahead) {
        Epoch at = epoch.compareTo(ahead) < 0 ? ahead : epoch.next();
        return new Membership(at, ring, undertaking, former, dropping);
    }

    private PendingRingChange required() {
        PendingRingChange change = undertaking;
        if (change == null) {
            throw new IllegalStateException("no ring change is in progress at epoch " + epoch);
        }
        return change;
    }

    private Membership with(PendingRingChange change) {
        return new Membership(epoch.next(), ring, change, former, dropping);
    }

    /** The change is finished: the new ring is settled, and whoever went is gone. */
    private Membership settled() {
        PendingRingChange change = required();
        return ended(change.next(), change.change().departing(), ring);
    }

    /** The change is undone: the old ring is settled, and whoever was to join is gone. */
    private Membership abandoned() {
        NodeId newcomer = newcomer();
        return ended(ring, newcomer == null ? List.of() : List.of(newcomer), required().next());
    }

    private Membership ended(Ring settled, List<NodeId> gone, Ring given) {
        Epoch at = epoch.next();
        TreeSet<NodeId> goneEver = new TreeSet<>(former);
        TreeMap<NodeId, Epoch> toDrop = new TreeMap<>(dropping);
        for (NodeId node : OutgoingReplica.nodes(given, settled)) {
            toDrop.put(node, at);
        }
        goneEver.addAll(gone);
        toDrop.keySet().removeAll(goneEver);
        return new Membership(at, settled.at(at), null, goneEver, toDrop);
    }
}
