package coterie.storage.codec;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.SegmentSum;
import coterie.storage.merkle.TreeChanges;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.merkle.TreeSnapshot;
import coterie.storage.merkle.VersionDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes {@link TreeChanges}. {@code storage/FORMATS.md} has the layout. */
public final class TreeChangesCodec {
    private TreeChangesCodec() {}

    public static void encode(Output out, TreeChanges changes) {
        out.varint(changes.leaves().size());
        for (TreeChanges.Leaves leaves : changes.leaves()) {
            out.u16(leaves.partition().value());
            TreeCodec.encodeSnapshot(out, leaves.snapshot());
            TreeCodec.encodeRuns(out, leaves.changed());
        }
        out.varint(changes.segments().size());
        for (TreeChanges.Segment segment : changes.segments()) {
            encodeKey(out, segment.end());
            SegmentSum sum = segment.sum();
            List<TreeContribution> parts = sum == null ? List.of() : sum.parts();
            out.u8(parts.size());
            for (TreeContribution part : parts) {
                out.u8(part.replicaCount());
                out.u64(part.digest().high());
                out.u64(part.digest().low());
            }
        }
        out.varint(changes.removedBoundaries().size());
        changes.removedBoundaries().forEach(key -> encodeKey(out, key));
        out.u8(changes.hasAllBoundaries() ? 1 : 0);
    }

    private static void encodeKey(Output out, Key key) {
        out.text(key.bucket());
        out.varint(key.bytes().length);
        out.bytes(key.bytes());
    }

    public static TreeChanges decode(Input in) throws MalformedException {
        try {
            List<TreeChanges.Leaves> leaves = new ArrayList<>();
            for (int i = in.count(1); i > 0; i--) {
                PartitionId partition = new PartitionId(in.u16());
                TreeSnapshot snapshot = TreeCodec.decodeSnapshot(in);
                leaves.add(
                        new TreeChanges.Leaves(
                                partition,
                                TreeCodec.decodeRuns(in, snapshot.leafCount()),
                                snapshot));
            }
            List<TreeChanges.Segment> segments = new ArrayList<>();
            for (int i = in.count(1); i > 0; i--) {
                segments.add(new TreeChanges.Segment(decodeKey(in), decodeSum(in)));
            }
            List<Key> removed = new ArrayList<>();
            for (int i = in.count(1); i > 0; i--) {
                removed.add(decodeKey(in));
            }
            return new TreeChanges(leaves, segments, removed, in.u8() != 0);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static Key decodeKey(Input in) throws MalformedException {
        return Key.of(in.text(), in.bytes(in.count(1)));
    }

    private static @Nullable SegmentSum decodeSum(Input in) throws MalformedException {
        List<TreeContribution> parts = new ArrayList<>();
        for (int i = in.u8(); i > 0; i--) {
            parts.add(new TreeContribution(in.u8(), new VersionDigest(in.u64(), in.u64())));
        }
        return parts.isEmpty() ? null : new SegmentSum(List.copyOf(parts));
    }
}
