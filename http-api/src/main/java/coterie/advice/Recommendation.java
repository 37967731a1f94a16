package coterie.advice;

import coterie.advice.Advice.Setting;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.features.outage.Outage;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses among the settings. There always is a choice, because majorities overlap.
 *
 * @param samples the number of sampled writes
 */
record Recommendation(
        Advice.Goal goal,
        int samples,
        Outage healthy,
        Advice.@Nullable Bucket bucket,
        List<Setting> settings) {

    private static final double PERCENT = 100;

    /** The fastest setting that is fresh enough. */
    Setting cheapest() {
        return explain(fastest(setting -> evidence(setting).doubt() == null), recommended());
    }

    /** The fastest setting that is fresh enough, and as tolerant as majorities. */
    Setting recommended() {
        Setting fastest = fastest(setting -> objection(setting) == null);
        return fastest.explained(null, evidence(fastest).source());
    }

    /** The setting that only a doubt about its freshness keeps from being recommended, or null. */
    @Nullable Setting fasterAlternative() {
        Setting fastest = fastest(setting -> intolerance(setting) == null);
        return weightedLatency(fastest) < weightedLatency(recommended()) ? fastest : null;
    }

    List<Setting> explainedSettings() {
        Setting recommended = recommended();
        return settings.stream().map(setting -> explain(setting, recommended)).toList();
    }

    private Setting explain(Setting setting, Setting recommended) {
        String objection = objection(setting);
        boolean isRecommended = setting.r() == recommended.r() && setting.w() == recommended.w();
        return setting.explained(
                (objection != null || isRecommended) ? objection : "no faster",
                evidence(setting).source());
    }

    private Setting fastest(Predicate<Setting> isAcceptable) {
        return settings.stream()
                .filter(isAcceptable)
                .min(
                        Comparator.comparingDouble(this::weightedLatency)
                                .thenComparingInt(setting -> setting.r() + setting.w()))
                .orElseThrow();
    }

    private double weightedLatency(Setting setting) {
        return goal.readsPercent() * setting.readP99Millis()
                + (PERCENT - goal.readsPercent()) * setting.writeP99Millis();
    }

    private @Nullable String objection(Setting setting) {
        String intolerance = intolerance(setting);
        return intolerance == null ? evidence(setting).doubt() : intolerance;
    }

    private @Nullable String intolerance(Setting setting) {
        if (setting.w() < majority()) {
            return "survives fewer lost disks";
        }
        FaultTolerance majorities = FaultTolerance.of(healthy, goal.n(), majority(), majority());
        return FaultTolerance.of(healthy, goal.n(), setting.r(), setting.w())
                                .warning(List.of(majorities))
                        != null
                ? "survives fewer failures"
                : null;
    }

    private int majority() {
        return ReplicaCount.Symbolic.QUORUM.resolve(goal.n());
    }

    /** Real reads decide where they can. With k samples, no rate below 1/k can be predicted. */
    Evidence evidence(Setting setting) {
        if (setting.overlaps()) {
            return Evidence.OVERLAP;
        }
        Staleness.Row measured = measured(setting);
        if (measured != null && provesFresh(measured)) {
            return Evidence.MEASURED_FRESH;
        }
        if (measured != null && isTooStale(measured)) {
            return Evidence.MEASURED_STALE;
        }
        // The prediction assumes responsive primaries and the bucket's W, which these put in doubt.
        if (measured != null && measured.unknown() > 0) {
            return Evidence.UNKNOWN_CHECKS;
        }
        if (!isAllowed(setting.stalePercent())) {
            return measured == null ? Evidence.PREDICTED_STALE : Evidence.FEW_CHECKS;
        }
        return isAllowed(PERCENT / samples) ? Evidence.PREDICTED_FRESH : Evidence.FEW_SAMPLES;
    }

    /**
     * The checked reads with this setting, or null if there are none or the goal is not about them.
     */
    Staleness.@Nullable Row measured(Setting setting) {
        return (bucket != null && bucket.judgesRealReads()) ? setting.measured() : null;
    }

    boolean provesFresh(Staleness.Row measured) {
        return isAllowed(measured.atMostPercent());
    }

    private boolean isTooStale(Staleness.Row measured) {
        return !isAllowed(measured.stalePercent());
    }

    private boolean isAllowed(double stalePercent) {
        return stalePercent + goal.freshPercent() <= PERCENT;
    }

    BucketProperties properties() {
        return bucket == null ? BucketProperties.DEFAULT : bucket.properties();
    }

    /**
     * Only a strict bucket keeps all reads fresh through failures. It is also the remedy if reads
     * were too stale although R + W > N.
     */
    Quorum.Kind kind() {
        Staleness.Row measured = measured(recommended());
        return (needsEveryRead() || (measured != null && isTooStale(measured)))
                ? Quorum.Kind.STRICT
                : properties().kind();
    }

    boolean needsEveryRead() {
        return goal.freshPercent() == PERCENT;
    }

    String command() {
        Setting setting = recommended();
        int currentN = Math.min(properties().n(), healthy.ring().nonStandbyCount());
        String options =
                "%s--r %s --w %s --quorum %s"
                        .formatted(
                                goal.n() == currentN ? "" : "--n " + goal.n() + " ",
                                count(setting.r()),
                                count(setting.w()),
                                AvailabilityForecast.label(kind()));
        String name = bucket == null ? "BUCKET" : bucket.name();
        return "coterie bucket "
                + (name.startsWith("-") ? options + " -- " + name : name + " " + options);
    }

    /** A majority is named, so that it remains one when n changes. */
    private String count(int replicas) {
        return replicas == majority() ? "quorum" : String.valueOf(replicas);
    }
}
