package coterie.simulator.cluster;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.BucketProperties.Conflict;
import coterie.replication.api.Failure;
import coterie.replication.api.Lag;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.simulator.cluster.PlainRequest.Setting;
import coterie.simulator.cluster.PlainWrite.Intent;
import coterie.storage.map.MapView;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * What an application expects. It knows the responses and the operator's actions, but no dots or
 * contexts.
 */
final class PlainOracle {
    enum Check {
        /** A strict read with W + R > N sees the latest write. */
        STRICT_READ,
        /**
         * So does a sloppy read without a fallback, a replaced disk or a missing earlier replica.
         */
        SLOPPY_READ,
        /** A listing or prefix delete that is not partial finds exactly the live keys. */
        LISTING,
        /** While the cluster is safe, the latest state survives the loss of any one node. */
        SAFE,
        /** A request succeeds if enough nodes have been healthy for long enough. */
        AVAILABLE,
        /** After healing, all changes end, the cluster is safe, and any read is current. */
        HEALED
    }

    /** Ends a run at its first violation. */
    static final class Violated extends RuntimeException {
        private static final long serialVersionUID = 1;

        final transient @Nullable Key key;

        Violated(Check check, @Nullable Key key, String problem) {
            super(check + ": " + (key == null ? "" : key + " ") + problem);
            this.key = key;
        }
    }

    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final Map<Key, PlainKey> keys = new TreeMap<>();
    private final Map<Check, Integer> checkCounts = new EnumMap<>(Check.class);

    PlainOracle(PlainTimeline timeline) {
        this.timeline = timeline;
        this.cluster = timeline.cluster;
    }

    List<Key> keys() {
        return List.copyOf(keys.keySet());
    }

    /** Counts only the checks that had to see their key's last write. */
    Map<Check, Integer> checkCounts() {
        return checkCounts;
    }

    List<PlainWrite> writes(Key key) {
        return model(key).writes;
    }

    private PlainKey model(Key key) {
        return keys.computeIfAbsent(key, _ -> new PlainKey());
    }

    private PlainKey model(Key key, PlainRequest request) {
        PlainKey model = model(key);
        request.buckets().forEach(bucket -> model.rules.add(bucket.conflict()));
        return model;
    }

    /** The receipt is null if the outcome is unknown. */
    void recordWrite(
            Intent intent,
            PlainRequest request,
            @Nullable QuorumReceipt receipt,
            boolean isPartial) {
        model(intent.key(), request)
                .add(
                        new PlainWrite(timeline, intent, request, receipt),
                        receipt != null
                                && !isPartial
                                && !request.isSloppyAndOutdated()
                                && !request.hasMissedLowerW(),
                        timeline.wallMillis());
    }

    void checkRead(Key key, PlainRequest request, Siblings found, boolean usedFallback) {
        checkRead(key, request, request.settings(), found, usedFallback);
    }

    void checkReadOfAll(Key key, PlainRequest request, Siblings found) {
        checkRead(
                key,
                request,
                request.settings().stream()
                        .map(setting -> new Setting(setting.n(), setting.n(), setting.w()))
                        .toList(),
                found,
                false);
    }

    private void checkRead(
            Key key,
            PlainRequest request,
            List<Setting> settings,
            Siblings found,
            boolean usedFallback) {
        boolean isSloppy = request.mayBeSloppy();
        boolean isChanging =
                request.buckets().anyMatch(bucket -> bucket.quorumChange().isInProgress());
        Predicate<PlainWrite> maySkip =
                write ->
                        usedFallback
                                || request.isOutdated()
                                || write.hasLostCopy()
                                || (isChanging && write.mayBeOutOfReach(request));
        Predicate<PlainWrite> seen =
                write ->
                        write.isBinding()
                                && !request.hasMissedLowerW()
                                && !(isSloppy && maySkip.test(write))
                                && settings.stream()
                                        .allMatch(read ->
                                                write.settings.stream()
                                                        .allMatch(read::readsOverlap));
        require(
                isSloppy ? Check.SLOPPY_READ : Check.STRICT_READ,
                key,
                seen,
                model(key, request).checkValues(values(found), seen, timeline.wallMillis()));
    }

    void checkHealed(Key key, PlainRequest request, Siblings found) {
        require(
                Check.HEALED,
                key,
                PlainWrite::isBinding,
                model(key, request)
                        .checkValues(values(found), PlainWrite::isBinding, timeline.wallMillis()));
    }

    void checkListed(Key key, PlainRequest request, boolean isListed) {
        PlainKey model = model(key, request);
        Predicate<PlainWrite> seen = write -> !request.isOutdated() && write.isBinding();
        require(
                Check.LISTING,
                key,
                seen,
                isListed
                        ? model.checkPresent(seen)
                        : model.checkAbsent(seen, timeline.wallMillis()));
    }

