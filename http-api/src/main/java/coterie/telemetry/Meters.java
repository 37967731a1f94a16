package coterie.telemetry;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.function.DoubleSupplier;

/**
 * Registers a node's meters, each with a description. Tags alternate between names and values.
 *
 * <p>Micrometer holds the source of a value weakly, and reports NaN once it has been collected. The
 * suppliers given here live as long as the registry.
 */
public record Meters(MeterRegistry registry) {

    public void gauge(String name, String description, DoubleSupplier value, String... tags) {
        Gauge.builder(name, value::getAsDouble)
                .description(description)
                .tags(tags)
                .register(registry);
    }

    /** A gauge whose tags change at run time. */
    public MultiGauge multiGauge(String name, String description) {
        return MultiGauge.builder(name).description(description).register(registry);
    }

    public Counter counter(String name, String description, String... tags) {
        return Counter.builder(name).description(description).tags(tags).register(registry);
    }

    /** A counter whose total is kept elsewhere. */
    public void counter(String name, String description, DoubleSupplier total, String... tags) {
        FunctionCounter.builder(name, registry, _ -> total.getAsDouble())
                .description(description)
                .tags(tags)
                .register(registry);
    }

    /** A timer with a histogram that has these upper bounds. */
    public Timer timer(String name, String description, Duration[] bounds, String... tags) {
        return Timer.builder(name)
                .description(description)
                .tags(tags)
                .serviceLevelObjectives(bounds)
                .register(registry);
    }
}
