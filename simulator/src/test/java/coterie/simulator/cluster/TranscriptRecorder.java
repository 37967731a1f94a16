package coterie.simulator.cluster;

import coterie.cluster.environment.Event;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.NodeMessage.ClockMessage;
import coterie.cluster.message.NodeMessage.HealthMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.cluster.message.RingReport;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.simulator.check.TracedScheduler;
import coterie.storage.binary.MalformedException;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.Change;
import coterie.storage.update.UpdateOutcome;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Records each message and action of the nodes as a line of text, once it has been started. */
final class TranscriptRecorder implements NodeObserver {

    /** Omitted, because they occur in the background at random times. */
    private static final Set<Event> GOSSIP_EVENTS =
            EnumSet.of(
                    Event.MEMBER_SUSPECTED,
                    Event.SUSPICION_CONFIRMED,
                    Event.SUSPICION_REFUTED,
                    Event.PROBE_RELAYED,
                    Event.INDIRECT_PROBE_SUCCEEDED,
                    Event.LOCAL_HEALTH_LOWERED,
                    Event.LOCAL_HEALTH_RESTORED,
                    Event.LIVENESS_TABLES_EXCHANGED);

    private final TracedScheduler scheduler;
    private final TranscriptFormatter formatter = new TranscriptFormatter();
    private final Map<RequestKey, Integer> requestNumbers = new TreeMap<>();
    private final List<String> lines = new ArrayList<>();
    private @Nullable PartitionId partition;
    private boolean recording;
    private long startNanos;

    TranscriptRecorder(TracedScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Message ids are unique only per sender of a request. */
    private record RequestKey(NodeId sender, long id) implements Comparable<RequestKey> {
        @Override
        public int compareTo(RequestKey other) {
            int bySender = sender.compareTo(other.sender);
            return bySender != 0 ? bySender : Long.compare(id, other.id);
        }
    }

    /**
     * Starts recording. Times are relative to this call.
     *
     * @param onlyPartition the only partition whose repair messages are recorded, or null for all
     */
    void start(@Nullable PartitionId onlyPartition) {
        partition = onlyPartition;
        recording = true;
        startNanos = scheduler.now();
    }

    List<String> lines() {
        return lines;
    }

    TranscriptFormatter formatter() {
        return formatter;
    }

    /** Does nothing before recording has started. */
    void addLine(String participant, String text) {
        if (recording) {
            long micros = (scheduler.now() - startNanos) / 1_000;
            lines.add(
                    formatLine(
                            String.format(Locale.ROOT, "%d.%03d", micros / 1_000, micros % 1_000),
                            participant,
                            text));
        }
    }

    static String formatLine(String time, String participant, String text) {
        return String.format(Locale.ROOT, "%9s  %-13s %s", time, participant, text);
    }

    @Override
    public void onSent(NodeId from, NodeId to, Packet packet) {
        recordMessage(from + " → " + to, from, to, packet);
    }

    @Override
    public void onLost(NodeId from, NodeId to, Packet packet) {
        recordMessage(from + " ⇥ " + to, from, to, packet);
    }

    private void recordMessage(String participant, NodeId from, NodeId to, Packet packet) {
        Message message = decode(packet);
        if (recording && !isOmitted(to, message)) {
            NodeId sender = message instanceof PeerRequest ? from : to;
            int number =
                    requestNumbers.computeIfAbsent(
                            new RequestKey(sender, message.id()), _ -> requestNumbers.size() + 1);
            addLine(participant, "#" + number + " " + formatter.of(message));
        }
    }

    private boolean isOmitted(NodeId to, Message message) {
        return switch (message) {
            case Gossip _,
                    ConsensusMessage _,
                    RingReport _,
                    LeaseGrant _,
                    ClockMessage _,
                    HealthMessage _,
                    PositionReport _,
                    WitnessRequest _,
                    WitnessReply _ ->
                    true;
            case RepairRequest<?> request ->
                    partition != null && !request.partition().equals(partition);
            case RepairReply reply ->
                    partition != null
                            && !requestNumbers.containsKey(new RequestKey(to, reply.id()));
            case PeerRequest<?> _, PeerReply _ -> false;
        };
    }

    @Override
    public void onRead(NodeId node, Key key, RecordLookup lookup) {
        String state = lookup.verified() ? "" : ", unverified";
        addLine(node.value(), "reads " + key + " " + formatter.of(lookup.siblings()) + state);
    }

    @Override
    public void onMerged(NodeId node, Key key, Change change) {
        switch (change) {
            case Change.Store store -> {
                if (store.record().actor() != null) {
                    formatter.registerActor(node, store.record().actor());
                }
                addLine(
                        node.value(),
                        "merges " + key + " " + formatter.of(store.record().siblings()));
            }
            case Change.Unchanged _ -> addLine(node.value(), "is already up to date for " + key);
            case Change.Remove _ -> addLine(node.value(), "removes " + key);
            case Change.VersionMismatch _ -> addLine(node.value(), "leaves " + key + " unchanged");
            case Change.HintDropped _ -> addLine(node.value(), "drops a hint for " + key);
            case Change.WriteRejection rejection -> addLine(node.value(), "rejects " + rejection);
        }
    }

    @Override
    public void onCompleted(NodeId node, Key key, UpdateOutcome outcome) {
        addLine(
                node.value(),
                switch (outcome) {
                    case UpdateOutcome.Durable _ -> "synced " + key;
                    case UpdateOutcome.InvalidWrite rejection ->
                            "rejected as invalid: " + rejection.reason();
                    case UpdateOutcome.Rejected rejected -> "rejected " + rejected.cause();
                    case UpdateOutcome.Failed _ -> "failed to sync " + key;
                });
    }

    @Override
    public void onEvent(NodeId node, Event event) {
        if (!GOSSIP_EVENTS.contains(event)
                && (partition == null || event != Event.REPAIR_SESSION_VERIFIED)) {
            addLine(node.value(), "event " + event);
        }
    }

    private static Message decode(Packet packet) {

        try {
            if (packet.decode() instanceof MessageCodec.KnownMessage known) {
                return known.message();
            }
        } catch (MalformedException malformed) {
            throw new IllegalStateException(malformed);
        }
        throw new IllegalStateException("unknown message type " + packet.name());
    }
}