    /** Checks what a read of the remaining replicas would return after the loss of each one. */
    void checkSafe(long askedAtNanos) {
        Predicate<PlainWrite> isOld =
                write -> write.endNanos < askedAtNanos - Lag.IN_FLIGHT_MILLIS * Scenario.MILLIS;
        Predicate<PlainWrite> seen = isOld.and(PlainWrite::isBinding);
        BucketProperties bucket = timeline.bucket();
        long nowMillis = timeline.wallMillis();
        keys.forEach((key, model) -> {
            model.writes.stream().filter(isOld).forEach(PlainWrite::onSafe);
            if (Setting.of(bucket, cluster.ring()).n() == 1) {
                return;
            }
            model.rules.add(bucket.conflict());
            Map<NodeId, Siblings> copies = new TreeMap<>();
            cluster.primariesInAnyRing(key, largestN(bucket)).stream()
                    .map(cluster::machine)
                    .filter(machine -> !machine.isDeclaredDead())
                    .forEach(machine ->
                            copies.put(machine.id(), machine.durableRecord(key).siblings()));
            Set<Siblings> checked = new HashSet<>();
            for (NodeId lost : copies.keySet()) {
                Siblings rest =
                        copies.keySet().stream()
                                .filter(node -> !node.equals(lost))
                                .map(copies::get)
                                .reduce(Siblings.NONE, Siblings::merge)
                                .visibleAt(
                                        nowMillis, bucket.conflict() == Conflict.LAST_WRITE_WINS);
                if (checked.add(rest)) {
                    require(
                            Check.SAFE,
                            key,
                            seen,
                            model.checkValues(values(rest), seen, nowMillis)
                                    .map(problem -> "without " + lost + " " + problem));
                }
            }
        });
    }

    /** Checks the outcome of a request that needs this many of the key's replicas. */
    void checkAvailable(
            Key key, PlainRequest request, ToIntFunction<Setting> needed, Object outcome) {
        if (cluster.scenario().networkFaults().stragglerRate() > 0
                || !cluster.nodesIncludingRetired().stream()
                        .allMatch(node -> timeline.isCalm(node, request.startNanos()))) {
            return;
        }
        List<NodeId> healthy =
                cluster.servingProcesses().stream()
                        .map(SimulatedProcess::self)
                        .filter(request.verifiedNodes()::contains)
                        .filter(timeline.metadata().membership().states().keySet()::contains)
                        .toList();
        if (healthy.contains(request.node())
                && request.states().stream()
                        .allMatch(state -> hasQuorum(key, request, state, needed, healthy))) {
            checkCounts.merge(Check.AVAILABLE, 1, Integer::sum);
            boolean isNeedlesslyPartial =
                    outcome instanceof WriteOutcome.Written written
                            && written.isPartial()
                            && healthy.containsAll(
                                    request.states().getFirst().membership().states().keySet());
            if (outcome instanceof Failure || isNeedlesslyPartial) {
                throw new Violated(
                        Check.AVAILABLE,
                        key,
                        "has the healthy nodes " + healthy + ", but got " + outcome);
            }
        }
    }

    private boolean hasQuorum(
            Key key,
            PlainRequest request,
            ClusterMetadata state,
            ToIntFunction<Setting> needed,
            List<NodeId> healthy) {
        BucketProperties bucket = state.bucket(PlainDraw.BUCKET);
        boolean isSloppy = request.kind() == null && bucket.kind() == Quorum.Kind.SLOPPY;
        if (!isSloppy
                && !cluster.hasMajorityWithout(
                        cluster.machines().stream()
                                .filter(machine -> !healthy.contains(machine.id()))
                                .toList())) {
            return false;
        }
        boolean hasFallbacks = isSloppy && cluster.scenario().repairConfig().hints().enabled();
        for (Ring ring : PlainTimeline.rings(state)) {
            List<NodeId> candidates =
                    new ArrayList<>(PlainTimeline.primaries(ring, key, bucket.n()));
            if (hasFallbacks) {
                candidates.addAll(fallbacks(ring, key, state));
            }
            boolean mayLackEarlierQuorum =
                    !isSloppy
                            && !bucket.earlierN().isEmpty()
                            && !healthy.containsAll(
                                    PlainTimeline.primaries(ring, key, largestN(bucket)));
            if (mayLackEarlierQuorum
                    || candidates.stream().filter(healthy::contains).count()
                            < needed.applyAsInt(Setting.of(bucket, ring))) {
                return false;
            }
        }
        return true;
    }

    /** A node has one role in a request, so a primary of either ring is no fallback. */
    private static List<NodeId> fallbacks(Ring ring, Key key, ClusterMetadata state) {
        List<NodeId> fallbacks =
                new ArrayList<>(PlainTimeline.primaries(ring, key, ring.nonStandbyCount()));
        for (Ring active : PlainTimeline.rings(state)) {
            fallbacks.removeAll(
                    PlainTimeline.primaries(active, key, state.bucket(PlainDraw.BUCKET).n()));
        }
        return fallbacks;
    }

    private static int largestN(BucketProperties bucket) {
        return bucket.earlierN().values().stream().reduce(bucket.n(), Math::max);
    }

    private void require(
            Check check, Key key, Predicate<PlainWrite> seen, Optional<String> problem) {

        if (problem.isPresent()) {
            throw new Violated(check, key, problem.get());
        }
        if (!writes(key).isEmpty() && seen.test(writes(key).getLast())) {
            checkCounts.merge(check, 1, Integer::sum);
        }
    }

    /** The expiry time of each value, or of each element of a map, by name. */
    static Map<String, Long> values(Siblings siblings) {
        Map<String, Long> values = new TreeMap<>();
        if (siblings.hasMapEntries()) {
            MapView.of(siblings)
                    .sets()
                    .values()
                    .forEach(set -> set.forEach(element -> values.put(element, Value.NEVER)));
        } else {
            for (Sibling sibling : siblings.values()) {
                if (sibling.value() instanceof Content content) {
                    values.put(NamedValues.nameOf(content), content.expiresAtMillis());
                }
            }
        }
        return values;
    }
}
