package coterie.simulator.cluster;

import coterie.cluster.api.Failure;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.Lag;
import coterie.cluster.status.Losses;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.simulator.check.NamedValues;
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
import java.util.Objects;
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
        /**
         * With a strict or local quorum and W + R > N, a request fails instead of being partial.
         */
        NEVER_PARTIAL,

        /** While the cluster is safe, the latest state survives the loss of any one node. */
        SAFE,
        /** A request succeeds if enough nodes have been healthy for long enough. */
        AVAILABLE,
        /** After healing, all changes end, the cluster is safe, and any read is current. */
        HEALED,
        /** A key whose last copy was destroyed is reported, and does not read as absent. */
        NO_SILENT_LOSS,
        /** No report or response claims the loss of what an undamaged replica has. */
        NO_FALSE_LOSS,

        /** No read returns two attempts of one write. */
        ONE_ATTEMPT,

        /**
         * A replaced directory gets no lease and stops serving, and its successor stays a member.
         */
        REPLACED;

        /** Whether only the seeds with a certain fault reach it. */
        boolean isRare() {
            return this == NO_SILENT_LOSS
                    || this == NO_FALSE_LOSS
                    || this == REPLACED
                    || this == NEVER_PARTIAL
                    || this == ONE_ATTEMPT;
        }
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

    final PlainLosses losses;

    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final Map<Key, PlainKey> keys = new TreeMap<>();
    private final Map<Check, Integer> checkCounts = new EnumMap<>(Check.class);
    private @Nullable Key lastWrittenKey;

    PlainOracle(PlainTimeline timeline) {
        this.timeline = timeline;
        this.cluster = timeline.cluster;
        this.losses = new PlainLosses(timeline);
    }

    List<Key> keys() {
        return List.copyOf(keys.keySet());
    }

    Key lastWrittenKey() {
        return Objects.requireNonNull(lastWrittenKey);
    }

    /** Counts only the checks that had to see their key's last write. */
    Map<Check, Integer> checkCounts() {
        return checkCounts;
    }

    void countResend() {
        checkCounts.merge(Check.ONE_ATTEMPT, 1, Integer::sum);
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
        lastWrittenKey = intent.key();
        switch (intent.kind()) {
            case PUT, OVERWRITE, DELETE -> losses.onReplaced(intent.key());
            case ADD, REMOVE -> {
                // A new replica can begin the map while the only ones that know of its loss are
                // down.
                if (isPartial
                        && !losses.areDamagedReplicasBack(intent.key(), request.startNanos())) {
                    losses.excuseIf(
                            losses.mustBeReported(intent.key()), Excuse.NEW_MAP, intent.key());
                    losses.onReplaced(intent.key());
                }
            }
            case TOUCH -> {}
        }
        model(intent.key(), request)
                .add(
                        new PlainWrite(timeline, losses, intent, request, receipt),
                        receipt != null
                                && !isPartial
                                && !request.isSloppyAndOutdated()
                                && !request.hasMissedLowerW(),
                        timeline.wallMillis());
    }

    /** For a request that names no lower N, R or W than the bucket's. */
    void checkComplete(@Nullable Key key, PlainRequest request, boolean isPartial) {
        if (request.promisesOverlap() && PlainDraw.ownN(request.bucketName()) == null) {
            if (isPartial) {
                throw new Violated(
                        Check.NEVER_PARTIAL, key, "is partial with " + request.settings());
            }
            checkCounts.merge(Check.NEVER_PARTIAL, 1, Integer::sum);
        }
    }

    void checkRead(Key key, PlainRequest request, ReadOutcome.Read read) {
        checkComplete(key, request, read.isPartial());
        checkRead(
                key,
                request,
                request.settings(),
                read.siblings(),
                !read.receipt().replicas().stream().allMatch(Target::isPrimary),
                read.isPartial());
    }

    /** For a page that is not partial. */
    void checkRangeRead(Key key, PlainRequest request, Siblings found) {
        checkRead(key, request, request.settings(), found, false, false);
    }

    void checkReadOfAll(Key key, PlainRequest request, Siblings found) {
        checkRead(
                key,
                request,
                request.settings().stream()
                        .map(setting -> new Setting(setting.n(), setting.n(), setting.w()))
                        .toList(),
                found,
                false,
                false);
    }

    private void checkRead(
            Key key,
            PlainRequest request,
            List<Setting> settings,
            Siblings found,
            boolean usedFallback,
            boolean isPartial) {
        checkOneAttempt(key, found);
        boolean isSloppy = request.mayBeSloppy();
        boolean isChanging =
                request.buckets().anyMatch(bucket -> bucket.quorumChange().isInProgress());
        // To the read, a delayed message looks like a replica that is out of reach.
        boolean mayHaveGivenUp =
                isPartial && cluster.scenario().networkFaults().stragglerRate() > 0;
        Predicate<PlainWrite> maySkip =
                write ->
                        usedFallback
                                || request.isOutdated()
                                || write.hasLostCopy()
                                || (isChanging
                                        && (mayHaveGivenUp || write.mayBeOutOfReach(request)));
        Predicate<PlainWrite> overlaps =
                write ->
                        !request.hasMissedLowerW()
                                && settings.stream()
                                        .allMatch(read ->
                                                write.settings.stream()
                                                        .allMatch(read::readsOverlap));
        // A sloppy read need not wait for a damaged replica.
        if (found.isAbsent()
                && (!isSloppy
                        || (!usedFallback
                                && !request.isOutdated()
                                && losses.areDamagedReplicasBack(key, request.startNanos())))) {
            checkNotDestroyed(key, overlaps);
        }
        Predicate<PlainWrite> seen =
                write ->
                        write.isBinding()
                                && overlaps.test(write)
                                && !(isSloppy && maySkip.test(write));
        require(
                isSloppy ? Check.SLOPPY_READ : Check.STRICT_READ,
                key,
                seen,
                model(key, request).checkValues(values(found), seen, timeline.wallMillis()));
    }

    /** Every write has a value of its own. */
    private static void checkOneAttempt(Key key, Siblings found) {
        if (found.values().stream().filter(sibling -> !sibling.isTombstone()).count()
                > values(found).size()) {
            throw new Violated(Check.ONE_ATTEMPT, key, "has a value twice: " + found);
        }
    }

    void checkHealed(Key key, PlainRequest request, Siblings found) {
        checkOneAttempt(key, found);
        require(
                Check.HEALED,
                key,
                PlainWrite::isBinding,
                model(key, request)
                        .checkValues(values(found), PlainWrite::isBinding, timeline.wallMillis()));
    }

    void checkListed(Key key, PlainRequest request, boolean isListed) {
        PlainKey model = model(key, request);
        if (!isListed) {
            checkNotDestroyed(key, _ -> !request.isOutdated());
        } else if (mayBeLost(key)) {
            return; // a lost record is listed, even if it was a tombstone
        }
        Predicate<PlainWrite> seen = write -> !request.isOutdated() && write.isBinding();
        require(
                Check.LISTING,
                key,
                seen,
                isListed
                        ? model.checkPresent(seen)
                        : model.checkAbsent(seen, timeline.wallMillis()));
    }

    void checkSkippedByDelete(Key key, PlainRequest request) {
        checkListed(key, request, false);
        Predicate<PlainWrite> seen = write -> !request.isOutdated() && write.mustBeFoundBy(request);
        model(key)
                .checkAbsent(seen, timeline.wallMillis())
                .ifPresent(problem -> {
                    throw new Violated(Check.LISTING, key, problem);
                });
    }

    private void checkNotDestroyed(Key key, Predicate<PlainWrite> overlaps) {
        if (losses.mustBeReported(key)
                && !losses.excuseIf(mayHaveDelayedDelete(key), Excuse.DELAYED_MESSAGE, key)) {
            Predicate<PlainWrite> seen = overlaps.and(PlainWrite::isBindingUnlessDestroyed);
            require(
                    Check.NO_SILENT_LOSS,
                    key,
                    seen,
                    model(key).checkAbsent(seen, timeline.wallMillis()));
        }
    }

    /** A delayed message is a surviving older copy. If it is a delete, the key is absent again. */
    private boolean mayHaveDelayedDelete(Key key) {
        return losses.hasReceivedTombstoneSinceLastHit(key)
                && writes(key).stream()
                        .anyMatch(write ->
                                write.is(PlainWrite.Kind.DELETE)
                                        && losses.wasHitDuringDelivery(key, write));
    }

    private boolean mustExist(Key key, Predicate<PlainWrite> seen) {
        return model(key).checkAbsent(seen, timeline.wallMillis()).isPresent();
    }

    boolean awaitsReport(Key key) {
        return losses.mustBeReported(key)
                && !losses.isReported(key)
                && mustExist(key, PlainWrite::isBindingUnlessDestroyed);
    }

    /**
     * A destroyed key needs no report if a message in flight has restored it. While a member that
     * may have a copy is down, it is enough that its reads fail, which they may do before any
     * reply.
     */
    void checkRestored(Key key, Object outcome) {
        if (outcome instanceof Failure.QuorumNotMet failure
                && (failure.mayHaveLostData()
                        || failure.replicas().stream()
                                .anyMatch(report -> report.state() == Failure.ReplicaState.PENDING))
                && timeline.metadata().membership().states().keySet().stream()
                        .anyMatch(member -> cluster.machine(member).process() == null)) {
            return;
        }
        Siblings found = outcome instanceof ReadOutcome.Read read ? read.siblings() : Siblings.NONE;
        // A delayed message is a surviving copy, and like a stale replica it may lack later writes.
        boolean mayBeOlderCopy =
                found.isAbsent()
                        ? mayHaveDelayedDelete(key)
                        : writes(key).stream()
                                .anyMatch(write -> losses.wasHitDuringDelivery(key, write));
        Predicate<PlainWrite> seen =
                losses.excuseIf(mayBeOlderCopy, Excuse.DELAYED_MESSAGE, key)
                        ? PlainWrite::isBinding
                        : PlainWrite::isBindingUnlessDestroyed;
        require(
                Check.NO_SILENT_LOSS,
                key,
                seen,
                model(key)
                        .checkValues(values(found), seen, timeline.wallMillis())
                        .map(problem -> "is not reported, but " + problem));
    }

    /** Whether a copy was damaged, and no value from before is known to have survived. */
    private boolean mayBeLost(Key key) {
        return losses.firstHitNanos(key).stream()
                .anyMatch(nanos ->
                        !mustExist(key, write -> write.endNanos < nanos && write.isBinding()));
    }

    /** Checks a response that depends on these keys, and on unknown keys of these partitions. */
    void checkClaimedLoss(
            PlainRequest request, Object outcome, List<Key> known, List<PartitionId> partitions) {
        if (outcome instanceof Failure.QuorumNotMet failure && failure.hasLostData()) {
            if (known.stream().anyMatch(losses::mustBeReported)) {
                checkCounts.merge(Check.NO_SILENT_LOSS, 1, Integer::sum);
            }
            requireTrueLoss(
                    known.stream().anyMatch(this::mayBeLost)
                            || partitions.stream()
                                    .anyMatch(partition ->
                                            losses.mayBeLost(request.bucketName(), partition)),
                    known.size() == 1 ? known.getFirst() : null,
                    "%s in %s got %s".formatted(request.bucketName(), partitions, outcome));
        }
    }

    void checkReportedLosses() {
        Losses reported = losses.reported();
        for (Key key : keys.keySet()) {
            if (reported.keyCount() > 0 && reported.keys().contains(key.toString())) {
                requireTrueLoss(mayBeLost(key), key, "is reported as lost");
            }
        }
        for (SimulatedProcess process : cluster.servingProcesses()) {
            for (int number : process.node().repair().scrubStatus().lost().partitions()) {
                PartitionId partition = PartitionId.of(number);
                requireTrueLoss(
                        losses.mayBeLost(partition)
                                || losses.mayHaveMissedAcceptance(process.self(), partition),
                        null,
                        "%s reports partition %s on %s as lost"
                                .formatted(
                                        process.self(),
                                        partition,
                                        cluster.ring().replicas(partition).nodes()));
            }
        }
    }

    /** The other checks find what an old directory has spread. */
    void checkDirectories() {
        for (NodeId member : timeline.metadata().membership().states().keySet()) {
            Machine successor = cluster.machine(member);
            if (successor.predecessor() == null
                    || successor.isDeclaredDead()
                    || successor.restoredAtNanos() >= 0) {
                continue;
            }
            if (successor.isRetired()) {
                throw new Violated(
                        Check.REPLACED, null, "the new directory of " + member + " has exited");
            }
            SimulatedProcess old = successor.predecessor().process();
            if (old != null
                    && old.isServing()
                    && (old.node().hasLease(old.clockNanos()) || isSurelyRejected(old))) {
                throw new Violated(
                        Check.REPLACED,
                        null,
                        "the old directory of "
                                + member
                                + " serves despite "
                                + timeline.metadata().directories().byMember().get(member));
            }
            if (successor.predecessor().isRetired()) {
                checkCounts.merge(Check.REPLACED, 1, Integer::sum);
            }
        }
    }

    private boolean isSurelyRejected(SimulatedProcess old) {
        return timeline.isCalm(old.self(), timeline.now())
                && cluster.servingProcesses().stream()
                        .anyMatch(peer ->
                                old.acceptsPeer(peer.self())
                                        && peer.knowsAsReplaced(old)
                                        && timeline.isCalm(peer.self(), timeline.now()));
    }

    private void requireTrueLoss(boolean mayBeTrue, @Nullable Key key, String claim) {
        if (!mayBeTrue) {
            throw new Violated(Check.NO_FALSE_LOSS, key, claim);
        }
        checkCounts.merge(Check.NO_FALSE_LOSS, 1, Integer::sum);
    }

    /** Checks what a read of the remaining replicas would return after the loss of each one. */
    void checkSafe(long askedAtNanos) {
        Predicate<PlainWrite> isOld =
                write -> write.endNanos < askedAtNanos - Lag.IN_FLIGHT_MILLIS * Scenario.MILLIS;
        Predicate<PlainWrite> seen = isOld.and(PlainWrite::isBinding);
        losses.onSafe(askedAtNanos);
        long nowMillis = timeline.wallMillis();
        keys.forEach((key, model) -> {
            if (losses.excuseIf(losses.hasLatentDamage(key), Excuse.LATENT_DAMAGE, key)) {
                return;
            }
            BucketProperties bucket = timeline.bucketOf(key);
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
            Key key,
            PlainRequest request,
            boolean isWrite,
            ToIntFunction<Setting> needed,
            Object outcome) {
        if (cluster.scenario().networkFaults().stragglerRate() > 0
                || !cluster.nodesIncludingRetired().stream()
                        .allMatch(node -> timeline.isCalm(node, request.startNanos()))) {
            return;
        }
        if (mayBeLost(key) || losses.mayBeLost(key.bucket(), losses.partitionOf(key))) {
            return;
        }
        List<NodeId> healthy =
                cluster.servingProcesses().stream()
                        .map(SimulatedProcess::self)
                        .filter(request.verifiedNodes()::contains)
                        .filter(node -> !losses.isHitSince(node, key, 0))
                        .filter(timeline.metadata().membership().states().keySet()::contains)
                        .toList();
        if (healthy.contains(request.node())
                && request.states().stream()
                        .allMatch(state ->
                                hasQuorum(key, request, isWrite, state, needed, healthy))) {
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
            boolean isWrite,
            ClusterMetadata state,
            ToIntFunction<Setting> needed,
            List<NodeId> healthy) {
        BucketProperties bucket = PlainDraw.inEffect(state, key.bucket());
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
            // Without a primary, the receiving node coordinates, and has to keep a hint.
            boolean hasCoordinator =
                    candidates.stream().anyMatch(healthy::contains)
                            || PlainTimeline.rings(state).stream()
                                    .allMatch(active ->
                                            active.member(request.node())
                                                    .filter(Member::canOwnPartitions)
                                                    .isPresent());
            if (hasFallbacks && (hasCoordinator || !isWrite)) {
                candidates.addAll(fallbacks(ring, key, state));
            }
            // After w was raised, a read must also find the writes of the earlier w.
            boolean mayLackEarlierQuorum =
                    !isSloppy
                            && bucket.quorumChange().isInProgress()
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
                    PlainTimeline.primaries(
                            active, key, PlainDraw.inEffect(state, key.bucket()).n()));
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
