package coterie.cluster.message;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.List;

/**
 * A message of the failure detector: a request, or a response with the same id. It goes to a node's
 * first shard.
 */
public sealed interface Gossip extends NodeMessage {

    /**
     * Checks whether the receiver is up. The reply is {@link Pong}.
     *
     * @param rumours the piggybacked rumours; a rumour that the receiver is suspect or down comes
     *     first
     */
    record Ping(long id, Epoch epoch, List<Rumour> rumours) implements Gossip {

        public Ping {
            rumours = List.copyOf(rumours);
        }

        @Override
        public void encode(Output out) {
            out.u8(0); // reserved
            Rumour.encode(out, rumours);
        }

        static Ping decode(long id, Epoch epoch, Input in) throws MalformedException {
            int _ = in.u8();
            return new Ping(id, epoch, Rumour.decode(in));
        }
    }

    /**
     * Acknowledges a {@link Ping}.
     *
     * @param oldestHintMillis the age of the oldest hint that the sender holds for any node, or
     *     {@link #NO_HINT}
     * @param rumours the piggybacked rumours; the sender's own refutation, or the rumour about the
     *     receiver, comes first
     */
    record Pong(long id, Epoch epoch, long oldestHintMillis, List<Rumour> rumours)
            implements Gossip {

        /** The value of {@code oldestHintMillis} if the sender holds no hints. */
        public static final long NO_HINT = -1;

        /**
         * @throws IllegalArgumentException if the age is negative and not {@link #NO_HINT}
         */
        public Pong {
            if (oldestHintMillis < NO_HINT) {
                throw new IllegalArgumentException(
                        "negative hint age: " + oldestHintMillis + " ms");
            }
            rumours = List.copyOf(rumours);
        }

        @Override
        public void encode(Output out) {
            out.u8(0); // reserved
            out.u64(oldestHintMillis);
            Rumour.encode(out, rumours);
        }

        static Pong decode(long id, Epoch epoch, Input in) throws MalformedException {
            int _ = in.u8();
            return new Pong(id, epoch, in.u64(), Rumour.decode(in));
        }
    }

    /**
     * Asks the receiver to ping a node that has not replied to the sender. The reply is {@link
     * PingResult}.
     */
    record PingRequest(long id, Epoch epoch, NodeId target, List<Rumour> rumours)
            implements Gossip {

        public PingRequest {
            rumours = List.copyOf(rumours);
        }

        @Override
        public void encode(Output out) {
            MessageFields.putNode(out, target);
            Rumour.encode(out, rumours);
        }

        static PingRequest decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new PingRequest(id, epoch, MessageFields.readNode(in), Rumour.decode(in));
        }
    }

    /**
     * The result of a {@link PingRequest}. A failure is reported too, which shows the requester
     * that its request arrived.
     */
    record PingResult(long id, Epoch epoch, boolean reached, List<Rumour> rumours)
            implements Gossip {

        private static final int REACHED = 1;

        public PingResult {
            rumours = List.copyOf(rumours);
        }

        @Override
        public void encode(Output out) {
            out.u8(reached ? REACHED : 0);
            Rumour.encode(out, rumours);
        }

        static PingResult decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new PingResult(id, epoch, (in.u8() & REACHED) != 0, Rumour.decode(in));
        }
    }

    /**
     * Reconciles the sender's view of all members with the receiver's. The reply is {@link
     * PushPullReply}.
     *
     * @param digest a hash of the sender's view
     * @param states the sender's view, or empty until the digests are known to differ
     */
    record PushPull(long id, Epoch epoch, long digest, List<Rumour> states) implements Gossip {

        public PushPull {
            states = List.copyOf(states);
        }

        @Override
        public void encode(Output out) {
            out.u64(digest);
            Rumour.encode(out, states);
        }

        static PushPull decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new PushPull(id, epoch, in.u64(), Rumour.decode(in));
        }
    }

    /**
     * The responder's view of all members.
     *
     * @param digest a hash of that view
     * @param states the view, or empty if the digests were equal
     */
    record PushPullReply(long id, Epoch epoch, long digest, List<Rumour> states) implements Gossip {

        public PushPullReply {
            states = List.copyOf(states);
        }

        @Override
        public void encode(Output out) {
            out.u64(digest);
            Rumour.encode(out, states);
        }

        static PushPullReply decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new PushPullReply(id, epoch, in.u64(), Rumour.decode(in));
        }
    }
}
