package coterie.features.strong.register;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.message.MessageFields;
import coterie.cluster.message.PeerReply;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterCodec;
import coterie.replication.repair.RepairReply;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.VersionDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reply to the {@link RegisterRequest} with the same id. */
public sealed interface RegisterReply extends PeerReply {

    /**
     * An acceptor's reply.
     *
     * @param ageNanos for a lock, how long the acceptor has held the reported version; otherwise 0
     */
    record AcceptorResponse(long id, Epoch epoch, AcceptorReply result, long ageNanos)
            implements RegisterReply {

        @Override
        public void encode(Output out) {
            AcceptorMessageCodec.encode(out, result);
            if (ageNanos != 0) {
                out.u64(ageNanos);
            }
        }

        /** Returns null for a reply that only a newer version knows. */
        static @Nullable AcceptorResponse decode(long id, Epoch epoch, Input in)
                throws MalformedException {
            AcceptorReply reply = AcceptorMessageCodec.decodeReply(in);
            return reply == null
                    ? null
                    : new AcceptorResponse(
                            id,
                            epoch,
                            reply,
                            in.remaining() < Long.BYTES ? 0 : Math.max(0, in.u64()));
        }
    }

    /** The result of a forwarded client request. */
    record ProposeReply(long id, Epoch epoch, StrongOutcome outcome) implements RegisterReply {

        @Override
        public void encode(Output out) {
            StrongCodec.encode(out, outcome);
        }

        /** Returns null for an outcome that only a newer version knows. */
        static @Nullable ProposeReply decode(long id, Epoch epoch, Input in)
                throws MalformedException {
            StrongOutcome outcome = StrongCodec.decodeOutcome(in);
            return outcome == null ? null : new ProposeReply(id, epoch, outcome);
        }
    }

    /**
     * A page of a replica's registers.
     *
     * @param resumeAfter the key after which the next page begins, or null on the last page
     */
    record Registers(long id, Epoch epoch, List<RegisterCopy> registers, @Nullable Key resumeAfter)
            implements RegisterReply {

        /** The minimum encoded size of a bucket, a key, a ballot and a state. */
        private static final int MIN_ENTRY_BYTES = 4 + 2 * (2 + Long.BYTES) + 4;

        public Registers {
            registers = List.copyOf(registers);
        }

        /** One register of a page. */
        public record RegisterCopy(Key key, AcceptorRequest.Copy copy) {}

        @Override
        public void encode(Output out) {
            MessageFields.putOptionalKey(out, resumeAfter);
            out.varint(registers.size());
            for (RegisterCopy register : registers) {
                MessageFields.putKey(out, register.key());
                RegisterCodec.encode(out, register.copy().ballot());
                RegisterCodec.encode(out, register.copy().state());
            }
        }

        static Registers decode(long id, Epoch epoch, Input in) throws MalformedException {
            Key resumeAfter = MessageFields.readOptionalKey(in);
            int count =
                    MessageFields.requireAtMost(
                            RegisterRequest.MAX_REGISTERS, in.count(MIN_ENTRY_BYTES), "registers");
            List<RegisterCopy> registers = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                Key key = MessageFields.readKey(in);
                Ballot ballot = RegisterCodec.decodeBallot(in);
                registers.add(
                        new RegisterCopy(
                                key,
                                new AcceptorRequest.Copy(ballot, RegisterCodec.decodeState(in))));
            }
            return new Registers(id, epoch, registers, resumeAfter);
        }
    }

    /** The keys for which the replica has a lower ballot than the requester. */
    record StaleKeys(long id, Epoch epoch, List<Key> keys) implements RegisterReply {

        private static final int MIN_KEY_BYTES = 4;

        @Override
        public void encode(Output out) {
            out.varint(keys.size());
            keys.forEach(key -> MessageFields.putKey(out, key));
        }

        static StaleKeys decode(long id, Epoch epoch, Input in) throws MalformedException {
            int count =
                    MessageFields.requireAtMost(
                            RegisterRequest.MAX_REGISTERS, in.count(MIN_KEY_BYTES), "registers");
            List<Key> keys = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                keys.add(MessageFields.readKey(in));
            }
            return new StaleKeys(id, epoch, keys);
        }
    }

    /**
     * The digests of a tree node's children, of which a leaf has none, or of key ranges.
     *
     * @param isTrusted false while the replica rebuilds its trees, or repairs the requester
     * @param digests null where the replica does not know one
     */
    record Digests(long id, Epoch epoch, boolean isTrusted, List<@Nullable VersionDigest> digests)
            implements RegisterReply {

        @Override
        public void encode(Output out) {
            out.u8(isTrusted ? 1 : 0);
            new RepairReply.SegmentDigests(id, epoch, digests).encode(out);
        }

        static Digests decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Digests(
                    id,
                    epoch,
                    in.u8() != 0,
                    RepairReply.SegmentDigests.decode(id, epoch, in).digests());
        }
    }
}
