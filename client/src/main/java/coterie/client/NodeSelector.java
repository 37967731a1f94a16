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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node for each attempt. Requests start the probes, so an idle client sends nothing,
 * and needs no timer. Thread-safe.
 */
final class NodeSelector {

    /** Without probes, a node that did not respond is skipped for this long. */
    private static final Duration SKIP_DURATION = Duration.ofSeconds(5);

    /** A discovered address may be permanently unreachable, as behind a proxy. */
    private static final Duration UNTRUSTED_PROBE_INTERVAL = Duration.ofSeconds(5);

    /** A probe's response lacks the region if a proxy has sent it, which may be temporary. */
    private static final Duration REGION_PROBE_INTERVAL = Duration.ofMinutes(1);

    // Each penalty outweighs all smaller ones.
    private static final long BUSY = 1;
    private static final long SUSPECT = 1L << 1;
    private static final long SICK = 1L << 2;
    private static final long PER_ATTEMPT = 1L << 3;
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
        this.seeds = urls.stream().map(url -> new Endpoint(url, transport)).toList();
        this.nodes = seeds;
        this.transport = transport;
        this.routing = routing;
    }

    Routing routing() {
        return routing;
    }

    /** The scheme for members' addresses, with its separator. */
    String scheme() {
        return seeds.stream().anyMatch(seed -> seed.url.startsWith("https:"))
                ? "https://"
                : "http://";
    }

    /** Probes and hedging are of no use without a choice of nodes. */
    boolean usesProbes() {
        return !routing.isPlain()
                && (seeds.size() > 1 || routing.isDirect() || routing.region() != null);
    }

    /**
     * The nodes whose region a probe must reveal before they get a request. Call this before {@link
     * #choose}, because a probe that ends in between may show that the chosen node is remote.
     */
    List<Endpoint> unidentified() {
        return seeds.stream().filter(node -> usesRegions() && !node.isIdentified()).toList();
    }

    private boolean usesRegions() {
        return usesProbes() && routing.otherRegions() != OtherRegions.ALWAYS;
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
     */
    @Nullable Endpoint choose(String target, int turn, List<Endpoint> tried) {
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
        List<Endpoint> candidates = new ArrayList<>(nodes);
        candidates.removeIf(node -> !isAllowed(node));
        // An unresponsive node must not occupy all connections. A popular key's replica needs more
        // than an equal share.
        long local = candidates.stream().filter(node -> !isRemote(node)).count();
        long shares = Math.max(1, routing.isDirect() ? Math.min(2, local) : local);
        long share = (transport.maxConnections() + shares - 1) / shares;
        List<Endpoint> best = new ArrayList<>();
        long lowest = Long.MAX_VALUE;
        for (Endpoint node : candidates) {
            long penalty =
                    penalty(node)
                            + PER_ATTEMPT * Collections.frequency(tried, node)
                            + (node.inFlight.get() < share ? 0 : BUSY);
            if (penalty < lowest) {
                lowest = penalty;
                best.clear();
            }
            if (penalty == lowest) {
                best.add(node);
            }
        }
        // The first replica is a primary for every N, and the proposer of a strong key.
        for (Endpoint replica : replicasOf(target)) {
            if (best.contains(replica)) {
                return replica;
            }
        }
        return best.isEmpty() ? null : best.get(Math.floorMod(turn, best.size()));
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
        if (routing.region() == null && !hasWarned.getAndSet(true)) {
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
                    node.probeAtMostEvery(UNTRUSTED_PROBE_INTERVAL);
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
                    byUrl.computeIfAbsent(scheme() + address, url -> new Endpoint(url, transport));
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
