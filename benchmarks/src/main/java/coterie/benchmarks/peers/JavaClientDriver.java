package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.StoreDriver;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Sends requests with Coterie's own Java client, in its default settings. Like a put in the other
 * stores, a write replaces the key's value whatever it is.
 */
public final class JavaClientDriver implements StoreDriver {
    private final Coterie coterie;
    private final Bucket<byte[]> bucket;

    public JavaClientDriver(List<Endpoint> nodes, String bucketName) {
        coterie = Coterie.of(nodes.stream().map(node -> "http://" + node).toArray(String[]::new));
        bucket = coterie.bucket(bucketName, Codec.BYTES, (first, _) -> first);
    }

    @Override
    public CompletionStage<Integer> read(int node, byte[] key) {
        return bucket.get(new String(key, US_ASCII))
                .thenApply(read -> read.value().map(value -> value.length).orElse(ABSENT));
    }

    @Override
    public CompletionStage<?> write(int node, byte[] key, byte[] value) {
        return bucket.overwrite(new String(key, US_ASCII), value);
    }

    @Override
    public void close() {
        coterie.close();
    }
}
