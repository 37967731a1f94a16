package coterie.replication.repair;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request between replicas of a partition to find and repair differences, or to purge tombstones
 * together. It is rejected if their epochs differ, or if the receiver is not a replica of the
 * partition.
 *
 * @param <R> the reply
 */
@SuppressWarnings("EnumOrdinal") // the enum is append-only, which a test enforces
public sealed interface RepairRequest<R extends RepairReply> extends PeerRequest<R> {

    /** The maximum page size of {@link LeafVersions}. */
    int MAX_VERSIONS = 512;

    /** The maximum page size of {@link FetchRecords}. */
    int MAX_RECORDS = 512;

    /**
     * A page of records ends at this many bytes of values. It always includes its first record,
     * because even the largest record fits in a frame.
     */
    int MAX_PAGE_BYTES = 512 << 10;

    /** The maximum number of tombstones per {@link CollectTombstones}. */
    int MAX_TOMBSTONES = 256;

    PartitionId partition();

    static MessageTable messages() {
        return MessageTable.of(
                row(0x10, TreeNode.class, TreeNode::decode, 0x19, TreeNode::isSplit),
                row(0x11, LeafVersions.class, LeafVersions::decode, 0x1A, LeafVersions::isSplit),
                row(0x12, RehashLeaves.class, RehashLeaves::decode, 0x1B, RehashLeaves::isSplit),
                row(
                        0x13,
                        CollectTombstones.class,
                        CollectTombstones::decode,
                        0x17,
                        CollectTombstones::hasContexts),
                row(0x14, VerifiedWithAll.class, VerifiedWithAll::decode),
                row(0x15, FetchRecords.class, FetchRecords::decode),
                row(0x16, FindMissing.class, FindMissing::decode),
                row(0x18, FoldTotals.class, FoldTotals::decode),
                row(0x1C, Segments.class, Segments::decode),
                row(0x90, RepairReply.TreeDigests.class, RepairReply.TreeDigests::decode),
                row(0x91, RepairReply.Versions.class, RepairReply.Versions::decode),
                row(
                        0x92,
                        RepairReply.Rehashed.class,
                        (id, epoch, _) -> new RepairReply.Rehashed(id, epoch)),
                row(
                        0x93,
                        RepairReply.Collected.class,
                        RepairReply.Collected::decode,
                        0x97,
                        RepairReply.Collected::hasContexts),
                row(0x94, RepairReply.Verified.class, RepairReply.Verified::decode),
                row(0x95, RepairReply.Records.class, RepairReply.Records::decode),
                row(0x96, RepairReply.Missing.class, RepairReply.Missing::decode),
                row(0x98, RepairReply.Totals.class, RepairReply.Totals::decode),
                row(0x99, RepairReply.SegmentDigests.class, RepairReply.SegmentDigests::decode));
    }

    @Override
    default PartitionId partition(Partitioner partitioner) {
        return partition();
    }

    /** The request's handler compares the epochs itself. */
    @Override
    default boolean acceptsAnyEpoch() {
        return true;
    }

