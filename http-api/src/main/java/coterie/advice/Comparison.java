package coterie.advice;

import coterie.advice.Advice.Setting;
import coterie.cluster.bucket.Quorum;
import coterie.features.outage.SurvivedFailures;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The current setting beside the recommended one, as the text that both the console and {@code
 * advise} show. The component names are JSON fields.
 *
 * @param reasons sentences that say what has decided the recommendation
 * @param applied whether the named bucket already has the recommended setting
 */
public record Comparison(List<Row> rows, List<String> reasons, boolean applied) {

    /** One property of both settings. */
    public record Row(String label, String now, String recommended) {}

    static Comparison of(Recommendation choice, int currentN, Setting current) {
        Column now = new Column(choice, currentN, current, choice.properties().kind());
        Column next = new Column(choice, choice.goal().n(), choice.recommended(), choice.kind());
        return new Comparison(
                Stream.of(
                                new Aspect("Setting", Column::name),
                                new Aspect("Read p99", Column::readLatency),
                                new Aspect("Write p99", Column::writeLatency),
                                new Aspect("Stale reads", Column::staleReads),
                                new Aspect("Reads survive", Column::readsSurvive),
                                new Aspect("Writes survive", Column::writesSurvive),
                                new Aspect("Data survives", Column::dataSurvives))
                        .map(aspect ->
                                new Row(
                                        aspect.label,
                                        aspect.text.apply(now),
                                        aspect.text.apply(next)))
                        .toList(),
                reasons(choice, next),
                choice.bucket() != null && now.name().equals(next.name()));
    }

    private static List<String> reasons(Recommendation choice, Column recommended) {
        List<String> reasons = new ArrayList<>(List.of("Decided by " + recommended.basis() + "."));
        if (recommended.kind != choice.properties().kind()) {
            reasons.add(
                    choice.needsEveryRead()
                            ? "Only a strict bucket keeps every read fresh during failures."
                            : "The bucket must be strict, because too many of its checked reads were stale.");
        }
        Setting faster = choice.fasterAlternative();
        if (faster != null) {
            Column column = new Column(choice, recommended.n, faster, choice.properties().kind());
            reasons.add(
                    "R=%s W=%s is faster, but %s."
                            .formatted(faster.r(), faster.w(), column.doubt()));
        }
        if (choice.bucket() == null) {
            reasons.add(
                    "No bucket is named, so the comparison is with the default setting, and uses no measured reads.");
        }
        return reasons;
    }

    private record Aspect(String label, Function<Column, String> text) {}

    private record Column(Recommendation choice, int n, Setting setting, Quorum.Kind kind) {

        String name() {
            return "N=%s R=%s W=%s, %s"
                    .formatted(n, setting.r(), setting.w(), AvailabilityForecast.label(kind));
        }

        String readLatency() {
            return estimate(setting.readP99Millis()) + " ms";
        }

        String writeLatency() {
            return estimate(setting.writeP99Millis()) + " ms";
        }

        String readsSurvive() {
            return count(survived().reads(), "failed node");
        }

        String writesSurvive() {
            return count(survived().writes(), "failed node");
        }

        String dataSurvives() {
            return count(setting.w() - 1L, "lost disk");
        }

        private SurvivedFailures survived() {
            return SurvivedFailures.of(choice.healthy(), n, setting.r(), setting.w(), kind);
        }

        /**
         * The figure by which the setting was judged, unless checked reads put the rule in doubt.
         */
        String staleReads() {
            // The checked reads say nothing about a bucket with another kind of quorum.
            Staleness.Row measured =
                    kind == choice.properties().kind() ? choice.measured(setting) : null;
            if (setting.overlaps()) {
                return (measured != null && addsToRule(measured))
                        ? bound(measured)
                        : "none" + condition();
            }
            return (measured == null || choice.evidence(setting) == Evidence.PREDICTED_FRESH)
                    ? predicted()
                    : bound(measured);
        }

        /** A bound that is high only because few reads were checked says less than the rule. */
        private boolean addsToRule(Staleness.Row measured) {
            return measured.stale() + measured.unknown() > 0
                    || (kind == Quorum.Kind.SLOPPY && choice.provesFresh(measured));
        }

        /** When R + W > N rules out stale reads. */
        private String condition() {
            boolean isRegional =
                    kind.usesLocalList() && choice.healthy().ring().hasSeveralRegions();
            return (isRegional ? " within a region" : "")
                    + (kind == Quorum.Kind.SLOPPY ? " while all primaries respond" : "");
        }

        /** With k samples, a rate below 1/k cannot be ruled out. */
        private String predicted() {
            double resolution = 100.0 / choice.samples();
            return "%s%s%% (predicted, %s ms after a write)"
                    .formatted(
                            setting.stalePercent() < resolution ? "below " : "",
                            estimate(Math.max(resolution, setting.stalePercent())),
                            choice.goal().afterMillis());
        }

        /** Why the recommended setting is fresh enough. */
        String basis() {
            if (setting.overlaps()) {
                return "the rule R + W > N: in a %s bucket, a read sees every acknowledged write%s"
                                .formatted(AvailabilityForecast.label(kind), condition())
                        + ", if both use the bucket's settings";
            }
            return choice.evidence(setting) == Evidence.MEASURED_FRESH
                    ? "measured reads: with R=%s, their upper bound meets the target"
                            .formatted(setting.r())
                    : "the prediction, from %s of all buckets"
                            .formatted(count(choice.samples(), "sampled write"));
        }

        /** Why a setting that was passed over is not known to be fresh enough. */
        String doubt() {
            String reason =
                    switch (choice.evidence(setting)) {
                        case MEASURED_STALE -> "too many of its checked reads were stale";
                        case PREDICTED_STALE -> "too many of its reads would be stale";
                        case UNKNOWN_CHECKS ->
                                "some of its checks could not rule out a missed write";
                        case FEW_CHECKS -> "too few of its reads were checked";
                        case FEW_SAMPLES -> "too few writes were sampled";
                        case OVERLAP, MEASURED_FRESH, PREDICTED_FRESH ->
                                throw new IllegalStateException(name() + " is fresh enough");
                    };
            return reason + ": " + staleReads();
        }
    }

    private static String bound(Staleness.Row measured) {
        return "at most %s%% (%s%s)"
                .formatted(
                        estimate(measured.atMostPercent()),
                        count(measured.checked(), "checked read"),
                        measured.unknown() == 0
                                ? ""
                                : String.format(Locale.ROOT, ", %,d unknown", measured.unknown()));
    }

    private static String count(long number, String noun) {
        return number == 0
                ? "no " + noun
                : String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }

    /** Rounds up to the two digits that a few hundred samples can support. */
    private static String estimate(double number) {
        return BigDecimal.valueOf(number)
                .round(new MathContext(2, RoundingMode.UP))
                .stripTrailingZeros()
                .toPlainString();
    }
}
