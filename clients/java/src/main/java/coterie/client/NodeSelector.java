package coterie.client;

import coterie.client.Routing.OtherRegions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node for each attempt. Requests start the probes, so an idle client sends nothing,
 * and needs no timer. Thread-safe.
 */
final class NodeSelector {

    /** Without probes, a node that did not respond is skipped for this long. */
    private static final Duration SKIP_DURATION = Duration.ofSeconds(5);

    /** For a discovered member that has failed, or that no request has used lately. */
    private static final Duration MEMBER_PROBE_INTERVAL = Duration.ofSeconds(5);

    /**
     * A region is unknown if a proxy responds to the probes, or a discovered address is
     * unreachable. Either is usually permanent.
     */
    private static final Duration REGION_PROBE_INTERVAL = Duration.ofMinutes(1);

    /** The targets for which every member is as good as a given URL, unlike {@code /metrics}. */
    private static final Pattern FOR_ANY_MEMBER =
            Pattern.compile(
                    "/v1/((kv|strong|siblings|kv-json|strong-json|buckets|changes|locks|transactions)/"
                            + "|(batch|snapshot|cluster|cluster/ring)($|\\?))");

    // Each penalty outweighs all smaller ones.
    private static final long BUSY = 1;
    private static final long NO_SHORTCUT = 1L << 1;
    private static final long SUSPECT = 1L << 2;
    private static final long SICK = 1L << 3;
    private static final long PER_ATTEMPT = 1L << 4;
    private static final long REMOTE = 1L << 41;
    private static final long NOT_READY = 1L << 42;
    private static final long DOWN = 1L << 43;

    private final List<Endpoint> seeds;
    private final Transport transport;
    private final Routing routing;
    private final AtomicInteger turns = new AtomicInteger();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** The first node that was used, whose region is the default. */
    private final AtomicReference<@Nullable Endpoint> firstUsed = new AtomicReference<>();

    private volatile List<Endpoint> nodes;
    private volatile List<List<Endpoint>> replicasByPartition = List.of();

    NodeSelector(List<String> urls, Transport transport, Routing routing) {
        this.seeds = urls.stream().map(url -> new Endpoint(url, transport, null)).toList();
        this.nodes = seeds;
        this.transport = transport;
        this.routing = routing;
    }

    Routing routing() {
        return routing;
    }

    List<String> givenUrls() {
        return seeds.stream().map(seed -> seed.url).toList();
    }

    /** The scheme for members' addresses, with its separator. */
    String scheme() {
        return seeds.stream().anyMatch(seed -> seed.url.startsWith("https:"))
                ? "https://"
                : "http://";
    }

    /** Probes and hedging are of no use without a choice of nodes. */
    boolean usesProbes() {
        return !routing.isPlain() && (nodes.size() > 1 || routing.region() != null);
    }

    /**
     * The nodes whose region a probe must reveal before they get a request. Call this before {@link
     * #choose}, because a probe that ends in between may show that the chosen node is remote.
     */
    List<Endpoint> unidentified() {
        List<Endpoint> unidentified = new ArrayList<>();
        for (Endpoint seed : seeds) {
            if (!seed.isIdentified() && usesRegions()) {
                unidentified.add(seed);
            }
        }
        return unidentified;
    }

    /** Whether a request may have to choose among the given URLs by their regions. */
    private boolean usesRegions() {
        return !routing.isPlain()
                && (seeds.size() > 1 || routing.region() != null)
                && routing.otherRegions() != OtherRegions.ALWAYS;
    }

    /** No request waits for the region of a single URL, but the discovery of members needs it. */
    CompletableFuture<Void> findRegion() {
        Endpoint only = seeds.get(0);
        if (usesRegions() || only.isIdentified()) {
            return CompletableFuture.completedFuture(null);
        }
        firstUsed.set(only);
        // If the probe fails, the region stays unknown until the next discovery.
        return only.probe().exceptionally(failure -> null);
    }

    @Nullable String region() {
        Endpoint first = firstUsed.get();
        return routing.region() != null || first == null ? routing.region() : first.region();
    }

    /** Returns a request's position in the rotation. */
    int nextTurn() {
        return turns.getAndIncrement();
    }

    /**
     * Returns the best node, even if it is down, or null if all are in other regions.
     *
     * @param tried the node of each earlier attempt
     * @param isRepeatable whether another node can take over from one that has the request
     * @param isPreferred decides among nodes that are equally good
     */
    @Nullable Endpoint choose(
            String target,
            int turn,
            List<Endpoint> tried,
            boolean isRepeatable,
            Predicate<Endpoint> isPreferred) {
        probeAvoidedNodes();
        if (usesRegions() && routing.region() == null && firstUsed.get() == null) {
            for (Endpoint seed : seeds) {
                if (!seed.hasFailed()) {
                    if (!seed.isIdentified()) {
                        return seed;
                    }
                    firstUsed.compareAndSet(null, seed);
                    break;
                }
            }
        }
        List<Endpoint> replicas = replicasOf(target);
        List<Endpoint> all = nodes;
        boolean hasMembers = all.size() > seeds.size();
        boolean usesMembers =
                hasMembers && (!replicas.isEmpty() || FOR_ANY_MEMBER.matcher(target).lookingAt());
        List<Endpoint> candidates = new ArrayList<>();
        int local = 0;
        for (Endpoint node : usesMembers ? all : seeds) {
            if (isAllowed(node)) {
                candidates.add(node);
                local += isRemote(node) ? 0 : 1;
            }
        }
        // An unresponsive node must not occupy all connections. A popular key's replica needs more
        // than an equal share.
        long shares = Math.max(1, replicas.isEmpty() ? local : Math.min(2, local));
        long share = (transport.maxConnections() + shares - 1) / shares;
        List<Endpoint> best = new ArrayList<>();
        long lowest = Long.MAX_VALUE;
        for (Endpoint node : candidates) {
            long penalty =
                    penalty(node)
                            + PER_ATTEMPT * Collections.frequency(tried, node)
                            + (!node.isDiscovered()
                                            || isShortcut(node, replicas, tried, isRepeatable)
                                    ? 0
                                    : NO_SHORTCUT)
                            + (node.inFlight.get() < share ? 0 : BUSY);
            if (penalty < lowest) {
                lowest = penalty;
                best.clear();
            }
            if (penalty == lowest) {
                best.add(node);
            }
        }
        return best.isEmpty() ? null : breakTie(best, replicas, turn, isPreferred);
    }

