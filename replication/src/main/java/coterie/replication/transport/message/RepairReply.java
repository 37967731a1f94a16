package coterie.replication.transport.message;

import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.ExpectedVersion;
import coterie.storage.ReplicatedRecord;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reply to a {@link RepairRequest}. */
public sealed interface RepairReply extends PeerReply {

    /**
     * A node of a Merkle tree.
     *
     * @param trusted whether the trees of the partition are known to be those of the records; where
     *     they are not, the digests say nothing
     * @param digest the digest of all records under the node
     * @param children those of its children, from the left; none for a leaf
     */
    record TreeDigests(
            long id,
            Epoch epoch,
            boolean trusted,
            VersionDigest digest,
            List<VersionDigest> children)
            implements RepairReply {

        static final int KIND = 0x90;
        private static final int TRUSTED = 1;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u8(trusted ? TRUSTED : 0);
            MessageFields.putDigest(out, digest);
            out.varint(children.size());
            children.forEach(child -> MessageFields.putDigest(out, child));
        }

        static TreeDigests decode(long id, Epoch epoch, Input in) throws MalformedException {
            boolean trusted = (in.u8() & TRUSTED) != 0;
            VersionDigest digest = MessageFields.readDigest(in);
            int count = in.count(2 * Long.BYTES);
            if (count != 0 && count != TreeShape.FAN_OUT && count != TreeShape.SPLIT_FAN_OUT) {
                throw new MalformedException("a node with " + count + " children");
            }
            List<VersionDigest> children = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                children.add(MessageFields.readDigest(in));
            }
            return new TreeDigests(id, epoch, trusted, digest, children);
        }
    }

    /**
     * Versions of keys.
     *
     * @param versions in the order of records; a record that cannot be read is left out
     * @param resumeAfter where the next page begins, or null at the end of the leaves
     */
    record Versions(long id, Epoch epoch, List<ExpectedVersion> versions, @Nullable Key resumeAfter)
            implements RepairReply {

        static final int KIND = 0x91;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putOptionalKey(out, resumeAfter);
            MessageFields.putVersions(out, versions);
        }

        static Versions decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key resumeAfter = MessageFields.readOptionalKey(in);
            List<ExpectedVersion> versions =
                    MessageFields.readVersions(in, RepairRequest.MAX_VERSIONS);
            return new Versions(id, epoch, versions, resumeAfter);
        }
    }

    /** The leaves now match the records. */
    record Rehashed(long id, Epoch epoch) implements RepairReply {

        static final int KIND = 0x92;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {}
    }

    /**
     * The peer's response to a phase of a tombstone purge.
     *
     * @param indexes the indexes, in the request, of the entries that it agrees to purge or has
     *     purged
     * @param prunableContexts for each index, the part of a context that it agrees to prune; empty
     *     if the request had only tombstones
     */
    record Collected(long id, Epoch epoch, BitSet indexes, List<CausalContext> prunableContexts)
            implements RepairReply {

        static final int KIND = 0x93;
        static final int KIND_WITH_CONTEXTS = 0x97;

        public Collected {
            prunableContexts =
                    prunableContexts.stream().allMatch(CausalContext::isEmpty)
                            ? List.of()
                            : prunableContexts;
        }

        @Override
        public int kind() {
            return prunableContexts.isEmpty() ? KIND : KIND_WITH_CONTEXTS;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putIndexes(out, indexes);
            if (!prunableContexts.isEmpty()) {
                MessageFields.putContexts(out, prunableContexts);
            }
        }

        /**
         * @param hasContexts whether it is of the kind that brings contexts
         */
        static Collected decode(long id, Epoch epoch, Input in, boolean hasContexts)
                throws MalformedException {
            BitSet indexes = MessageFields.readIndexes(in, RepairRequest.MAX_TOMBSTONES);
            return new Collected(
                    id,
                    epoch,
                    indexes,
                    hasContexts
                            ? MessageFields.readContexts(in, RepairRequest.MAX_TOMBSTONES)
                            : List.of());
        }
    }

    /** Whether the replica has been compared with all others since then. */
    record Verified(long id, Epoch epoch, boolean isVerified) implements RepairReply {

        static final int KIND = 0x94;
        private static final int VERIFIED = 1;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u8(isVerified ? VERIFIED : 0);
        }

        static Verified decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Verified(id, epoch, (in.u8() & VERIFIED) != 0);
        }
    }

    /**
     * Records of a partition.
     *
     * @param records in their order
     * @param resumeAfter where the next page begins, or null at the end of the partition
     */
    record Records(long id, Epoch epoch, List<RecordCopy> records, @Nullable Key resumeAfter)
            implements RepairReply {

        static final int KIND = 0x95;

        /** A bucket, a key, the copies and no siblings. */
        private static final int MIN_RECORD_BYTES = 4 + 1 + 4;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putOptionalKey(out, resumeAfter);
            out.varint(records.size());
            for (RecordCopy copy : records) {
                MessageFields.putKey(out, copy.key());
                out.u8(copy.record().replicaCount());
                VersionCodec.encode(out, copy.record().siblings());
            }
        }

        static Records decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key resumeAfter = MessageFields.readOptionalKey(in);
            int maxRecords = RepairRequest.MAX_RECORDS;
            int count =
                    MessageFields.requireAtMost(maxRecords, in.count(MIN_RECORD_BYTES), "records");
            List<RecordCopy> records = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                Key key = MessageFields.readKey(in);
                int replicaCount = MessageFields.readReplicaCount(in);
                ReplicatedRecord record =
                        new ReplicatedRecord(VersionCodec.decodeSiblings(in), replicaCount);
                records.add(new RecordCopy(key, record));
            }
            return new Records(id, epoch, records, resumeAfter);
        }
    }

    /** A replica's record of a key. */
    record RecordCopy(Key key, ReplicatedRecord record) {}

    /**
     * Which versions a replica does not hold.
     *
     * @param indexes their places in the request
     */
    record Missing(long id, Epoch epoch, BitSet indexes) implements RepairReply {

        static final int KIND = 0x96;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putIndexes(out, indexes);
        }

        static Missing decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Missing(
                    id, epoch, MessageFields.readIndexes(in, RepairRequest.MAX_VERSIONS));
        }
    }

    /** The totals of a map that the replica agrees to fold. */
    record Totals(long id, Epoch epoch, List<CounterSubtotalVersion> totals)
            implements RepairReply {

        static final int KIND = 0x98;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            CounterSubtotalVersion.encode(out, totals);
        }
    }
}