    /**
     * Requests a node of a Merkle tree and its children. The reply is {@link
     * RepairReply.TreeDigests}.
     *
     * @param minReplicaCount includes only records whose N is at least this
     * @param level 0 for the root
     * @param index the node's position in its level, from the left
     */
    record TreeNode(
            long id, Epoch epoch, PartitionId partition, int minReplicaCount, int level, int index)
            implements RepairRequest<RepairReply.TreeDigests> {

        /** The last level of a tree without splits. */
        private static final int MAX_BASE_LEVEL = 3;

        @Override
        public Class<RepairReply.TreeDigests> replyType() {
            return RepairReply.TreeDigests.class;
        }

        public boolean isSplit() {
            return level > MAX_BASE_LEVEL;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(minReplicaCount);
            out.u8(level);
            if (isSplit()) {
                out.u32(index);
            } else {
                out.u16(index);
            }
        }

        static TreeNode decode(long id, Epoch epoch, Input in, boolean isSplit)
                throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int minReplicaCount = MessageFields.readReplicaCount(in);
            int level =
                    MessageFields.requireAtMost(
                            MAX_BASE_LEVEL + (isSplit ? TreeShape.MAX_SPLITS : 0),
                            in.u8(),
                            "levels");
            int nodes = level > MAX_BASE_LEVEL ? TreeShape.MAX_LEAVES : TreeShape.MAX_BASE_LEAVES;
            int index =
                    MessageFields.requireAtMost(
                            nodes - 1,
                            isSplit ? MessageFields.readNonNegativeInt(in) : in.u16(),
                            "nodes");
            return new TreeNode(id, epoch, partition, minReplicaCount, level, index);
        }
    }

    /**
     * Requests the keys and versions under a range of Merkle tree leaves. The reply is {@link
     * RepairReply.Versions}.
     *
     * @param minReplicaCount includes only records whose N is at least this
     * @param after the last key of the previous page, or null for the first page
     * @param pageSize the page size, 1 to {@value #MAX_VERSIONS}
     */
    record LeafVersions(
            long id,
            Epoch epoch,
            PartitionId partition,
            int minReplicaCount,
            LeafSpan leaves,
            @Nullable Key after,
            int pageSize)
            implements RepairRequest<RepairReply.Versions> {

        @Override
        public Class<RepairReply.Versions> replyType() {
            return RepairReply.Versions.class;
        }

        boolean isSplit() {
            return leaves.splits() > 0;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(minReplicaCount);
            MessageFields.putLeaves(out, leaves);
            out.u16(pageSize);
            MessageFields.putOptionalKey(out, after);
        }

        static LeafVersions decode(long id, Epoch epoch, Input in, boolean areSplit)
                throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int minReplicaCount = MessageFields.readReplicaCount(in);
            LeafSpan leaves = MessageFields.readLeaves(in, areSplit);
            int pageSize = MessageFields.requireAtMost(MAX_VERSIONS, in.u16(), "entries");
            if (pageSize == 0) {
                throw new MalformedException("page size must be positive");
            }
            Key after = MessageFields.readOptionalKey(in);
            return new LeafVersions(id, epoch, partition, minReplicaCount, leaves, after, pageSize);
        }
    }

    /**
     * Asks the peer to recompute tree leaves that do not match its records. The reply is {@link
     * RepairReply.Rehashed}.
     */
    record RehashLeaves(long id, Epoch epoch, PartitionId partition, LeafSpan leaves)
            implements RepairRequest<RepairReply.Rehashed> {

        @Override
        public Class<RepairReply.Rehashed> replyType() {
            return RepairReply.Rehashed.class;
        }

        boolean isSplit() {
            return leaves.splits() > 0;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            MessageFields.putLeaves(out, leaves);
        }

        static RehashLeaves decode(long id, Epoch epoch, Input in, boolean areSplit)
                throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            LeafSpan leaves = MessageFields.readLeaves(in, areSplit);
            return new RehashLeaves(id, epoch, partition, leaves);
        }
    }

    /**
     * Runs one phase of purging records that hold only tombstones, and of pruning the contexts of
     * other records. The reply is {@link RepairReply.Collected}.
     *
     * @param tombstones 1 to {@value #MAX_TOMBSTONES} entries, in storage order
     * @param storedAtMillis for each entry of a drop, the latest purge time at which a replica
     *     stored it
     */
    record CollectTombstones(
            long id,
            Epoch epoch,
            PartitionId partition,
            Phase phase,
            List<Purge> tombstones,
            List<Long> storedAtMillis)
            implements RepairRequest<RepairReply.Collected> {

        private static final List<Phase> PHASES = List.of(Phase.values());

        @Override
        public Class<RepairReply.Collected> replyType() {
            return RepairReply.Collected.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(phase.ordinal());
            MessageFields.putOptionalKey(out, null);
            MessageFields.putVersions(out, tombstones.stream().map(Purge::expected).toList());
            if (hasContexts()) {
                MessageFields.putContexts(
                        out, tombstones.stream().map(Purge::prunableEntries).toList());
            }
            MessageFields.putTrailingTimes(out, storedAtMillis);
        }

        /** Selects the kind of message that has contexts. */
        boolean hasContexts() {
            return tombstones.stream().anyMatch(Purge::isContextPruning);
        }

        static CollectTombstones decode(long id, Epoch epoch, Input in, boolean hasContexts)
                throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int phase = MessageFields.requireAtMost(PHASES.size() - 1, in.u8(), "phases");
            // The released layout has an optional key here, which is always absent.
            Key _ = MessageFields.readOptionalKey(in);
            List<ExpectedVersion> versions = MessageFields.readVersions(in, MAX_TOMBSTONES);
            List<CausalContext> prunableContexts =
                    hasContexts ? MessageFields.readContexts(in, MAX_TOMBSTONES) : List.of();
            List<Purge> tombstones = new ArrayList<>(versions.size());
            for (int i = 0; i < versions.size(); i++) {
                CausalContext prunable =
                        i < prunableContexts.size() ? prunableContexts.get(i) : CausalContext.EMPTY;
                tombstones.add(new Purge(versions.get(i), prunable));
            }
            return new CollectTombstones(
                    id,
                    epoch,
                    partition,
                    PHASES.get(phase),
                    tombstones,
                    MessageFields.readTrailingTimes(in, MAX_TOMBSTONES));
        }
    }

    /**
     * Asks whether a replica has completed anti-entropy repair with every other replica since a
     * hint for it was discarded, and makes it start the missing repair sessions. Any member may
     * send it. The reply is {@link RepairReply.Verified}.
     *
     * @param withinMillis how long ago the sessions may have started, by the replica's clock; not
     *     negative
     */
    record VerifiedWithAll(long id, Epoch epoch, PartitionId partition, int withinMillis)
            implements RepairRequest<RepairReply.Verified> {

        @Override
        public Class<RepairReply.Verified> replyType() {
            return RepairReply.Verified.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u32(withinMillis);
        }

        static VerifiedWithAll decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            return new VerifiedWithAll(id, epoch, partition, MessageFields.readNonNegativeInt(in));
        }
    }

    /**
     * Requests a page of a partition's records from an old replica for a new one, in storage order.
     * The reply is {@link RepairReply.Records}.
     *
     * @param minReplicaCount includes only records whose N is at least this
     * @param maxReplicaCount includes only records whose N is at most this
     * @param after the last key of the previous page, or null for the first page
     */
    record FetchRecords(
            long id,
            Epoch epoch,
            PartitionId partition,
            int minReplicaCount,
            int maxReplicaCount,
            @Nullable Key after)
            implements RepairRequest<RepairReply.Records> {

        @Override
        public Class<RepairReply.Records> replyType() {
            return RepairReply.Records.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(minReplicaCount);
            out.u8(maxReplicaCount);
            MessageFields.putOptionalKey(out, after);
        }

        static FetchRecords decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int minReplicaCount = MessageFields.readReplicaCount(in);
            int maxReplicaCount = MessageFields.readReplicaCount(in);
            if (maxReplicaCount < minReplicaCount) {
                throw new MalformedException(
                        "invalid replica count range: "
                                + minReplicaCount
                                + " to "
                                + maxReplicaCount);
            }
            Key after = MessageFields.readOptionalKey(in);
            return new FetchRecords(id, epoch, partition, minReplicaCount, maxReplicaCount, after);
        }
    }

    /**
     * Asks which of these exact versions a replica has not durably stored. Any member may send it.
     * The reply is {@link RepairReply.Missing}.
     *
     * @param versions at most {@value #MAX_VERSIONS}
     */
    record FindMissing(long id, Epoch epoch, PartitionId partition, List<ExpectedVersion> versions)
            implements RepairRequest<RepairReply.Missing> {

        @Override
        public Class<RepairReply.Missing> replyType() {
            return RepairReply.Missing.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            MessageFields.putVersions(out, versions);
        }

        static FindMissing decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            return new FindMissing(
                    id, epoch, partition, MessageFields.readVersions(in, MAX_VERSIONS));
        }
    }

    /** The two phases of a purge. The ordinals go over the wire: append only. */
    enum Phase {
        /** Asks whether the peer holds exactly these versions, and considers them safe to purge. */
        AGREE,
        /** Purges the entries, after all primaries have agreed. */
        DROP
    }

    /**
     * Coordinates folding: adding up the partial totals of a map's counters that can no longer
     * change. {@code AGREE} asks which totals may be folded, and is rejected until the replica has
     * established that folding is safe. {@code DROP} makes the replica refresh its list of
     * candidates. The reply is {@link RepairReply.Totals}.
     */
    record FoldTotals(long id, Epoch epoch, PartitionId partition, Phase phase, Key key)
            implements RepairRequest<RepairReply.Totals> {

        @Override
        public Class<RepairReply.Totals> replyType() {
            return RepairReply.Totals.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(phase.ordinal());
            MessageFields.putKey(out, key);
        }

        static FoldTotals decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            Phase[] phases = Phase.values();
            Phase phase = phases[MessageFields.requireAtMost(phases.length - 1, in.u8(), "phases")];
            return new FoldTotals(id, epoch, partition, phase, MessageFields.readKey(in));
        }
    }

    /**
     * Requests the digests of key ranges within collections. The reply is {@link
     * RepairReply.SegmentDigests}.
     */
    record Segments(long id, Epoch epoch, PartitionId partition, SegmentQuery.Between query)
            implements RepairRequest<RepairReply.SegmentDigests> {

        @Override
        public Class<RepairReply.SegmentDigests> replyType() {
            return RepairReply.SegmentDigests.class;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(query.minReplicaCount());
            out.u8(query.boundaries().size());
            query.boundaries().forEach(key -> MessageFields.putKey(out, key));
        }

        static Segments decode(long id, Epoch epoch, Input in) throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int minReplicaCount = MessageFields.readReplicaCount(in);
            int count =
                    MessageFields.requireAtMost(SegmentQuery.MAX_RANGES + 1, in.u8(), "boundaries");
            List<Key> boundaries = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                boundaries.add(MessageFields.readKey(in));
            }
            return new Segments(
                    id, epoch, partition, new SegmentQuery.Between(minReplicaCount, boundaries));
        }
    }
}
