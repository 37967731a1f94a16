package coterie.cluster.metadata;

import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.PostponedChange;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes a {@link Membership} and its parts. */
@SuppressWarnings("EnumOrdinal") // the encoded enums are append-only
public final class MembershipCodec {

    private static final int JOIN = 1;
    private static final int LEAVE = 2;
    private static final int REMOVE = 3;
    private static final int REPLACE = 4;
    private static final int RESHAPE = 5;
    private static final int SEVERAL = 6;

    private MembershipCodec() {}

    public static void put(Output out, Membership membership) {
        put(out, membership.epoch());
        put(out, membership.ring());
        PendingRingChange pendingChange = membership.pendingChange();
        out.u8(pendingChange == null ? 0 : 1);
        if (pendingChange != null) {
            put(out, pendingChange.change());
            out.u8(pendingChange.step().ordinal());
            put(out, pendingChange.isCancelled());
            put(out, pendingChange.targetRing());
        }
        out.varint(membership.formerMembers().size());
        membership.formerMembers().forEach(id -> out.text(id.value()));
        out.varint(membership.pendingDrops().size());
        membership
                .pendingDrops()
                .forEach((id, since) -> {
                    out.text(id.value());
                    put(out, since);
                });
    }

    /** The missed changes and the postponed change are at the end of the cluster metadata. */
    public static Membership readMembership(Input in) throws MalformedException {
        return new Membership(
                readEpoch(in),
                readRing(in),
                in.u8() == 0 ? null : readPendingChange(in),
                null,
                readFormerMembers(in),
                readPendingDrops(in),
                MissedChanges.NONE);
    }

    private static @Nullable PendingRingChange readPendingChange(Input in)
            throws MalformedException {
        return new PendingRingChange(
                readChange(in),
                MetadataCodec.byOrdinal(List.of(PendingRingChange.Step.values()), in.u8()),
                readFlag(in),
                readRing(in));
    }

    static void put(Output out, PostponedChange postponed) {
        put(out, postponed.change());
        put(out, postponed.addsSubject());
        put(out, postponed.targetRing());
    }

    static PostponedChange readPostponedChange(Input in) throws MalformedException {
        return new PostponedChange(readChange(in), readFlag(in), readRing(in));
    }

    private static SortedSet<NodeId> readFormerMembers(Input in) throws MalformedException {
        TreeSet<NodeId> former = new TreeSet<>();
        for (int remaining = in.count(1); remaining > 0; remaining--) {
            former.add(new NodeId(in.text()));
        }
        return former;
    }

    private static SortedMap<NodeId, Epoch> readPendingDrops(Input in) throws MalformedException {
        TreeMap<NodeId, Epoch> pendingDrops = new TreeMap<>();
        for (int remaining = in.count(1); remaining > 0; remaining--) {
            pendingDrops.put(new NodeId(in.text()), readEpoch(in));
        }
        return pendingDrops;
    }

    static void put(Output out, Epoch epoch) {
        out.varint(epoch.value());
    }

    static Epoch readEpoch(Input in) throws MalformedException {
        return new Epoch(in.varint());
    }

    private static void put(Output out, boolean flag) {
        out.u8(flag ? 1 : 0);
    }

    private static boolean readFlag(Input in) throws MalformedException {
        return in.u8() != 0;
    }

    /** Encodes the owners of one region after another, each as an index into the member list. */
    private static void put(Output out, Ring ring) {
        put(out, ring.epoch());
        out.varint(ring.members().size());
        TreeMap<NodeId, Integer> memberIndexes = new TreeMap<>();
        for (Member member : ring.members()) {
            memberIndexes.put(member.id(), memberIndexes.size());
            put(out, member);
        }
        for (List<NodeId> owners : ring.ownersByRegion()) {
            out.varint(owners.size());
            for (NodeId owner : owners) {
                out.varint(memberIndexes.getOrDefault(owner, -1));
            }
        }
    }

