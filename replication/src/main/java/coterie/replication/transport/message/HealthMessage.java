package coterie.replication.transport.message;

import coterie.replication.api.Health;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.List;

/** A message about a node's {@link Health}. Healthy nodes with fast disks send none. */
public sealed interface HealthMessage extends NodeMessage {

    /**
     * The sender's health, which it repeats for as long as it holds.
     *
     * @param syncMillis how long the sender's disk takes for a sync
     */
    record HealthReport(Epoch epoch, Health health, int syncMillis) implements HealthMessage {

        static final int KIND = 0xA8;

        /** The states by their number on the wire. */
        private static final List<Health> STATES =
                List.of(
                        Health.HEALTHY,
                        Health.STARTING,
                        Health.STOPPING,
                        Health.DISK_SLOW,
                        Health.DISK_HUNG,
                        Health.DISK_FAILED);

        @Override
        public int kind() {
            return KIND;
        }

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

    /** Tells a stopping node that the sender has finished the requests that may rely on it. */
    record StopAcknowledged(Epoch epoch) implements HealthMessage {

        static final int KIND = 0xA9;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {}
    }
}
