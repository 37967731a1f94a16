package coterie.cluster.metadata;

import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Encodes {@link MissedChanges} and its commands, as described in {@code storage/FORMATS.md}. */
public final class MissedChangesCodec {
    static final int CONTINUE_WITHOUT = 33;
    static final int CAUGHT_UP = 34;

    private MissedChangesCodec() {}

    public static void put(Output out, MissedChanges missed) {
        putMembers(out, missed.skipped());
        out.varint(missed.uncompared().size());
        missed.uncompared()
                .forEach((member, partitions) -> {
                    out.text(member.value());
                    RangeLossesCodec.put(out, partitions);
                });
        out.u8(missed.maxN());
    }

    public static MissedChanges read(Input in) throws MalformedException {
        SortedSet<NodeId> skipped = readMembers(in);
        SortedMap<NodeId, Set<PartitionId>> uncompared = new TreeMap<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            uncompared.put(new NodeId(in.text()), RangeLossesCodec.readPartitions(in));
        }
        return new MissedChanges(skipped, uncompared, in.u8());
    }

    static void put(Output out, Command.OnMissedChanges command) {
        switch (command) {
            case Command.ContinueWithout without -> {
                out.u8(CONTINUE_WITHOUT);
                MembershipCodec.put(out, without.change());
                putMembers(out, without.members());
            }
            case Command.CaughtUp caughtUp -> {
                out.u8(CAUGHT_UP);
                out.text(caughtUp.member().value());
                RangeLossesCodec.put(out, caughtUp.partitions());
                MembershipCodec.put(out, caughtUp.at());
            }
        }
    }

    static Command readContinueWithout(Input in) throws MalformedException {
        return new Command.ContinueWithout(MembershipCodec.readChange(in), readMembers(in));
    }

    static Command readCaughtUp(Input in) throws MalformedException {
        return new Command.CaughtUp(
                new NodeId(in.text()),
                RangeLossesCodec.readPartitions(in),
                MembershipCodec.readEpoch(in));
    }

    private static void putMembers(Output out, Set<NodeId> members) {
        out.varint(members.size());
        new TreeSet<>(members).forEach(member -> out.text(member.value()));
    }

    private static SortedSet<NodeId> readMembers(Input in) throws MalformedException {
        SortedSet<NodeId> members = new TreeSet<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            members.add(new NodeId(in.text()));
        }
        return members;
    }
}
