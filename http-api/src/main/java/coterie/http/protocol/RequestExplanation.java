package coterie.http.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.RequestTrace;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the document that {@code Coterie-Explain} requests: the key's replicas, and the steps that
 * the request took until its response.
 *
 * @param n the N of the request, or null for the key's default
 * @param kind the request's kind of quorum, or null for the bucket's
 */
public record RequestExplanation(
        Key key, @Nullable Integer n, Quorum.@Nullable Kind kind, boolean isStrong) {

    private static final int MAX_FALLBACKS = 9;

    public String toJson(ClusterView cluster, List<RequestTrace.Step> steps) {
        Ring ring = cluster.ring();
        ClusterMetadata metadata = cluster.metadata();
        int defaultN =
                isStrong
                        ? Math.max(
                                metadata.strong().replicaCount(),
                                StrongKeyMetadata.DEFAULT_REPLICA_COUNT)
                        : metadata.bucket(key.bucket()).n();
        PartitionId partition = ring.partitioner().of(key);
        PreferenceList list =
                cluster.preferenceList(
                        partition,
                        n == null ? defaultN : n,
                        kind == null ? metadata.bucket(key.bucket()).kind() : kind);
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("partition", partition.value());
        document.put("primaries", list.primaries().stream().map(NodeId::value).toList());
        document.put(
                "fallbacks",
                list.fallbacks().stream()
                        .limit(isStrong ? 0 : MAX_FALLBACKS)
                        .map(NodeId::value)
                        .toList());
        document.put("steps", steps.stream().map(RequestExplanation::document).toList());
        return new String(Json.bytes(document), UTF_8);
    }

    private static Map<String, Object> document(RequestTrace.Step step) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("atMicros", step.atNanos() / 1_000);
        document.put("from", step.from().value());
        document.put("to", step.to().value());
        document.put("step", step.description());
        if (!step.response().isEmpty()) {
            document.put("answer", step.response());
        }
        if (step.nanos() > 0) {
            document.put("micros", step.nanos() / 1_000);
        }
        return document;
    }
}
