package coterie.ring;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A membership change that an operator can request. It is committed to the metadata log before any
 * data moves.
 */
public sealed interface RingChange {

    /**
     * Returns the member that the change applies to. For {@link Replace}, this is the replacement.
     */
    NodeId subject();

    /**
     * A node becomes a member.
     *
     * @param member the new member, which joins as a standby if its weight is 0
     */
    record Join(Member member) implements RingChange {
        @Override
        public NodeId subject() {
            return member.id();
        }
    }

    /**
     * A live member hands over its partitions and leaves.
     *
     * @param force whether to proceed even if fewer members remain than a bucket's n
     */
    record Leave(NodeId subject, boolean force) implements RingChange {}

    /**
     * A dead member is removed without waiting for it.
     *
     * @param force whether to proceed even if fewer members remain than a bucket's n
     */
    record Remove(NodeId subject, boolean force) implements RingChange {}

    /**
     * A node takes over exactly the partitions of a member, which leaves.
     *
     * @param replaced the member that leaves
     * @param by the replacement: a standby, or a node that joins with this change; its weight is
     *     ignored
     * @param isDead whether to proceed without waiting for the replaced member
     */
    record Replace(NodeId replaced, Member by, boolean isDead) implements RingChange {
        @Override
        public NodeId subject() {
            return by.id();
        }
    }

    /** A member's weight or zone changes. */
    record Reshape(Member member) implements RingChange {
        @Override
        public NodeId subject() {
            return member.id();
        }
    }

    /**
     * Several members leave, are removed, or change weight or zone in one change, so that none
     * waits for another and data moves only once.
     *
     * @param parts two or more changes of the same type, for different members
     */
    record Several(List<RingChange> parts) implements RingChange {

        /**
         * @throws IllegalArgumentException if the changes cannot be combined
         */
        public Several {
            parts = List.copyOf(parts);
            if (parts.size() < 2
                    || parts.stream().map(RingChange::getClass).distinct().count() > 1
                    || !(parts.getFirst() instanceof Leave
                            || parts.getFirst() instanceof Remove
                            || parts.getFirst() instanceof Reshape)) {
                throw new IllegalArgumentException("these changes cannot be combined: " + parts);
            }
            if (parts.stream().map(RingChange::subject).distinct().count() < parts.size()) {
                throw new IllegalArgumentException("a member is named twice");
            }
        }

        @Override
        public NodeId subject() {
            return parts.getFirst().subject();
        }
    }

    /** Combines one or more changes into a single change. */
    static RingChange of(List<RingChange> parts) {
        return parts.size() == 1 ? parts.getFirst() : new Several(parts);
    }

    /** Returns the individual changes of a combined change, or just this change. */
    default List<RingChange> parts() {
        return List.of(this);
    }

    default List<NodeId> departingMembers() {
        return switch (this) {
            case Leave leave -> List.of(leave.subject());
            case Remove remove -> List.of(remove.subject());
            case Replace replace -> List.of(replace.replaced());
            case Join _, Reshape _ -> List.of();
            case Several combined ->
                    combined.parts().stream()
                            .flatMap(part -> part.departingMembers().stream())
                            .toList();
        };
    }

    /** Whether the change proceeds without waiting for the departing members. */
    default boolean treatsDepartingAsDead() {
        return switch (this) {
            case Remove _ -> true;
            case Replace replace -> replace.isDead();
            case Join _, Leave _, Reshape _ -> false;
            case Several combined -> combined.parts().getFirst().treatsDepartingAsDead();
        };
    }

    /** Returns the ring after this change. The change must be valid for the given ring. */
    default Ring appliedTo(Ring ring) {
        if (this instanceof Replace replace) {
            return ring.replacing(replace.replaced(), replace.by());
        }
        return ring.next(membersAfter(ring));
    }

    /** Returns the members after this change. The change must be valid for the given ring. */
    default List<Member> membersAfter(Ring ring) {
        if (this instanceof Replace) {
            return appliedTo(ring).members();
        }
        List<Member> members = new ArrayList<>(ring.members());
        for (RingChange part : parts()) {
            members.removeIf(member -> member.id().equals(part.subject()));
            Member added = part.newMember();
            if (added != null) {
                members.add(added);
            }
        }
        return members;
    }

    /** Returns the member that a single change adds or redefines, or null. */
    default @Nullable Member newMember() {
        return switch (this) {
            case Join join -> join.member();
            case Reshape reshape -> reshape.member();
            case Replace replace -> replace.by();
            case Leave _, Remove _, Several _ -> null;
        };
    }
}
