package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.StoreDriver;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Versioned;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends requests with Coterie's own Java client, in its default settings. Like the load generator,
 * it writes with the latest context that it has seen for the key.
 */
public final class JavaClientDriver implements StoreDriver {
    private final Coterie coterie;
    private final Bucket<byte[]> bucket;
    private final Map<String, Versioned<byte[]>> latest = new ConcurrentHashMap<>();

    public JavaClientDriver(List<Endpoint> nodes, String bucketName) {
        coterie = Coterie.of(nodes.stream().map(node -> "http://" + node).toArray(String[]::new));
        bucket = coterie.bucket(bucketName, Codec.BYTES, (first, _) -> first);
    }

    @Override
    public CompletionStage<Integer> read(int node, byte[] key) {
        return bucket.get(new String(key, US_ASCII))
                .thenApply(
                        read -> remember(read).value().map(value -> value.length).orElse(ABSENT));
    }

    @Override
    public CompletionStage<?> write(int node, byte[] key, byte[] value) {
        String name = new String(key, US_ASCII);
        Versioned<byte[]> previous = latest.get(name);
        return (previous == null ? bucket.overwrite(name, value) : bucket.put(previous, value))
                .thenApply(this::remember);
    }

    private Versioned<byte[]> remember(Versioned<byte[]> version) {
        latest.put(version.key(), version);
        return version;
    }

    @Override
    public void close() {
        coterie.close();
    }
}
