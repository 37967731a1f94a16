package coterie.benchmarks.load;

import coterie.ring.Partitioner;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Queries the cluster under test over HTTP for the information that benchmarks need. */
public final class AdminProbe implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int STATUS_CLASS_DIVISOR = 100;
    private static final int SUCCESS_STATUS_CLASS = 2;

    private final HttpClient http = HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
    private final ObjectMapper json = new ObjectMapper();
    private final List<Endpoint> endpoints;

    public AdminProbe(List<Endpoint> endpoints) {
        this.endpoints = endpoints;
    }

    /**
     * Returns a reader of the nodes' CPU time, using the process ids that they report. It has no
     * processes if a node reports no id or runs on another machine.
     *
     * @throws IOException if a node is unreachable
     */
    public CpuTimeReader cpuTime() throws IOException, InterruptedException {
        TreeSet<Long> pids = new TreeSet<>();
        for (Endpoint endpoint : endpoints) {
            JsonNode pid = get(endpoint, "/v1/node").path("pid");
            if (!pid.isIntegralNumber() || !endpoint.isLocal()) {
                return new CpuTimeReader(List.of());
            }
            pids.add(pid.longValue());
        }
        return new CpuTimeReader(List.copyOf(pids));
    }

    /**
     * Returns a routing that sends each key to its replicas in the current ring.
     *
     * @throws IOException if the first node is unreachable
     * @throws IllegalArgumentException if a key has no replica among the endpoints
     */
    public Routing.ToReplicas replicaRouting(String bucket, int keys)
            throws IOException, InterruptedException {
        Map<String, Integer> endpointByNode = endpointByNode();
        JsonNode ring = get(endpoints.getFirst(), "/v1/cluster/ring");
        List<int[]> byPartition = new ArrayList<>();
        for (JsonNode partition : ring.path("partitions")) {
            byPartition.add(replicaEndpoints(partition, ring.path("n").asInt(), endpointByNode));
        }
        Partitioner partitioner = new Partitioner(byPartition.size());
        int[][] byKey = new int[keys][];
        for (int key = 0; key < keys; key++) {
            byKey[key] = byPartition.get(partitioner.of(RequestEncoder.key(bucket, key)).value());
        }
        return new Routing.ToReplicas(byKey);
    }

    private static int[] replicaEndpoints(
            JsonNode partition, int n, Map<String, Integer> endpointByNode) {
        List<Integer> replicas = new ArrayList<>();
        JsonNode preferenceList = partition.path("preferenceList");
        for (int position = 0; position < Math.min(n, preferenceList.size()); position++) {
            Integer endpoint = endpointByNode.get(preferenceList.get(position).asString());
            if (endpoint != null) {
                replicas.add(endpoint);
            }
        }
        if (replicas.isEmpty()) {
            throw new IllegalArgumentException(
                    "no replica of partition "
                            + partition.path("id")
                            + " is among the given URLs; pass the URLs of all nodes");
        }
        return replicas.stream().mapToInt(Integer::intValue).toArray();
    }

    private Map<String, Integer> endpointByNode() throws IOException, InterruptedException {
        Map<String, Integer> endpointByNode = new HashMap<>();
        for (JsonNode member : get(endpoints.getFirst(), "/v1/cluster").path("members")) {
            if (!member.path("http").isString()) {
                continue;
            }
            Endpoint advertised = Endpoint.parse(member.path("http").asString());
            for (int i = 0; i < endpoints.size(); i++) {
                if (endpoints.get(i).address().equals(advertised.address())) {
                    endpointByNode.put(member.path("id").asString(), i);
                }
            }
        }
        return endpointByNode;
    }

    /** Whether a node regards itself as the leader of the metadata log. */
    public boolean isLeader(int node) throws IOException, InterruptedException {
        return get(endpoints.get(node), "/v1/cluster")
                .path("leader")
                .asString()
                .equals(ProcessCluster.nodeId(node));
    }

    /** Whether the member is active, and no ring change is in progress. */
    public boolean hasJoined(String id) throws IOException, InterruptedException {
        JsonNode cluster = get(endpoints.getFirst(), "/v1/cluster");
        return !cluster.hasNonNull("change")
                && cluster.path("members")
                        .valueStream()
                        .anyMatch(member ->
                                member.path("id").asString().equals(id)
                                        && member.path("state").asString().equals("active"));
    }

    /** Fetches a page from a node of any store. It is empty unless 200 is returned in time. */
    public Optional<String> fetch(int node, String path, Duration timeout)
            throws InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(endpoints.get(node).resolve(path)).timeout(timeout).build();
        try {
            return Optional.of(http.send(request, HttpResponse.BodyHandlers.ofString()))
                    .filter(response -> response.statusCode() == 200)
                    .map(HttpResponse::body);
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /** The number of records that a node stores. */
    public long keyCount(int node) throws IOException, InterruptedException {
        return get(endpoints.get(node), "/v1/node").at("/storage/keys").asLong();
    }

    /**
     * Fetches a JSON document from a node.
     *
     * @throws IOException if the request fails
     */
    JsonNode get(Endpoint endpoint, String path) throws IOException, InterruptedException {
        return sendForJson(HttpRequest.newBuilder(endpoint.resolve(path)));
    }

    void put(Endpoint endpoint, String path, String body) throws IOException, InterruptedException {
        JsonNode _ =
                sendForJson(
                        HttpRequest.newBuilder(endpoint.resolve(path))
                                .PUT(HttpRequest.BodyPublishers.ofString(body)));
    }

    private JsonNode sendForJson(HttpRequest.Builder builder)
            throws IOException, InterruptedException {
        HttpRequest request = builder.timeout(TIMEOUT).build();
        HttpResponse<byte[]> response = send(request);
        if (response.statusCode() / STATUS_CLASS_DIVISOR != SUCCESS_STATUS_CLASS) {
            throw new IOException(request.uri() + " returned status " + response.statusCode());
        }
        try {
            return json.readTree(response.body());
        } catch (JacksonException e) {
            throw new IOException(request.uri() + " did not return JSON", e);
        }
    }

    private HttpResponse<byte[]> send(HttpRequest request)
            throws IOException, InterruptedException {
        try {
            return http.send(request, HttpResponse.BodyHandlers.ofByteArray());
        } catch (IOException e) {
            throw new IOException(request.uri() + ": " + e, e);
        }
    }

    @Override
    public void close() {
        http.close();
    }
}
