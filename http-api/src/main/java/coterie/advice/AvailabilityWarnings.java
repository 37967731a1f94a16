package coterie.advice;

import coterie.advice.AvailabilityForecast.Impact;
import coterie.advice.AvailabilityForecast.Keys;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Puts a forecast into sentences. Keys that fare alike share one. */
final class AvailabilityWarnings {

    private static final int MAX_NAMES = 10;

    private AvailabilityWarnings() {}

    /**
     * @param isNow false if some members are only assumed to be down
     */
    static List<String> of(List<Keys> all, boolean isNow) {
        List<String> warnings = new ArrayList<>();
        warnings.addAll(
                sentences(
                        all,
                        (requests, impact) ->
                                impact.reason() == null
                                        ? null
                                        : "%s%s %s for %s%% of the keys, because %s"
                                                .formatted(
                                                        Character.toUpperCase(requests.charAt(0)),
                                                        requests.substring(1),
                                                        isNow ? "fail" : "would fail",
                                                        BigDecimal.valueOf(impact.stoppedPercent())
                                                                .stripTrailingZeros()
                                                                .toPlainString(),
                                                        impact.reason())));
        warnings.addAll(
                sentences(
                        all,
                        (requests, impact) ->
                                (impact.reason() != null || impact.stoppedBy().isEmpty())
                                        ? null
                                        : "The failure of %s%s would stop %s"
                                                .formatted(
                                                        impact.stoppedBy().size() == 1
                                                                ? ""
                                                                : "any one of ",
                                                        shortList(impact.stoppedBy()),
                                                        requests)));
        return warnings;
    }

    private static List<String> sentences(
            List<Keys> all, BiFunction<String, Impact, @Nullable String> wording) {
        Map<String, List<String>> subjects = new LinkedHashMap<>();
        for (Keys keys : all) {
            List<@Nullable String> findings = new ArrayList<>();
            if (keys.reads().equals(keys.writes())) {
                findings.add(wording.apply("reads and writes", keys.reads()));
            } else {
                findings.add(wording.apply("reads", keys.reads()));
                findings.add(wording.apply("writes", keys.writes()));
            }
            for (String finding : findings) {
                if (finding != null) {
                    subjects.computeIfAbsent(finding, _ -> new ArrayList<>()).add(subject(keys));
                }
            }
        }
        return subjects.entrySet().stream()
                .map(entry -> entry.getKey() + ": " + shortList(entry.getValue()) + ".")
                .toList();
    }

    private static String subject(Keys keys) {
        if (keys.bucket() != null) {
            return "the bucket '" + keys.bucket() + "'";
        }
        return keys.scope().equals("strong")
                ? "strong keys"
                : "buckets with the default properties";
    }

    private static String shortList(List<String> names) {
        return names.size() <= MAX_NAMES
                ? String.join(", ", names)
                : String.join(", ", names.subList(0, MAX_NAMES))
                        + " and "
                        + (names.size() - MAX_NAMES)
                        + " more";
    }
}
