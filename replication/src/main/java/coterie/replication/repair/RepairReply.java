package coterie.replication.repair;

import coterie.cluster.message.MessageFields;
import coterie.cluster.message.PeerReply;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.ExpectedVersion;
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
     * @param trusted whether the partition's trees are known to match its records; if not, the
     *     digests are meaningless
     * @param digest the digest of all records under the node
     * @param children the digests of its children, from left to right; empty for a leaf
     */
    record TreeDigests(
            long id,
            Epoch epoch,
            boolean trusted,
            VersionDigest digest,
            List<VersionDigest> children)
            implements RepairReply {

        private static final int TRUSTED = 1;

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
                throw new MalformedException("invalid child count of a Merkle tree node: " + count);
            }
            List<VersionDigest> children = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                children.add(MessageFields.readDigest(in));
            }
            return new TreeDigests(id, epoch, trusted, digest, children);
        }
    }

    /**
     * A page of keys with their version digests.
     *
     * @param versions in storage order, omitting unreadable records
     * @param resumeAfter the key after which the next page begins, or null at the end of the
     *     requested leaves
     */
    record Versions(long id, Epoch epoch, List<ExpectedVersion> versions, @Nullable Key resumeAfter)
            implements RepairReply {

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

        @Override
        public void encode(Output out) {}
    }

    /**
     * The peer's reply to a phase of a tombstone purge.
     *
     * @param indexes the indexes, in the request, of the entries that it agrees to purge or has
     *     purged
     * @param prunableContexts for each index, the part of a context that it agrees to prune; empty
     *     if the request had only tombstones
     * @param storedAtMillis for each index, the purge time at which it stored an entry that it
     *     agrees to purge; empty after a drop
     */
    record Collected(
            long id,
            Epoch epoch,
            BitSet indexes,
            List<CausalContext> prunableContexts,
            List<Long> storedAtMillis)
            implements RepairReply {

        public Collected(
                long id, Epoch epoch, BitSet indexes, List<CausalContext> prunableContexts) {
            this(id, epoch, indexes, prunableContexts, List.of());
        }

        public Collected {
            prunableContexts =
                    prunableContexts.stream().allMatch(CausalContext::isEmpty)
                            ? List.of()
                            : prunableContexts;
        }

        boolean hasContexts() {
            return !prunableContexts.isEmpty();
        }

        @Override
        public void encode(Output out) {
            MessageFields.putIndexes(out, indexes);
            if (hasContexts()) {
                MessageFields.putContexts(out, prunableContexts);
            }
            MessageFields.putTrailingTimes(out, storedAtMillis);
        }

        static Collected decode(long id, Epoch epoch, Input in, boolean hasContexts)
                throws MalformedException {
            BitSet indexes = MessageFields.readIndexes(in, RepairRequest.MAX_TOMBSTONES);
            return new Collected(
                    id,
                    epoch,
                    indexes,
                    hasContexts
                            ? MessageFields.readContexts(in, RepairRequest.MAX_TOMBSTONES)
                            : List.of(),
                    MessageFields.readTrailingTimes(in, RepairRequest.MAX_TOMBSTONES));
        }
    }

    /**
     * Whether the replica has completed anti-entropy repair with all other replicas within the
     * requested period.
     */
    record Verified(long id, Epoch epoch, boolean isVerified) implements RepairReply {
        @Override
        public void encode(Output out) {
            out.u8(isVerified ? 1 : 0);
        }

        static Verified decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Verified(id, epoch, (in.u8() & 1) != 0);
        }
    }

    /**
     * A page of a partition's records.
     *
     * @param records in storage order
     * @param resumeAfter the key after which the next page begins, or null at the end of the
     *     partition
     */
    record Records(long id, Epoch epoch, List<RecordCopy> records, @Nullable Key resumeAfter)
            implements RepairReply {

        /**
         * The minimum encoded size of a bucket, a key, a replica count and an empty set of
         * siblings.
         */
        private static final int MIN_RECORD_BYTES = 4 + 1 + 4;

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
     * The requested versions that the replica does not hold.
     *
     * @param indexes their indexes in the request
     */
    record Missing(long id, Epoch epoch, BitSet indexes) implements RepairReply {

        @Override
        public void encode(Output out) {
            MessageFields.putIndexes(out, indexes);
        }

        static Missing decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Missing(
                    id, epoch, MessageFields.readIndexes(in, RepairRequest.MAX_VERSIONS));
        }
    }

    /**
     * The partial totals of a map's counters that the replica agrees to fold (add up, because they
     * can no longer change).
     */
    record Totals(long id, Epoch epoch, List<CounterSubtotalVersion> totals)
            implements RepairReply {

        @Override
        public void encode(Output out) {
            CounterSubtotalVersion.encode(out, totals);
        }

        static Totals decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Totals(id, epoch, CounterSubtotalVersion.decode(in));
        }
    }

    /** A digest for each requested range, or null where the replica does not know it. */
    record SegmentDigests(long id, Epoch epoch, List<@Nullable VersionDigest> digests)
            implements RepairReply {
        private static final int KNOWN = 1;

        @Override
        public void encode(Output out) {
            out.u8(digests.size());
            for (VersionDigest digest : digests) {
                out.u8(digest == null ? 0 : KNOWN);
                if (digest != null) {
                    MessageFields.putDigest(out, digest);
                }
            }
        }

        public static SegmentDigests decode(long id, Epoch epoch, Input in)
                throws MalformedException {
            int count = MessageFields.requireAtMost(SegmentQuery.MAX_RANGES, in.u8(), "digests");
            List<@Nullable VersionDigest> digests = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                digests.add((in.u8() & KNOWN) == 0 ? null : MessageFields.readDigest(in));
            }
            return new SegmentDigests(id, epoch, digests);
        }
    }
}