    private static Endpoint breakTie(
            List<Endpoint> best,
            List<Endpoint> replicas,
            int turn,
            Predicate<Endpoint> isPreferred) {
        for (Endpoint node : best) {
            if ((replicas.isEmpty() || replicas.contains(node)) && isPreferred.test(node)) {
                return node;
            }
        }
        // The first replica is a primary for every N, and the proposer of a strong key.
        for (Endpoint replica : replicas) {
            if (best.contains(replica)) {
                return replica;
            }
        }
        return best.get(Math.floorMod(turn, best.size()));
    }

    /**
     * Whether a discovered member is better than the given URLs. It is not after another member has
     * had the request. A given node would also know by gossip that this member is frozen, so a
     * request that cannot be repeated needs a recent response from it.
     */
    private static boolean isShortcut(
            Endpoint member, List<Endpoint> replicas, List<Endpoint> tried, boolean isRepeatable) {
        if (!replicas.contains(member)
                || (!tried.isEmpty() && tried.stream().anyMatch(Endpoint::isDiscovered))) {
            return false;
        }
        if (isRepeatable || member.hasRespondedWithin(Endpoint.PROBE_INTERVAL)) {
            return true;
        }
        member.probeAtMostEvery(MEMBER_PROBE_INTERVAL);
        return false;
    }

    private long penalty(Endpoint node) {
        return (isDown(node) ? DOWN : usesProbes() && node.isSuspect() ? SUSPECT : 0)
                + (usesProbes() && node.isSick() ? SICK : 0)
                + (isRemote(node) ? REMOTE : 0)
                + (node.isReady() ? 0 : NOT_READY);
    }

    boolean isDown(Endpoint node) {
        return usesProbes()
                ? node.hasFailed() || node.isFrozen()
                : node.hasFailedWithin(SKIP_DURATION);
    }

    private boolean isRemote(Endpoint node) {
        String own = region();
        String other = node.region();
        return own != null && other != null && !own.equals(other);
    }

    private boolean isAllowed(Endpoint node) {
        if (routing.otherRegions() != OtherRegions.NEVER || !isRemote(node)) {
            return node.isTrusted();
        }
        if (routing.region() == null && !node.isDiscovered() && !hasWarned.getAndSet(true)) {
            System.getLogger("coterie.client")
                    .log(
                            System.Logger.Level.WARNING,
                            node.url
                                    + " is not used, because it is outside the region '"
                                    + region()
                                    + "'; set region() or failOverToOtherRegions()");
        }
        return false;
    }

    /** Explains why {@link #choose} found no node. */
    String describeRegions() {
        return "no URL is in the region '"
                + region()
                + "': "
                + seeds.stream().map(seed -> seed.url + " is in '" + seed.region() + "'").toList();
    }

    private void probeAvoidedNodes() {
        if (usesProbes()) {
            for (Endpoint node : nodes) {
                if (!node.isTrusted()) {
                    node.probeAtMostEvery(
                            node.seemsUnusable() ? REGION_PROBE_INTERVAL : MEMBER_PROBE_INTERVAL);
                } else if (node.hasFailed() || node.isSuspect()) {
                    node.probeAtMostEvery(Endpoint.PROBE_INTERVAL);
                } else if (node.region() == null) {
                    node.probeAtMostEvery(REGION_PROBE_INTERVAL);
                }
            }
        }
    }

    /** The primaries of a request's key or collection, or none if they are unknown. */
    List<Endpoint> replicasOf(String target) {
        List<List<Endpoint>> ring = replicasByPartition;
        int partition = ring.isEmpty() ? -1 : KeyPlacement.partitionOf(target, ring.size());
        return partition < 0 ? List.of() : ring.get(partition);
    }

    /**
     * Replaces the discovered members. The application's URLs always stay.
     *
     * @param addresses each member's {@code HOST:PORT}, by its id
     * @param ring the ids of each partition's primaries
     */
    void setMembers(String cluster, Map<String, String> addresses, List<List<String>> ring) {
        Map<String, Endpoint> byUrl = new HashMap<>();
        nodes.forEach(node -> byUrl.put(node.url, node));
        Map<String, Endpoint> members = new HashMap<>();
        addresses.forEach((id, address) -> {
            Endpoint node =
                    byUrl.computeIfAbsent(
                            scheme() + address, url -> new Endpoint(url, transport, cluster));
            if (!seeds.contains(node)) {
                node.expectCluster(cluster);
            }
            members.put(id, node);
        });
        Set<Endpoint> all = new LinkedHashSet<>(seeds);
        all.addAll(members.values());
        nodes = List.copyOf(all);
        replicasByPartition =
                ring.stream()
                        .map(ids ->
                                ids.stream()
                                        .filter(members::containsKey)
                                        .map(members::get)
                                        .toList())
                        .toList();
        probeAvoidedNodes();
    }
}
