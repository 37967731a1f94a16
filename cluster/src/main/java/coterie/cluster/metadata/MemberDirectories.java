package coterie.cluster.metadata;

import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which data directory each member is. A new directory takes its member's place, and the one
 * that it replaces can never return: it has missed deletes whose tombstones may have been purged.
 *
 * <p>Being replaced is final, so a node with outdated metadata never rejects the current directory.
 */
public record MemberDirectories(SortedMap<NodeId, Registration> byMember) {
    public static final MemberDirectories NONE = new MemberDirectories(new TreeMap<>());

    /** How many replaced directories of a member are remembered. */
    public static final int MAX_REPLACED = 64;

    /**
     * The directories of one member.
     *
     * @param sinceMillis the wall time of the start at which the directory registered, but later
     *     than its predecessor's. No directory that had run before then takes over by itself
     * @param replaced the member's earlier directories, newest first
     */
    public record Registration(long current, long sinceMillis, List<Long> replaced) {
        public Registration {
            replaced = List.copyOf(replaced);
        }
    }

    public MemberDirectories {
        byMember = Collections.unmodifiableSortedMap(new TreeMap<>(byMember));
    }

    /** Returns 0 if the member has registered none. */
    public long currentOf(NodeId member) {
        Registration registration = byMember.get(member);
        return registration == null ? 0 : registration.current();
    }

    /** The {@link Registration#sinceMillis} of a takeover. A slow clock must not reorder them. */
    public long nextSinceMillis(NodeId member, long startedMillis) {
        Registration current = byMember.get(member);
        return current == null ? startedMillis : Math.max(startedMillis, current.sinceMillis() + 1);
    }

    /** Returns null unless the member's directory has taken the place of another. */
    public @Nullable Registration lastTakeoverOf(NodeId member) {
        Registration registration = byMember.get(member);
        return registration == null || registration.replaced().isEmpty() ? null : registration;
    }

    /** Whether another directory has taken the place of this one. */
    public boolean isReplaced(NodeId member, DirectoryId directory) {
        Registration registration = byMember.get(member);
        return registration != null
                && registration.current() != directory.value()
                && (!directory.mayTakeOver()
                        || registration.replaced().contains(directory.value()));
    }

    MemberDirectories apply(Command.SetDirectory command) {
        NodeId member = command.member();
        long current = currentOf(member);
        if (command.replaces() != current
                || command.directory() == current
                || isReplaced(member, new DirectoryId(command.directory(), true))) {
            return this;
        }
        Registration before = byMember.get(member);
        List<Long> replaced =
                before == null
                        ? List.of()
                        : Stream.concat(Stream.of(current), before.replaced().stream())
                                .limit(MAX_REPLACED)
                                .toList();
        SortedMap<NodeId, Registration> changed = new TreeMap<>(byMember);
        changed.put(member, new Registration(command.directory(), command.atMillis(), replaced));
        return new MemberDirectories(changed);
    }

    MemberDirectories without(Set<NodeId> formerMembers) {
        SortedMap<NodeId, Registration> remaining = new TreeMap<>(byMember);
        remaining.keySet().removeAll(formerMembers);
        return new MemberDirectories(remaining);
    }

    public void encode(Output out) {
        out.varint(byMember.size());
        byMember.forEach((member, registration) -> {
            out.text(member.value());
            out.u64(registration.current());
            out.u64(registration.sinceMillis());
            out.varint(registration.replaced().size());
            registration.replaced().forEach(out::u64);
        });
    }

    public static MemberDirectories decode(Input in) throws MalformedException {
        SortedMap<NodeId, Registration> byMember = new TreeMap<>();
        for (int members = in.count(2 * Long.BYTES); members > 0; members--) {
            NodeId member = new NodeId(in.text());
            long current = in.u64();
            long sinceMillis = in.u64();
            List<Long> replaced = new ArrayList<>();
            for (int remaining = in.count(Long.BYTES); remaining > 0; remaining--) {
                replaced.add(in.u64());
            }
            byMember.put(member, new Registration(current, sinceMillis, replaced));
        }
        return new MemberDirectories(byMember);
    }
}
