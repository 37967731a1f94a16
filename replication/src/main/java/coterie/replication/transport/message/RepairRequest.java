package coterie.replication.transport.message;

import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ExpectedVersion;
import coterie.storage.Purge;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.TreeShape;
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
@SuppressWarnings("EnumOrdinal") // the enum promises to be appended to only, and a test holds it
public sealed interface RepairRequest<R extends RepairReply> extends PeerRequest<R> {

    /** The most entries of one page of {@link LeafVersions}. */
    int MAX_VERSIONS = 512;

    /** The most entries of one page of {@link FetchRecords}. */
    int MAX_RECORDS = 512;

    /**
     * After so many bytes of values such a page ends, but for its first record, which it brings
     * whatever its size: the largest object fits a frame.
     */
    int MAX_PAGE_BYTES = 512 << 10;

    /** The most tombstones of one {@link CollectTombstones}. */
    int MAX_TOMBSTONES = 256;

    /** The partition that the two have in common. */
    PartitionId partition();

    @Override
    default PartitionId partition(Partitioner partitioner) {
        return partition();
    }

    /** The role that serves it compares the epochs itself. */
    @Override
    default boolean acceptsAnyEpoch() {
        return true;
    }

    /**
     * Asks for a node of a Merkle tree and its children. Answered by {@link
     * RepairReply.TreeDigests}.
     *
     * @param minReplicaCount only records of which at least so many copies are kept
     * @param level from 0, the root
     * @param index from the left of the level
     */
    record TreeNode(
            long id, Epoch epoch, PartitionId partition, int minReplicaCount, int level, int index)
            implements RepairRequest<RepairReply.TreeDigests> {

        static final int KIND = 0x10;
        static final int KIND_WITH_SPLITS = 0x19;

        /** The last level of a tree without splits. */
        private static final int MAX_BASE_LEVEL = 3;

        @Override
        public Class<RepairReply.TreeDigests> replyType() {
            return RepairReply.TreeDigests.class;
        }

        @Override
        public int kind() {
            return level > MAX_BASE_LEVEL ? KIND_WITH_SPLITS : KIND;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(minReplicaCount);
            out.u8(level);
            if (kind() == KIND) {
                out.u16(index);
            } else {
                out.u32(index);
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
     * Asks which versions of which keys stand under some neighbouring leaves. Answered by {@link
     * RepairReply.Versions}.
     *
     * @param minReplicaCount only records of which at least so many copies are kept
     * @param after the key at which the last page ended, or null to begin
     * @param pageSize the most entries of the page, 1 to {@value #MAX_VERSIONS}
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

        static final int KIND = 0x11;
        static final int KIND_WITH_SPLITS = 0x1A;

        @Override
        public Class<RepairReply.Versions> replyType() {
            return RepairReply.Versions.class;
        }

        @Override
        public int kind() {
            return leaves.splits() > 0 ? KIND_WITH_SPLITS : KIND;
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
                throw new MalformedException("a page of no entries");
            }
            Key after = MessageFields.readOptionalKey(in);
            return new LeafVersions(id, epoch, partition, minReplicaCount, leaves, after, pageSize);
        }
    }

    /**
     * Asks the peer to recompute tree leaves that do not match its records. Answered by {@link
     * RepairReply.Rehashed}.
     */
    record RehashLeaves(long id, Epoch epoch, PartitionId partition, LeafSpan leaves)
            implements RepairRequest<RepairReply.Rehashed> {

        static final int KIND = 0x12;
        static final int KIND_WITH_SPLITS = 0x1B;

        @Override
        public Class<RepairReply.Rehashed> replyType() {
            return RepairReply.Rehashed.class;
        }

        @Override
        public int kind() {
            return leaves.splits() > 0 ? KIND_WITH_SPLITS : KIND;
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
     * other records. Answered by {@link RepairReply.Collected}.
     *
     * @param phase the phase to run
     * @param after the key after which the peer finds the first of them among its own
     * @param tombstones in the order of records, 1 to {@value #MAX_TOMBSTONES}
     */
    record CollectTombstones(
            long id,
            Epoch epoch,
            PartitionId partition,
            Phase phase,
            @Nullable Key after,
            List<Purge> tombstones)
            implements RepairRequest<RepairReply.Collected> {

        static final int KIND = 0x13;

        /** A kind of its own, so that a node that cannot shorten contexts says so. */
        static final int KIND_WITH_CONTEXTS = 0x17;

        private static final List<Phase> PHASES = List.of(Phase.values());

        @Override
        public Class<RepairReply.Collected> replyType() {
            return RepairReply.Collected.class;
        }

        @Override
        public int kind() {
            return hasContexts() ? KIND_WITH_CONTEXTS : KIND;
        }

        @Override
        public void encode(Output out) {
            out.u16(partition.value());
            out.u8(phase.ordinal());
            MessageFields.putOptionalKey(out, after);
            MessageFields.putVersions(out, tombstones.stream().map(Purge::expected).toList());
            if (hasContexts()) {
                MessageFields.putContexts(
                        out, tombstones.stream().map(Purge::prunableEntries).toList());
            }
        }

        private boolean hasContexts() {
            return tombstones.stream().anyMatch(Purge::isContextPruning);
        }

        /**
         * @param hasContexts whether it is of the kind that brings contexts
         */
        static CollectTombstones decode(long id, Epoch epoch, Input in, boolean hasContexts)
                throws MalformedException {
            PartitionId partition = MessageFields.readPartition(in);
            int phase = MessageFields.requireAtMost(PHASES.size() - 1, in.u8(), "phases");
            Key after = MessageFields.readOptionalKey(in);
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
                    id, epoch, partition, PHASES.get(phase), after, tombstones);
        }
    }

    /**
     * Asks whether a replica has been compared with every other one since a hint for it was given
     * up, and has it begin what is missing. Answered by {@link RepairReply.Verified}. Any member
     * may ask.
     *
     * @param withinMillis how long ago the comparisons may have begun, by the replica's own clock,
     *     at least 0
     */
    record VerifiedWithAll(long id, Epoch epoch, PartitionId partition, int withinMillis)
            implements RepairRequest<RepairReply.Verified> {

        static final int KIND = 0x14;

        @Override
        public Class<RepairReply.Verified> replyType() {
            return RepairReply.Verified.class;
        }

        @Override
        public int kind() {
            return KIND;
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
     * Asks an old replica for the records of a partition that a new one lacks, in the order of
     * records. Answered by {@link RepairReply.Records}.
     *
     * @param minReplicaCount only records of which at least so many copies are kept
     * @param maxReplicaCount and at most so many
     * @param after the key at which the last page ended, or null to begin
     */
    record FetchRecords(
            long id,
            Epoch epoch,
            PartitionId partition,
            int minReplicaCount,
            int maxReplicaCount,
            @Nullable Key after)
            implements RepairRequest<RepairReply.Records> {

        static final int KIND = 0x15;

        @Override
        public Class<RepairReply.Records> replyType() {
            return RepairReply.Records.class;
        }

        @Override
        public int kind() {
            return KIND;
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
                        minReplicaCount + " to " + maxReplicaCount + " copies");
            }
            Key after = MessageFields.readOptionalKey(in);
            return new FetchRecords(id, epoch, partition, minReplicaCount, maxReplicaCount, after);
        }
    }

    /**
     * Asks which of these versions a replica does not hold, just so and durably. Answered by {@link
     * RepairReply.Missing}. Any member may ask.
     *
     * @param versions at most {@value #MAX_VERSIONS}
     */
    record FindMissing(long id, Epoch epoch, PartitionId partition, List<ExpectedVersion> versions)
            implements RepairRequest<RepairReply.Missing> {

        static final int KIND = 0x16;

        @Override
        public Class<RepairReply.Missing> replyType() {
            return RepairReply.Missing.class;
        }

        @Override
        public int kind() {
            return KIND;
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
        /** Does the peer hold just these, and may they go for all that it knows? */
        AGREE,
        /** All primaries have agreed: they are to go. */
        DROP
    }

    /**
     * Asks which totals of a map may be folded ({@code AGREE}), or has them listed again ({@code
     * DROP}). Answered by {@link RepairReply.Totals}, and rejected while the replica lacks its
     * proof.
     */
    record FoldTotals(long id, Epoch epoch, PartitionId partition, Phase phase, Key key)
            implements RepairRequest<RepairReply.Totals> {

        static final int KIND = 0x18;

        @Override
        public Class<RepairReply.Totals> replyType() {
            return RepairReply.Totals.class;
        }

        @Override
        public int kind() {
            return KIND;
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
}
