package coterie.cli.monitor;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One scrape of a node's metrics, keyed by name and labels as in the Prometheus text format. */
public record MetricsScrape(Map<String, Double> samples) {

    private static final Pattern HISTOGRAM_BUCKET =
            Pattern.compile(
                    "coterie_operation_duration_seconds_bucket"
                            + ".operation=\"(?!status|other|admin)[^\"]*\",le=\"([^\"]*)\".");

    public static MetricsScrape of(String text) {
        Map<String, Double> samples = new HashMap<>();
        text.lines()
                .filter(line -> !line.startsWith("#") && line.contains(" "))
                .forEach(line ->
                        samples.put(
                                line.substring(0, line.lastIndexOf(' ')),
                                number(line.substring(line.lastIndexOf(' ') + 1))));
        return new MetricsScrape(samples);
    }

    private static double number(String text) {
        return Double.parseDouble(text.replace("Inf", "Infinity"));
    }

    /** Sums the samples of a metric whose labels match the regular expression. */
    public double sum(String name, String labels) {
        Predicate<String> matches = Pattern.compile("^" + name + "\\b.*" + labels).asPredicate();
        return samples.entrySet().stream()
                .filter(sample -> matches.test(sample.getKey()))
                .mapToDouble(Map.Entry::getValue)
                .sum();
    }

    /** Returns the increase of each sample since the earlier scrape. */
    MetricsScrape increaseSince(MetricsScrape before) {
        Map<String, Double> deltas = new HashMap<>(samples);
        deltas.replaceAll((name, value) -> value - before.samples.getOrDefault(name, 0.0));
        return new MetricsScrape(deltas);
    }

    /**
     * Returns the latency in seconds (a histogram bucket's upper bound) within which this fraction
     * of client requests completed, or NaN if there were none.
     */
    double latencyQuantileSeconds(double fraction) {
        NavigableMap<Double, Double> counts = new TreeMap<>();
        samples.forEach((name, count) -> {
            Matcher bucket = HISTOGRAM_BUCKET.matcher(name);
            if (bucket.matches()) {
                counts.merge(number(bucket.group(1)), count, Double::sum);
            }
        });
        return counts.entrySet().stream()
                .filter(bucket ->
                        bucket.getValue() > 0
                                && bucket.getValue() >= fraction * counts.lastEntry().getValue())
                .mapToDouble(Map.Entry::getKey)
                .findFirst()
                .orElse(Double.NaN);
    }
}
