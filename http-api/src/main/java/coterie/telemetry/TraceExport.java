package coterie.telemetry;

import coterie.ring.NodeId;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.sdk.autoconfigure.AutoConfiguredOpenTelemetrySdk;
import io.opentelemetry.sdk.autoconfigure.spi.ConfigProperties;
import io.opentelemetry.sdk.autoconfigure.spi.ConfigurationException;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.resources.ResourceBuilder;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Configures the export of traces from the node's settings, then from the OTEL_* variables. */
final class TraceExport {

    private static final Logger LOG = LoggerFactory.getLogger(TraceExport.class);

    private static final String PROTOCOL = "http/protobuf";
    private static final AttributeKey<String> SERVICE = AttributeKey.stringKey("service.name");
    private static final String INSTANCE = "service.instance.id";

    private TraceExport() {}

    /**
     * Null without an endpoint. An invalid variable disables traces and does not stop the node,
     * because a platform may set these variables for all its processes.
     */
    static @Nullable SdkTracerProvider provider(TelemetrySettings settings, NodeId self) {
        if (settings.tracesEndpoint() == null
                && Stream.of("OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT")
                        .map(System::getenv)
                        .allMatch(endpoint -> endpoint == null || endpoint.isBlank())) {
            return null;
        }
        try {
            return AutoConfiguredOpenTelemetrySdk.builder()
                    .disableShutdownHook()
                    .addPropertiesSupplier(() ->
                            Map.of(
                                    "otel.exporter.otlp.protocol",
                                    PROTOCOL,
                                    "otel.bsp.schedule.delay",
                                    "1s"))
                    .addPropertiesCustomizer(config -> overrides(settings, config))
                    .addResourceCustomizer(
                            (resource, config) -> withServiceName(resource, config, self))
                    .addSamplerCustomizer((sampler, config) ->
                            settings.isTracedPercentSet()
                                            || config.getString("otel.traces.sampler", "").isEmpty()
                                    ? Sampler.parentBased(
                                            Sampler.traceIdRatioBased(
                                                    settings.tracedPercent() / 100.0))
                                    : sampler)
                    .build()
                    .getOpenTelemetrySdk()
                    .getSdkTracerProvider();
        } catch (ConfigurationException e) {
            // The message may quote a header with a credential, as NAME=VALUE.
            LOG.warn(
                    "traces are disabled, because an OTEL_* variable cannot be used: {}",
                    String.valueOf(e.getMessage()).split("=", -1)[0]);
            return null;
        }
    }

    private static Map<String, String> overrides(
            TelemetrySettings settings, ConfigProperties config) {
        Map<String, String> overrides = new HashMap<>();
        overrides.put("otel.metrics.exporter", "none");
        overrides.put("otel.logs.exporter", "none");
        overrides.put("otel.propagators", "tracecontext");
        String protocol =
                config.getString(
                        "otel.exporter.otlp.traces.protocol",
                        config.getString("otel.exporter.otlp.protocol", PROTOCOL));
        String endpoint = settings.tracesEndpoint();
        if (endpoint != null) {
            overrides.put("otel.exporter.otlp.traces.endpoint", endpoint);
        } else if (!protocol.isEmpty() && !protocol.equals(PROTOCOL)) {
            throw new ConfigurationException(
                    "the OTLP protocol must be " + PROTOCOL + ", not " + protocol);
        }
        overrides.put("otel.exporter.otlp.traces.protocol", PROTOCOL);
        return overrides;
    }

    private static Resource withServiceName(
            Resource resource, ConfigProperties config, NodeId self) {
        ResourceBuilder builder = resource.toBuilder();
        if (String.valueOf(resource.getAttribute(SERVICE)).startsWith("unknown_service")) {
            builder.put(SERVICE, "coterie");
        }
        if (!config.getMap("otel.resource.attributes").containsKey(INSTANCE)) {
            builder.put(INSTANCE, self.value());
        }
        return builder.build();
    }
}
