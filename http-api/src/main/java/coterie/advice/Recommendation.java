package coterie.advice;

import coterie.advice.Advice.Setting;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.quorum.Outage;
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
    private static final String TOO_STALE = "too stale";

    /** The fastest setting that is fresh enough. */
    Setting cheapest() {
        return explain(fastest(setting -> doubtAboutFreshness(setting) == null), recommended());
    }

    /** The fastest setting that is fresh enough, and as tolerant as majorities. */
    Setting recommended() {
        return fastest(setting -> objection(setting) == null);
    }

    List<Setting> explainedSettings() {
        Setting recommended = recommended();
        return settings.stream().map(setting -> explain(setting, recommended)).toList();
    }

    private Setting explain(Setting setting, Setting recommended) {
        String objection = objection(setting);
        return setting.passedOverAs(
                (objection != null || setting.equals(recommended)) ? objection : "no faster");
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
        if (setting.w() < majority()) {
            return "survives fewer lost disks";
        }
        FaultTolerance majorities = FaultTolerance.of(healthy, goal.n(), majority(), majority());
        return FaultTolerance.of(healthy, goal.n(), setting.r(), setting.w())
                                .warning(List.of(majorities))
                        != null
                ? "survives fewer failures"
                : doubtAboutFreshness(setting);
    }

    private int majority() {
        return ReplicaCount.Symbolic.QUORUM.resolve(goal.n());
    }

    /** Real reads decide where they can. With k samples, no rate below 1/k can be predicted. */
    private @Nullable String doubtAboutFreshness(Setting setting) {
        if (setting.overlaps()) {
            return null;
        }
        Staleness.Row measured =
                (bucket != null && bucket.judgesRealReads()) ? setting.measured() : null;
        if (measured != null && isAllowed(measured.atMostPercent())) {
            return null;
        }
        if (measured != null && !isAllowed(PERCENT * measured.stale() / measured.checked())) {
            return TOO_STALE;
        }
        if (!isAllowed(setting.stalePercent())) {
            return measured == null ? TOO_STALE : "too few checked reads";
        }
        return isAllowed(PERCENT / samples) ? null : "too few samples";
    }

    private boolean isAllowed(double stalePercent) {
        return stalePercent + goal.freshPercent() <= PERCENT;
    }

    private BucketProperties properties() {
        return bucket == null ? BucketProperties.DEFAULT : bucket.properties();
    }

    /** Only a strict quorum keeps all reads fresh through failures. */
    Quorum.Kind kind() {
        return goal.freshPercent() == PERCENT ? Quorum.Kind.STRICT : properties().kind();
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
