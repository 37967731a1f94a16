package coterie.cluster.metadata;

import coterie.cluster.metadata.Command.Damaged.SingleCopies;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Encodes {@link RangeLosses} and its commands, as described in {@code storage/FORMATS.md}. */
@SuppressWarnings("EnumOrdinal") // the encoded enum is append-only
public final class RangeLossesCodec {
    static final int DAMAGED = 29;
    static final int COMPARED = 30;
    static final int LOST = 31;
    static final int ACCEPT_LOST_RANGES = 32;

    private RangeLossesCodec() {}

    public static void put(Output out, RangeLosses losses) {
        out.varint(losses.damaged().size());
        losses.damaged()
                .forEach((member, partitions) -> {
                    out.text(member.value());
                    put(out, partitions);
                });
        out.varint(losses.lost().size());
        for (LostRange range : losses.lost()) {
            put(out, range.partitions());
            out.u8(range.n());
            out.varint(range.bucketN().size());
            range.bucketN()
                    .forEach((bucket, n) -> {
                        out.u64(bucket);
                        out.u8(n);
                    });
        }
        out.u64(losses.epochs().first());
        out.u64(losses.epochs().last());
    }

    public static RangeLosses read(Input in) throws MalformedException {
        SortedMap<NodeId, Set<PartitionId>> damaged = new TreeMap<>();
        for (int remaining = in.count(2); remaining > 0; remaining--) {
            damaged.put(new NodeId(in.text()), readPartitions(in));
        }
        List<LostRange> lost = new ArrayList<>();
        for (int remaining = in.count(3); remaining > 0; remaining--) {
            Set<PartitionId> partitions = readPartitions(in);
            int n = readAtMost(Replicas.MAX_COUNT, in);
            Map<Long, Integer> bucketN = new TreeMap<>();
            for (int buckets = in.count(Long.BYTES + 1); buckets > 0; buckets--) {
                bucketN.put(in.u64(), readAtMost(Replicas.MAX_COUNT, in));
            }
            lost.add(new LostRange(partitions, n, bucketN));
        }
        return new RangeLosses(damaged, lost, new RangeLosses.Epochs(in.u64(), in.u64()));
    }

    static void put(Output out, Command.OnRanges command) {
        switch (command) {
            case Command.Damaged damaged -> {
                out.u8(DAMAGED);
                out.text(damaged.member().value());
                put(out, damaged.partitions());
                out.u8(damaged.singleCopies().ordinal());
            }
            case Command.Compared compared -> {
                out.u8(COMPARED);
                out.text(compared.member().value());
                put(out, compared.partitions());
                MembershipCodec.put(out, compared.at());
            }
            case Command.Lost lost -> {
                out.u8(LOST);
                put(out, lost.partitions());
                out.u8(lost.n());
                out.varint(lost.exemptBuckets().size());
                new TreeSet<>(lost.exemptBuckets()).forEach(out::u64);
            }
            case Command.AcceptLostRanges accept -> {
                out.u8(ACCEPT_LOST_RANGES);
                MembershipCodec.put(out, accept.at());
                out.text(Objects.requireNonNullElse(accept.bucket(), ""));
            }
        }
    }

    static Command readDamaged(Input in) throws MalformedException {
        List<SingleCopies> values = List.of(SingleCopies.values());
        return new Command.Damaged(
                new NodeId(in.text()),
                readPartitions(in),
                values.get(readAtMost(values.size() - 1, in)));
    }

    static Command readCompared(Input in) throws MalformedException {
        return new Command.Compared(
                new NodeId(in.text()), readPartitions(in), MembershipCodec.readEpoch(in));
    }

    static Command readLost(Input in) throws MalformedException {
        Set<PartitionId> partitions = readPartitions(in);
        int n = readAtMost(Replicas.MAX_COUNT, in);
        Set<Long> exemptBuckets = new TreeSet<>();
        for (int remaining = in.count(Long.BYTES); remaining > 0; remaining--) {
            exemptBuckets.add(in.u64());
        }
        return new Command.Lost(partitions, n, exemptBuckets);
    }

    static Command readAcceptance(Input in) throws MalformedException {
        Epoch at = MembershipCodec.readEpoch(in);
        String bucket = in.text();
        return new Command.AcceptLostRanges(at, bucket.isEmpty() ? null : bucket);
    }

    static void put(Output out, Set<PartitionId> partitions) {
        out.varint(partitions.size());
        new TreeSet<>(partitions).forEach(partition -> out.u16(partition.value()));
    }

    static Set<PartitionId> readPartitions(Input in) throws MalformedException {
        Set<PartitionId> partitions = new TreeSet<>();
        for (int remaining = in.count(Short.BYTES); remaining > 0; remaining--) {
            partitions.add(new PartitionId(in.u16()));
        }
        return partitions;
    }

    private static int readAtMost(int limit, Input in) throws MalformedException {
        int value = in.u8();
        if (value > limit) {
            throw new MalformedException("a loss has the value " + value + ", above " + limit);
        }
        return value;
    }
}