    private static Ring readRing(Input in) throws MalformedException {
        Epoch epoch = readEpoch(in);
        List<Member> members = new ArrayList<>();
        for (int remaining = in.count(3); remaining > 0; remaining--) {
            members.add(readMember(in));
        }
        long regionCount =
                members.stream()
                        .filter(Member::canOwnPartitions)
                        .map(Member::region)
                        .distinct()
                        .count();
        List<List<NodeId>> ownersByRegion = new ArrayList<>();
        while (ownersByRegion.size() < regionCount) {
            ownersByRegion.add(readOwners(in, members));
        }
        return Ring.ofRegions(epoch, members, ownersByRegion);
    }

    private static List<NodeId> readOwners(Input in, List<Member> members)
            throws MalformedException {
        int partitions = in.count(1);
        if (partitions > Partitioner.MAX_PARTITIONS) {
            throw new MalformedException("too many partitions: " + partitions);
        }
        List<NodeId> owners = new ArrayList<>(partitions);
        for (int i = 0; i < partitions; i++) {
            long memberIndex = in.varint();
            if (memberIndex < 0 || memberIndex >= members.size()) {
                throw new MalformedException(
                        "owner index "
                                + memberIndex
                                + " is out of range for "
                                + members.size()
                                + " members");
            }
            owners.add(members.get((int) memberIndex).id());
        }
        return owners;
    }

    /**
     * An empty text, which is no valid id, announces a region. Members of the home region are thus
     * encoded as before version 0.4.
     */
    private static void put(Output out, Member member) {
        if (!member.isInHomeRegion()) {
            out.text("");
            out.text(member.region());
        }
        out.text(member.id().value());
        out.text(member.zone());
        out.varint(member.weight());
    }

    private static Member readMember(Input in) throws MalformedException {
        String id = in.text();
        String region = id.isEmpty() ? in.text() : Member.HOME_REGION;
        return new Member(
                new NodeId(id.isEmpty() ? in.text() : id), in.text(), (int) in.varint(), region);
    }

    static void put(Output out, RingChange change) {
        switch (change) {
            case RingChange.Join join -> {
                out.u8(JOIN);
                put(out, join.member());
            }
            case RingChange.Leave leave -> {
                out.u8(LEAVE);
                out.text(leave.subject().value());
                put(out, leave.force());
            }
            case RingChange.Remove remove -> {
                out.u8(REMOVE);
                out.text(remove.subject().value());
                put(out, remove.force());
            }
            case RingChange.Replace replace -> {
                out.u8(REPLACE);
                out.text(replace.replaced().value());
                put(out, replace.by());
                put(out, replace.isDead());
            }
            case RingChange.Reshape reshape -> {
                out.u8(RESHAPE);
                put(out, reshape.member());
            }
            case RingChange.Several several -> {
                out.u8(SEVERAL);
                out.varint(several.parts().size());
                several.parts().forEach(part -> put(out, part));
            }
        }
    }

    static RingChange readChange(Input in) throws MalformedException {
        int kind = in.u8();
        if (kind != SEVERAL) {
            return readSingleChange(kind, in);
        }
        List<RingChange> parts = new ArrayList<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            parts.add(readSingleChange(in.u8(), in));
        }
        return new RingChange.Several(parts);
    }

    private static RingChange readSingleChange(int kind, Input in) throws MalformedException {
        return switch (kind) {
            case JOIN -> new RingChange.Join(readMember(in));
            case LEAVE -> new RingChange.Leave(new NodeId(in.text()), readFlag(in));
            case REMOVE -> new RingChange.Remove(new NodeId(in.text()), readFlag(in));
            case REPLACE ->
                    new RingChange.Replace(new NodeId(in.text()), readMember(in), readFlag(in));
            case RESHAPE -> new RingChange.Reshape(readMember(in));
            default -> throw new MalformedException("ring change " + kind + " is unknown");
        };
    }
}
