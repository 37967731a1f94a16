package coterie.cluster.message;

import coterie.cluster.status.Health;
import coterie.cluster.status.SlowRequest;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Value;
import java.util.List;

/** A message for a node as a whole rather than for a key. It goes to the node's first shard. */
public non-sealed interface NodeMessage extends Message {

    /** Unused by default, because the body of a reply identifies its request. */
    @Override
    default long id() {
        return 0;
    }

    /**
     * A message by which a node obtains cluster time from its region instead of from the leader.
     */
    sealed interface ClockMessage extends NodeMessage {

        /**
         * Asks a member of the same region for its clocks.
         *
         * @param number a random id, which the {@link ClockReading} repeats
         */
        record ReadClock(Epoch epoch, long number) implements ClockMessage {

            @Override
            public void encode(Output out) {
                out.u64(number);
            }

            static ReadClock decode(Epoch epoch, Input in) throws MalformedException {
                return new ReadClock(epoch, in.u64());
            }
        }

        /**
         * The reply to {@link ReadClock}. Both cluster times are {@link Value#NO_TIME} if the
         * sender has none.
         *
         * @param steadyMillis the sender's cluster time without any recent large step
         * @param majorityMillis its cluster time with that step
         */
        record ClockReading(
                Epoch epoch, long number, long wallMillis, long steadyMillis, long majorityMillis)
                implements ClockMessage {

            @Override
            public void encode(Output out) {
                out.u64(number);
                out.u64(wallMillis);
                MessageFields.putTimes(out, steadyMillis, majorityMillis);
            }

            static ClockReading decode(Epoch epoch, Input in) throws MalformedException {
                return new ClockReading(
                        epoch,
                        in.u64(),
                        MessageFields.readTime(in),
                        MessageFields.readTime(in),
                        MessageFields.readTime(in));
            }
        }
    }

    /** A message about a node's {@link Health} or speed. Healthy, fast nodes send none. */
    sealed interface HealthMessage extends NodeMessage {

        /**
         * The sender's health, which it repeats for as long as it holds.
         *
         * @param syncMillis how long the sender's disk takes for a sync
         */
        record HealthReport(Epoch epoch, Health health, int syncMillis) implements HealthMessage {

            /** The states by their number on the wire. */
            private static final List<Health> STATES =
                    List.of(
                            Health.HEALTHY,
                            Health.STARTING,
                            Health.STOPPING,
                            Health.DISK_SLOW,
                            Health.DISK_HUNG,
                            Health.DISK_FAILED,
                            Health.DISK_FULL,
                            Health.CUT_OFF);

            @Override
            public void encode(Output out) {
                out.u8(STATES.indexOf(health));
                out.u32(syncMillis);
            }

            static HealthReport decode(Epoch epoch, Input in) throws MalformedException {
                int state = in.u8();
                return new HealthReport(
                        epoch,
                        state < STATES.size() ? STATES.get(state) : Health.STARTING,
                        MessageFields.readNonNegativeInt(in));
            }
        }

        /** Asks the receiver to keep less of its busy callers' work in flight. */
        record SlowRequestReport(Epoch epoch, SlowRequest request) implements HealthMessage {

            @Override
            public void encode(Output out) {
                out.text(request.caller());
                out.text(request.bucket());
                out.u64(request.nanos());
                out.u8(request.isDelayed() ? 1 : 0);
            }

            static SlowRequestReport decode(Epoch epoch, Input in) throws MalformedException {
                return new SlowRequestReport(
                        epoch, new SlowRequest(in.text(), in.text(), in.u64(), (in.u8() & 1) != 0));
            }
        }

        /** Tells a stopping node that the sender has finished the requests that may rely on it. */
        record StopAcknowledged(Epoch epoch) implements HealthMessage {

            @Override
            public void encode(Output out) {}
        }
    }
}
