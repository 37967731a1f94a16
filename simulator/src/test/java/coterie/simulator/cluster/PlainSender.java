package coterie.simulator.cluster;

import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.cluster.PlainOracle.Check;
import coterie.simulator.cluster.PlainOracle.Violated;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends the requests of a {@link PlainClient}, and records their circumstances. */
record PlainSender(PlainTimeline timeline) {

    static final String NO_RESPONSE = "no response";

    /** Longer than a timeout on a node that is paused again and again. */
    private static final long RESPONSE_LIMIT_MILLIS = 60_000;

    record Response(PlainRequest request, Object outcome) {}

    /** Starts a request. The supplier waits for its response. */
    Supplier<Response> send(
            SimulatedProcess process,
            String bucket,
            Quorum.@Nullable Kind kind,
            BiConsumer<KeyValueStore, Consumer<Object>> request) {
        long startNanos = timeline.now();
        ClusterMetadata known = process.node().metadata();
        List<NodeId> verified =
                timeline.cluster.processes().stream()
                        .filter(other -> other.node().isVerified())
                        .map(SimulatedProcess::self)
                        .toList();
        List<Object> outcomes = new ArrayList<>();
        request.accept(process.node().ordinaryKeys(), outcomes::add);
        return () -> {
            if (!timeline.await(
                    RESPONSE_LIMIT_MILLIS, () -> !outcomes.isEmpty() || !process.isAlive())) {
                throw new Violated(Check.AVAILABLE, null, process.self() + " does not respond");
            }
            List<ClusterMetadata> states = new ArrayList<>(timeline.statesSince(startNanos));
            states.addFirst(known);
            boolean isOutdated =
                    !timeline.isCalm(process.self(), startNanos)
                            && !PlainTimeline.hasSameRingAndBucket(known, timeline.metadata());
            return new Response(
                    new PlainRequest(
                            process.self(), bucket, startNanos, states, verified, isOutdated, kind),
                    outcomes.isEmpty() ? NO_RESPONSE : outcomes.getFirst());
        };
    }

    void log(Key key, Object description, Response response) {
        PlainRequest request = response.request;
        timeline.record(
                key,
                () ->
                        "  %s through %s%s since %s ms: %s"
                                .formatted(
                                        description,
                                        request.isOutdated() ? "outdated " : "",
                                        request.node(),
                                        request.startNanos() / Scenario.MILLIS,
                                        describe(response.outcome)));
    }

    private static String describe(Object outcome) {
        return switch (outcome) {
            case WriteOutcome.Written written ->
                    (written.isPartial() ? "partial, " : "")
                            + "written to "
                            + written.receipt().replicas();
            case WriteOutcome.NotTouched(ReadOutcome.Read read) -> describe(read);
            case ReadOutcome.Read read ->
                    PlainOracle.values(read.siblings()).keySet()
                            + " from "
                            + read.receipt().replicas();
            default -> outcome.toString();
        };
    }
}
