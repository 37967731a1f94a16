package coterie.server;

import coterie.replication.shard.Event;
import coterie.replication.shard.EventListener;
import coterie.replication.vertx.PeerTransport;
import coterie.replication.vertx.TransportStatistics;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToDoubleFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts what the shards do, and shows it with all else that is worth watching. Safe from any
 * thread.
 */
final class Events implements EventListener {

    private static final Logger LOG = LoggerFactory.getLogger(Events.class);

    private final Map<Event, LongAdder> counts = new EnumMap<>(Event.class);

    private final CollectionMark mark;

    Events(MeterRegistry registry, CollectionMark mark) {
        this.mark = mark;
        for (Event event : Event.values()) {
            LongAdder count = new LongAdder();
            counts.put(event, count);
            FunctionCounter.builder("coterie.events", count, LongAdder::sum)
                    .description("Shard events, by kind")
                    .tag("event", event.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                    .register(registry);
        }
    }

    @Override
    public void happened(Event event) {
        if (event == Event.TOMBSTONE_COLLECTED || event == Event.CONTEXT_SHORTENED) {
            mark.collected();
        }
        if (event == Event.FOLDER_ROLLED_BACK) {
            LOG.warn(
                    "the data directory is older than the state that other members remember: it was"
                            + " restored from a copy or rolled back. The node does not count for strict"
                            + " reads until it has been repaired");
        }
        LongAdder count = counts.get(event);
        if (count != null) {
            count.increment();
        }
    }

    /** Shows what the transport counts. */
    static void show(PeerTransport transport, MeterRegistry registry) {
        counter(
                transport,
                registry,
                "coterie.peer.frames.in",
                "Messages received from peers",
                TransportStatistics::framesIn);
        counter(
                transport,
                registry,
                "coterie.peer.frames.out",
                "Messages sent to peers",
                TransportStatistics::framesOut);
        counter(
                transport,
                registry,
                "coterie.peer.bytes.in",
                "Bytes received from peers, including handshakes",
                TransportStatistics::bytesIn);
        counter(
                transport,
                registry,
                "coterie.peer.bytes.out",
                "Bytes of messages sent to peers",
                TransportStatistics::bytesOut);
        counter(
                transport,
                registry,
                "coterie.peer.writes",
                "Writes to peer sockets, each with one or more messages",
                TransportStatistics::writes);
        counter(
                transport,
                registry,
                "coterie.peer.malformed.frames",
                "Malformed or oversized frames; each closed its connection",
                TransportStatistics::malformedFrames);
        counter(
                transport,
                registry,
                "coterie.peer.unknown.messages",
                "Messages of a kind that only a newer version knows",
                TransportStatistics::unknownMessages);
        counter(
                transport,
                registry,
                "coterie.peer.dropped.sends",
                "Messages not sent: no connection, a full queue, or too long for the peer",
                TransportStatistics::droppedSends);
        counter(
                transport,
                registry,
                "coterie.peer.refused.handshakes",
                "Peer connections that this node rejected",
                statistics ->
                        statistics.refusedHandshakes().values().stream()
                                .mapToLong(Long::longValue)
                                .sum());
        showConnections(transport, registry);
    }

    private static void showConnections(PeerTransport transport, MeterRegistry registry) {
        Gauge.builder(
                        "coterie.peers.unreachable",
                        transport,
                        t -> t.peers().stream().filter(peer -> !peer.connected()).count())
                .description("Members to which this node has no connection")
                .register(registry);
        Gauge.builder(
                        "coterie.peer.connections",
                        transport,
                        t -> t.statistics().outgoingConnections())
                .description("Connections to peers that passed the handshake")
                .register(registry);
    }

    private static void counter(
            PeerTransport transport,
            MeterRegistry registry,
            String name,
            String description,
            ToDoubleFunction<TransportStatistics> value) {
        FunctionCounter.builder(name, transport, t -> value.applyAsDouble(t.statistics()))
                .description(description)
                .register(registry);
    }

    /**
     * Shows how the process is.
     *
     * @return to be closed with the node, since the process keeps whoever listens to its collector
     */
    static JvmGcMetrics showProcess(MeterRegistry registry) {
        JvmGcMetrics collections = new JvmGcMetrics();
        collections.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        return collections;
    }
}
