package coterie.node.messages;

import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import coterie.storage.version.CausalContext;
import java.util.BitSet;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/** Generates random repair messages. */
final class RepairExamples {

    private static final Gen<VersionDigest> DIGESTS =
            random -> new VersionDigest(random.nextLong(), random.nextLong());

    private static final Gen<Key> KEYS =
            Gen.texts("aZ09._-", 1, Key.MAX_BUCKET_LENGTH)
                    .flatMap(bucket -> Gen.bytes(1, 40).map(bytes -> Key.of(bucket, bytes)));

    private static final Gen<ExpectedVersion> VERSIONS =
            KEYS.flatMap(key -> DIGESTS.map(digest -> new ExpectedVersion(key, digest)));

    private static final Gen<RepairReply.RecordCopy> COPIES =
            random ->
                    new RepairReply.RecordCopy(
                            KEYS.generate(random),
                            new ReplicatedRecord(
                                    MessageExamples.siblings(random), random.nextInt(1, 10)));

    private static final Gen<CausalContext> CONTEXTS =
            random ->
                    random.nextBoolean()
                            ? CausalContext.EMPTY
                            : MessageExamples.siblings(random).context();

    private static final Gen<Purge> PURGES =
            random -> new Purge(VERSIONS.generate(random), CONTEXTS.generate(random));

    private RepairExamples() {}

    static RepairRequest<?> request(long id, Epoch epoch, SplittableGenerator random) {
        PartitionId partition = PartitionId.of(random.nextInt(4_096));
        int replicaCount = random.nextInt(1, 10);
        int splits = random.nextBoolean() ? 0 : random.nextInt(TreeShape.MAX_SPLITS + 1);
        int leaves = TreeShape.MAX_BASE_LEAVES << (2 * splits);
        int firstLeaf = random.nextInt(leaves);
        int lastLeaf = random.nextInt(firstLeaf, leaves);
        return switch (random.nextInt(9)) {
            case 8 ->
                    new RepairRequest.Segments(
                            id,
                            epoch,
                            partition,
                            new SegmentQuery.Between(
                                    replicaCount, Gen.lists(KEYS, 0, 17).generate(random)));
            case 0 ->
                    new RepairRequest.TreeNode(
                            id,
                            epoch,
                            partition,
                            replicaCount,
                            splits == 0 ? random.nextInt(4) : 3 + splits,
                            firstLeaf);
            case 1 ->
                    new RepairRequest.LeafVersions(
                            id,
                            epoch,
                            partition,
                            replicaCount,
                            new LeafSpan(splits, firstLeaf, lastLeaf),
                            optionalKey(random),
                            random.nextInt(1, RepairRequest.MAX_VERSIONS + 1));
            case 2 ->
                    new RepairRequest.RehashLeaves(
                            id, epoch, partition, new LeafSpan(splits, firstLeaf, lastLeaf));
            case 3 ->
                    new RepairRequest.VerifiedWithAll(
                            id, epoch, partition, random.nextInt(Integer.MAX_VALUE));
            case 4 ->
                    new RepairRequest.FetchRecords(
                            id,
                            epoch,
                            partition,
                            replicaCount,
                            random.nextInt(replicaCount, 10),
                            optionalKey(random));
            case 7 ->
                    new RepairRequest.FoldTotals(
                            id,
                            epoch,
                            partition,
                            Gen.oneOf(List.of(RepairRequest.Phase.values())).generate(random),
                            VERSIONS.generate(random).key());
            case 5 ->
                    new RepairRequest.FindMissing(
                            id, epoch, partition, Gen.lists(VERSIONS, 0, 9).generate(random));
            default ->
                    new RepairRequest.CollectTombstones(
                            id,
                            epoch,
                            partition,
                            Gen.oneOf(List.of(RepairRequest.Phase.values())).generate(random),
                            Gen.lists(PURGES, 0, 9).generate(random),
                            Gen.lists(Gen.longs(), 0, 9).generate(random));
        };
    }

    static RepairReply reply(long id, Epoch epoch, SplittableGenerator random) {
        return switch (random.nextInt(9)) {
            case 8 ->
                    new RepairReply.SegmentDigests(
                            id,
                            epoch,
                            Gen.lists(DIGESTS, 0, 16).generate(random).stream()
                                    .map(digest -> digest.low() < 0 ? null : digest)
                                    .toList());
            case 7 ->
                    new RepairReply.Totals(
                            id,
                            epoch,
                            CONTEXTS.generate(random).vector().stream()
                                    .map(dot ->
                                            new CounterSubtotalVersion(dot, random.nextInt(300)))
                                    .toList());
            case 0 -> {
                int children = random.nextBoolean() ? TreeShape.FAN_OUT : 0;
                yield new RepairReply.TreeDigests(
                        id,
                        epoch,
                        random.nextBoolean(),
                        DIGESTS.generate(random),
                        Gen.lists(DIGESTS, children, children).generate(random));
            }
            case 1 ->
                    new RepairReply.Versions(
                            id,
                            epoch,
                            Gen.lists(VERSIONS, 0, 9).generate(random),
                            optionalKey(random));
            case 2 -> new RepairReply.Rehashed(id, epoch);
            case 3 -> new RepairReply.Verified(id, epoch, random.nextBoolean());
            case 4 ->
                    new RepairReply.Records(
                            id,
                            epoch,
                            Gen.lists(COPIES, 0, 5).generate(random),
                            optionalKey(random));
            case 5 ->
                    new RepairReply.Missing(
                            id, epoch, BitSet.valueOf(Gen.bytes(0, 64).generate(random)));
            default ->
                    new RepairReply.Collected(
                            id,
                            epoch,
                            BitSet.valueOf(Gen.bytes(0, 32).generate(random)),
                            Gen.lists(CONTEXTS, 0, 9).generate(random),
                            Gen.lists(Gen.longs(), 0, 9).generate(random));
        };
    }

    private static @Nullable Key optionalKey(SplittableGenerator random) {
        return random.nextBoolean() ? KEYS.generate(random) : null;
    }
}
