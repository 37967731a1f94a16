package coterie.replication.transport.message;

import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.ExpectedVersion;
import coterie.storage.SharedRecord;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.TotalVersion;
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
     * @param own the digest of all records under the node
     * @param children those of its children, from the left; none for a leaf
     */
    record TreeDigests(
            long id, Epoch epoch, boolean trusted, VersionDigest own, List<VersionDigest> children)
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
            MessageFields.putDigest(out, own);
            out.varint(children.size());
            children.forEach(child -> MessageFields.putDigest(out, child));
        }

        static TreeDigests decode(long id, Epoch epoch, Input in) throws MalformedException {
            boolean trusted = (in.u8() & TRUSTED) != 0;
            VersionDigest own = MessageFields.digest(in);
            int count = in.count(2 * Long.BYTES);
            if (count != 0 && count != TreeShape.FAN_OUT && count != TreeShape.SPLIT_FAN_OUT) {
                throw new MalformedException("a node with " + count + " children");
            }
            List<VersionDigest> children = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                children.add(MessageFields.digest(in));
            }
            return new TreeDigests(id, epoch, trusted, own, children);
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
            Key resumeAfter = MessageFields.optionalKey(in);
            List<ExpectedVersion> versions = MessageFields.versions(in, RepairRequest.MAX_VERSIONS);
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
     * @param which the indexes, in the request, of the entries that it agrees to purge or has
     *     purged
     * @param idle for each index, the part of a context that it agrees to prune; empty if the
     *     request had only tombstones
     */
    record Collected(long id, Epoch epoch, BitSet which, List<CausalContext> idle)
            implements RepairReply {

        static final int KIND = 0x93;
        static final int KIND_OF_CONTEXTS = 0x97;

        public Collected {
            idle = idle.stream().allMatch(CausalContext::isEmpty) ? List.of() : idle;
        }

        @Override
        public int kind() {
            return idle.isEmpty() ? KIND : KIND_OF_CONTEXTS;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putPlaces(out, which);
            if (!idle.isEmpty()) {
                MessageFields.putContexts(out, idle);
            }
        }

        /**
         * @param isOfContexts whether it is of the kind that brings contexts
         */
        static Collected decode(long id, Epoch epoch, Input in, boolean isOfContexts)
                throws MalformedException {
            BitSet which = MessageFields.places(in, RepairRequest.MAX_TOMBSTONES);
            return new Collected(
                    id,
                    epoch,
                    which,
                    isOfContexts
                            ? MessageFields.contexts(in, RepairRequest.MAX_TOMBSTONES)
                            : List.of());
        }
    }

    /** Whether the replica has been compared with all others since then. */
    record Verified(long id, Epoch epoch, boolean withAll) implements RepairReply {

        static final int KIND = 0x94;
        private static final int WITH_ALL = 1;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u8(withAll ? WITH_ALL : 0);
        }

        static Verified decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Verified(id, epoch, (in.u8() & WITH_ALL) != 0);
        }
    }

    /**
     * Records of a partition.
     *
     * @param records in their order
     * @param resumeAfter where the next page begins, or null at the end of the partition
     */
    record Records(long id, Epoch epoch, List<Copy> records, @Nullable Key resumeAfter)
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
            for (Copy copy : records) {
                MessageFields.putKey(out, copy.key());
                out.u8(copy.record().copies());
                VersionCodec.encode(out, copy.record().siblings());
            }
        }

        static Records decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key resumeAfter = MessageFields.optionalKey(in);
            int most = RepairRequest.MAX_RECORDS;
            int count = MessageFields.atMost(most, in.count(MIN_RECORD_BYTES), "records");
            List<Copy> records = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                Key key = MessageFields.key(in);
                int copies = MessageFields.copies(in);
                SharedRecord record = new SharedRecord(VersionCodec.decodeSiblings(in), copies);
                records.add(new Copy(key, record));
            }
            return new Records(id, epoch, records, resumeAfter);
        }
    }

    /** A replica's record of a key. */
    record Copy(Key key, SharedRecord record) {}

    /**
     * Which versions a replica does not hold.
     *
     * @param which their places in the request
     */
    record Missing(long id, Epoch epoch, BitSet which) implements RepairReply {

        static final int KIND = 0x96;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            MessageFields.putPlaces(out, which);
        }

        static Missing decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Missing(id, epoch, MessageFields.places(in, RepairRequest.MAX_VERSIONS));
        }
    }

    /** The totals of a map that the replica agrees to fold. */
    record Totals(long id, Epoch epoch, List<TotalVersion> totals) implements RepairReply {

        static final int KIND = 0x98;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            TotalVersion.encode(out, totals);
        }
    }
}
