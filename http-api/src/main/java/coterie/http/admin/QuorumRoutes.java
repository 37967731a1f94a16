package coterie.http.admin;

import coterie.advice.Advice;
import coterie.advice.AvailabilityForecast;
import coterie.advice.FaultTolerance;
import coterie.advice.Staleness;
import coterie.advice.WriteSample;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.status.Health;
import coterie.cluster.status.ReadCheckReport;
import coterie.console.MemberReports.MemberResponse;
import coterie.console.SafetyReport;
import coterie.features.outage.Outage;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles the endpoints that help to choose quorums: staleness, availability and advice. */
public record QuorumRoutes(ClusterView cluster, ClusterChanges changes, ReportRoutes reports) {

    public void staleness(HttpExchange exchange) {
        Predicate<String> mayRead = readableBuckets(exchange);
        reports.gatherAndRespond(
                exchange, LocalReports.READ_CHECKS, responses -> staleness(responses, mayRead));
    }

    private Staleness staleness(
            SortedMap<NodeId, MemberResponse<ReadCheckReport>> responses,
            Predicate<String> mayRead) {
        Map<String, @Nullable ReadCheckReport> byMember = new TreeMap<>();
        responses.forEach((member, response) -> byMember.put(member.value(), response.report()));
        return Staleness.of(cluster.metadata(), byMember, mayRead);
    }

    private static Predicate<String> readableBuckets(HttpExchange exchange) {
        Credential caller = exchange.telemetry().caller();
        return bucket -> caller.allows(Grant.Role.READ, bucket);
    }

    public void availability(HttpExchange exchange, RequestTarget target) {
        QueryParameters parameters =
                target.parseAllowedParameters(Set.of("without", "zone", "region"));
        Outage healthy = healthyCluster();
        List<Member> members = members(healthy.metadata());
        SortedSet<NodeId> without = new TreeSet<>();
        for (String name : parameters.values().keySet()) {
            String value = parameters.text(name, "");
            switch (name) {
                case "zone" -> without.addAll(select(members, name, value, Member::zone));
                case "region" -> without.addAll(select(members, name, value, Member::region));
                default -> {
                    for (String id : value.split(",", -1)) {
                        without.addAll(
                                select(
                                        members,
                                        "member",
                                        id.strip(),
                                        member -> member.id().value()));
                    }
                }
            }
        }
        List<NodeId> down =
                members.stream()
                        .map(Member::id)
                        .filter(id ->
                                !cluster.isReachable(id) || cluster.healthOf(id).isDiskUnusable())
                        .toList();
        Predicate<String> mayRead = readableBuckets(exchange);
        if (without.isEmpty()) {
            // The verdict names refilling members, so plain status need not ask them twice.
            Set<NodeId> full =
                    members.stream()
                            .map(Member::id)
                            .filter(id -> cluster.healthOf(id) == Health.DISK_FULL)
                            .collect(Collectors.toSet());
            Outage now = healthy.with(new Outage.Limits(full, Map.of(), Set.of()));
            reports.respondFromWorker(
                    exchange, () -> AvailabilityForecast.of(now, down, without, mayRead));
            return;
        }
        reports.gatherAndRespond(
                exchange,
                SafetyReport.TOPIC,
                responses -> {
                    SortedSet<NodeId> unusable = new TreeSet<>(down);
                    responses.forEach((member, response) -> {
                        SafetyReport report = response.report();
                        if (report == null || !report.ready()) {
                            unusable.add(member);
                        }
                    });
                    return AvailabilityForecast.of(
                            healthy.with(limits(responses)), unusable, without, mayRead);
                });
    }

    private static Outage.Limits limits(Map<NodeId, MemberResponse<SafetyReport>> responses) {
        Set<NodeId> full = new TreeSet<>();
        Map<NodeId, Set<PartitionId>> refilling = new TreeMap<>();
        Set<NodeId> fetchingStrongKeys = new TreeSet<>();
        responses.forEach((member, response) -> {
            SafetyReport report = response.report();
            if (report == null) {
                return;
            }
            if (report.full()) {
                full.add(member);
            }
            if (report.strong().learningPartitions() > 0) {
                fetchingStrongKeys.add(member);
            }
            refilling.put(
                    member,
                    report.unverified().getOrDefault(member.value(), Set.of()).stream()
                            .map(PartitionId::of)
                            .collect(Collectors.toSet()));
        });
        return new Outage.Limits(full, refilling, fetchingStrongKeys);
    }

    private Outage healthyCluster() {
        return new Outage(
                cluster.metadata(), changes.metadataLog().voters(), cluster.areHintsEnabled());
    }

    private static List<Member> members(ClusterMetadata metadata) {
        return metadata.membership().states().keySet().stream()
                .map(metadata.membership()::member)
                .filter(Objects::nonNull)
                .toList();
    }

    private static List<NodeId> select(
            List<Member> members, String noun, String name, Function<Member, String> nameOf) {
        List<NodeId> selected =
                members.stream()
                        .filter(member -> nameOf.apply(member).equals(name))
                        .map(Member::id)
                        .toList();
        if (selected.isEmpty()) {
            throw RequestRejectedException.badRequest(
                    "there is no %s '%s'; the cluster has %s"
                            .formatted(
                                    noun,
                                    name,
                                    members.stream().map(nameOf).distinct().sorted().toList()));
        }
        return selected;
    }

    public void advice(HttpExchange exchange, RequestTarget target) {
        Predicate<String> mayRead = readableBuckets(exchange);
        AdviceQuery query = AdviceQuery.parse(target, cluster, mayRead);
        String bucket = query.bucket();
        if (bucket == null) {
            advise(exchange, query, mayRead, () -> null);
            return;
        }
        reports.reports()
                .gather(
                        LocalReports.READ_CHECKS,
                        checks ->
                                advise(
                                        exchange,
                                        query,
                                        bucket::equals,
                                        () ->
                                                new Advice.Bucket(
                                                        bucket,
                                                        cluster.metadata().bucket(bucket),
                                                        staleness(checks.get(), bucket::equals),
                                                        !query.namesDelay())));
    }

    private void advise(
            HttpExchange exchange,
            AdviceQuery query,
            Predicate<String> isCompared,
            Supplier<Advice.@Nullable Bucket> bucket) {
        reports.gatherAndRespond(
                exchange,
                LocalReports.SAMPLES,
                responses -> {
                    Outage healthy = healthyCluster();
                    List<WriteSample> samples =
                            responses.values().stream()
                                    .map(MemberResponse::report)
                                    .filter(Objects::nonNull)
                                    .flatMap(Arrays::stream)
                                    .toList();
                    return Advice.of(
                            query.goal(),
                            samples,
                            healthy,
                            settingsInUse(healthy, isCompared),
                            bucket.get());
                });
    }

    /** The default setting first, then those of the buckets. */
    private static List<FaultTolerance> settingsInUse(
            Outage healthy, Predicate<String> isCompared) {
        Stream<BucketProperties> configured =
                healthy.metadata().buckets().entrySet().stream()
                        .filter(bucket -> isCompared.test(bucket.getKey()))
                        .map(Map.Entry::getValue);
        return Stream.concat(Stream.of(healthy.metadata().defaults()), configured)
                .map(bucket -> FaultTolerance.of(healthy, bucket))
                .distinct()
                .toList();
    }
}
