package coterie.telemetry;

import coterie.cluster.api.RequestTrace;
import coterie.ring.NodeId;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Exports request traces to an OpenTelemetry collector. The node that received the request exports
 * all spans, including those of its peers, so a trace uses a single clock. Spans are dropped if the
 * collector is slow. Thread-safe.
 */
public final class Spans implements AutoCloseable {

    private static final TextMapGetter<UnaryOperator<@Nullable String>> HEADERS =
            new TextMapGetter<>() {
                @SuppressWarnings("deprecation") // still required by the interface
                @Override
                public Iterable<String> keys(UnaryOperator<@Nullable String> headers) {
                    return W3CTraceContextPropagator.getInstance().fields();
                }

                @Override
                public @Nullable String get(
                        @Nullable UnaryOperator<@Nullable String> headers, String name) {
                    return headers == null ? null : headers.apply(name);
                }
            };

    private final SdkTracerProvider provider;
    private final Tracer tracer;
    private final NodeId self;

    /** Returns null if tracing is disabled. */
    public static @Nullable Spans of(TelemetrySettings settings, NodeId self) {
        SdkTracerProvider provider = TraceExport.provider(settings, self);
        return provider == null ? null : new Spans(provider, self);
    }

    private Spans(SdkTracerProvider provider, NodeId self) {
        this.self = self;
        this.provider = provider;
        this.tracer = provider.get("coterie");
    }

    /**
     * Starts a request's span as a child of its {@code traceparent}. Returns null if the request is
     * not sampled.
     */
    public @Nullable ActiveSpan begin(String operation, UnaryOperator<@Nullable String> headers) {
        Instant now = Instant.now();
        Span span =
                tracer.spanBuilder(operation)
                        .setParent(
                                W3CTraceContextPropagator.getInstance()
                                        .extract(Context.root(), headers, HEADERS))
                        .setSpanKind(SpanKind.SERVER)
                        .setStartTimestamp(now)
                        .startSpan();
        return span.isRecording() ? new ActiveSpan(span, now) : null;
    }

    /** The span of a request in progress. */
    public final class ActiveSpan {

        private final Span span;
        private Instant stepsStartTime;

        private ActiveSpan(Span span, Instant now) {
            this.span = span;
            this.stepsStartTime = now;
        }

        public String traceId() {
            return span.getSpanContext().getTraceId();
        }

        /**
         * Marks the time from which the request's steps are measured. Only the bucket is recorded,
         * because keys may contain personal data.
         */
        public void startStepTiming(String bucket) {
            stepsStartTime = Instant.now();
            span.setAttribute("db.collection.name", bucket);
        }

        public void end(String method, int status, List<RequestTrace.Step> steps) {
            Instant now = Instant.now();
            Map<NodeId, Span> spanByPeer = new HashMap<>();
            for (RequestTrace.Step step : steps) {
                Instant startTime = stepsStartTime.plusNanos(step.atNanos());
                Span child =
                        tracer.spanBuilder(step.description())
                                .setParent(
                                        Context.root()
                                                .with(spanByPeer.getOrDefault(step.from(), span)))
                                .setSpanKind(
                                        step.from().equals(step.to())
                                                ? SpanKind.INTERNAL
                                                : SpanKind.CLIENT)
                                .setAttribute("coterie.from", step.from().value())
                                .setAttribute("coterie.to", step.to().value())
                                .setAttribute("coterie.answer", step.response())
                                .setStartTimestamp(startTime)
                                .startSpan();
                child.end(
                        step.response().equals(RequestTrace.PENDING)
                                ? now
                                : startTime.plusNanos(step.nanos()));
                if (step.from().equals(self) && !step.to().equals(self)) {
                    spanByPeer.put(step.to(), child);
                }
            }
            span.setAttribute("http.request.method", method)
                    .setAttribute("http.response.status_code", status)
                    .setStatus(status >= 500 ? StatusCode.ERROR : StatusCode.UNSET)
                    .end(now);
        }
    }

    /** Flushes pending spans, waiting at most two seconds. */
    @Override
    public void close() {
        provider.shutdown().join(2, TimeUnit.SECONDS);
    }
}
