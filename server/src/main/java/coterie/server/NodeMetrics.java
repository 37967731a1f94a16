package coterie.server;

import coterie.cluster.api.GetRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.EventListener;
import coterie.cluster.status.Freshness;
import coterie.cluster.status.Lag;
import coterie.cluster.status.ReclaimKind;
import coterie.cluster.transport.PeerTransport;
import coterie.node.Node;
import coterie.telemetry.Logging;
import coterie.telemetry.Meters;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts shard events, and exposes them and the node's other statistics as metrics. Thread-safe.
 */
final class NodeMetrics implements EventListener {

    private static final Logger LOG = LoggerFactory.getLogger(NodeMetrics.class);

    private final Map<Event, LongAdder> counts = new EnumMap<>(Event.class);

    private final Map<Freshness.Result, Counter> readChecks = new EnumMap<>(Freshness.Result.class);
    private final Counter silentQuorums;
    private final Timer missedWrites;

    NodeMetrics(MeterRegistry registry) {
        Meters meters = new Meters(registry);
        for (Event event : Event.values()) {
            LongAdder count = new LongAdder();
            counts.put(event, count);
            String kind = event.label();
            meters.counter("coterie.events", "Shard events, by kind", count::sum, "event", kind);
        }
        for (Freshness.Result result : Freshness.Result.values()) {
            String label = result.name().toLowerCase(Locale.ROOT);
            readChecks.put(
                    result,
                    meters.counter(
                            "coterie.read.checks",
                            "Sampled reads that were compared with all primaries, by result",
                            "result",
                            label));
        }
        silentQuorums =
                meters.counter(
                        "coterie.read.checks.silent.quorum",
                        "Unknown read checks in which enough nodes to acknowledge a write were silent");
        missedWrites =
                meters.timer(
                        "coterie.read.missed.write.age",
                        "The age of the oldest write that a checked stale read has missed",
                        LongStream.of(10, 100, 1_000, Lag.IN_FLIGHT_MILLIS, 60_000, 600_000)
                                .mapToObj(Duration::ofMillis)
                                .toArray(Duration[]::new));
    }

    @Override
    public void recordReadCheck(GetRequest read, Freshness freshness) {
        Objects.requireNonNull(readChecks.get(freshness.result())).increment();
        if (freshness.doubt() == Freshness.Doubt.SILENT_QUORUM) {
            silentQuorums.increment();
        }
        if (freshness.missedMillis() != Freshness.NO_AGE) {
            missedWrites.record(Duration.ofMillis(freshness.missedMillis()));
        }
    }

    @Override
    public void recordEvent(Event event) {
        if (event == Event.OLD_COPY_ACCEPTED) {
            LOG.warn(
                    "the data directory is an old copy, and serves because of --accept-old-copy. Keys"
                            + " that were deleted after it was taken can return");
        }
        if (event == Event.OLD_COPY_UNCHECKED) {
            LOG.warn(
                    "the data directory is an old copy, and a release before 0.9.0 did not record"
                            + " whether it has purged later tombstones. If it has, those deleted keys"
                            + " return");
        }
        if (event == Event.SHARD_PAUSED) {
            LOG.info(
                    "a shard has resumed after a pause: the process was stopped or lacked CPU time");
        }
        if (event == Event.DATA_DIRECTORY_ROLLED_BACK) {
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

    static void registerTransport(PeerTransport transport, MeterRegistry registry) {
        Meters meters = new Meters(registry);
        meters.counter(
                "coterie.peer.frames.in",
                "Messages received from peers",
                () -> transport.statistics().framesIn());
        meters.counter(
                "coterie.peer.frames.out",
                "Messages sent to peers",
                () -> transport.statistics().framesOut());
        meters.counter(
                "coterie.peer.bytes.in",
                "Bytes received from peers, including handshakes",
                () -> transport.statistics().bytesIn());
        meters.counter(
                "coterie.peer.bytes.out",
                "Bytes of messages sent to peers",
                () -> transport.statistics().bytesOut());
        meters.counter(
                "coterie.peer.writes",
                "Writes to peer sockets, each with one or more messages",
                () -> transport.statistics().writes());
        meters.counter(
                "coterie.peer.malformed.frames",
                "Malformed or oversized frames; each closed its connection",
                () -> transport.statistics().malformedFrames());
        meters.counter(
                "coterie.peer.unknown.messages",
                "Messages of a kind that only a newer version knows",
                () -> transport.statistics().unknownMessages());
        meters.counter(
                "coterie.peer.dropped.sends",
                "Messages not sent: no connection, a full queue, or too long for the peer",
                () -> transport.statistics().droppedSends());
        meters.counter(
                "coterie.peer.refused.handshakes",
                "Peer connections that this node rejected",
                () ->
                        transport.statistics().rejectedHandshakes().values().stream()
                                .mapToLong(Long::longValue)
                                .sum());
        meters.gauge(
                "coterie.peers.unreachable",
                "Members to which this node has no connection",
                () -> transport.peers().stream().filter(peer -> !peer.connected()).count());
        meters.gauge(
                "coterie.peer.connections",
                "Connections to peers that passed the handshake",
                () -> transport.statistics().outgoingConnections());
    }

    static void registerExpiry(Node node, MeterRegistry registry) {
        Meters meters = new Meters(registry);
        meters.gauge(
                "coterie.expiry.overdue.seconds",
                "How long the oldest expired value has been due to be freed",
                () -> node.overdueExpiryMillis() / 1e3);
        for (ReclaimKind kind : ReclaimKind.values()) {
            meters.gauge(
                    "coterie.reclaim.overdue.seconds",
                    "How long the oldest work that frees space has been overdue",
                    () -> node.overdueMillis(kind) / 1e3,
                    "kind",
                    kind.name().toLowerCase(Locale.ROOT));
        }
        meters.gauge(
                "coterie.clock.offset.seconds",
                "Wall clock minus cluster time; NaN without cluster time",
                node.clock()::offsetSeconds);
        meters.gauge(
                "coterie.clock.age.seconds",
                "Time since the leader last granted cluster time; NaN if it never did",
                node.clock()::secondsSinceLastGrant);
    }

    /**
     * Registers the JVM and process metrics.
     *
     * @return must be closed with the node, because the JVM retains garbage collection listeners
     */
    static JvmGcMetrics registerJvm(MeterRegistry registry) {
        new Meters(registry)
                .counter(
                        "coterie.log.dropped.lines",
                        "Log and audit lines dropped because their output was too slow",
                        Logging::droppedLines);
        JvmGcMetrics gcMetrics = new JvmGcMetrics();
        gcMetrics.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        return gcMetrics;
    }
}
