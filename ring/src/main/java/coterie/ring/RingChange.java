package coterie.ring;

import java.util.ArrayList;
import java.util.List;

/**
 * A membership change that an operator can request. It is committed to the metadata log before any
 * data moves.
 */
public sealed interface RingChange {

    /** The member whose place in the ring changes; the one that joins where one takes another's. */
    NodeId subject();

    /**
     * A node becomes a member.
     *
     * @param member with a weight of 0 it joins as a standby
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
     * Several members leave, are removed or are reshaped in one change, so that none waits for
     * another and data moves only once.
     *
     * @param parts two or more of one kind, for different members
     */
    record Several(List<RingChange> parts) implements RingChange {

        /**
         * @throws IllegalArgumentException naming the rule that the parts break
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

    /** The one change that consists of these. */
    static RingChange of(List<RingChange> parts) {
        return parts.size() == 1 ? parts.getFirst() : new Several(parts);
    }

    /** What it does to each member that it names. */
    default List<RingChange> parts() {
        return List.of(this);
    }

    /** The members that go with this change. */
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

    /** Whether the members that go are given up, so that nobody waits for them. */
    default boolean treatsDepartingAsDead() {
        return switch (this) {
            case Remove _ -> true;
            case Replace replace -> replace.isDead();
            case Join _, Leave _, Reshape _ -> false;
            case Several combined -> combined.parts().getFirst().treatsDepartingAsDead();
        };
    }

    /** The ring that it makes of the one before; the change must be valid for that ring. */
    default Ring appliedTo(Ring ring) {
        if (this instanceof Replace replace) {
            return ring.replacing(replace.replaced(), replace.by());
        }
        List<Member> members = new ArrayList<>(ring.members());
        for (RingChange part : parts()) {
            members.removeIf(member -> member.id().equals(part.subject()));
            if (part instanceof Join join) {
                members.add(join.member());
            } else if (part instanceof Reshape reshape) {
                members.add(reshape.member());
            }
        }
        return ring.next(members);
    }
}
