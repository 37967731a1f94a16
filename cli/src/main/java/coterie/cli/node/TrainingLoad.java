package coterie.cli.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.client.Batch;
import coterie.client.BlockingBucket;
import coterie.client.BlockingCoterie;
import coterie.client.Codec;
import coterie.client.CoterieException;
import coterie.client.Versioned;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The requests of an ordinary application, from which a node's AOT cache gets its method profiles.
 *
 * <p>Without a profile, the JVM first runs a hot method in a slow form that collects one. The cache
 * has profiles only for the methods that the training has run often enough to be optimized.
 */
final class TrainingLoad {

    private static final int THREADS = 24;
    private static final int KEYS = 30_000;
    private static final int BATCH_KEYS = 20;

    private final BlockingCoterie coterie;
    private final SplittableRandom random;

    private TrainingLoad(BlockingCoterie coterie, int seed) {
        this.coterie = coterie;
        this.random = new SplittableRandom(seed);
    }

    /** Divides the threads among the clients. */
    static void run(List<BlockingCoterie> clients, Duration duration) throws InterruptedException {
        long endNanos = System.nanoTime() + duration.toNanos();
        for (Thread thread :
                IntStream.range(0, THREADS)
                        .mapToObj(
                                seed -> new TrainingLoad(clients.get(seed % clients.size()), seed))
                        .map(load -> Thread.ofPlatform().start(() -> load.runUntil(endNanos)))
                        .toList()) {
            thread.join();
        }
    }

    private void runUntil(long endNanos) {
        while (System.nanoTime() - endNanos < 0) {
            try {
                sendRequests();
            } catch (CoterieException _) {
                // A slow machine rejects some requests, which only shortens the training.
            }
        }
    }

    private void sendRequests() {
        BlockingBucket<byte[]> bucket = coterie.bucket("training", Codec.BYTES, (a, _) -> a);
        String key = nextKey();
        switch (random.nextInt(20)) {
            case 0 -> bucket.delete(key);
            case 1, 2 -> bucket.overwrite(key, nextValue());
            case 3 -> bucket.add(key, nextValue());
            case 4, 5, 6 -> {
                var strong = coterie.strongBucket("training", Codec.BYTES);
                strong.put(strong.get(key), nextValue());
            }
            case 7 -> {
                coterie.maps("maps").update(key, map -> map.increment("count", 1));
                coterie.maps("maps").get(key);
            }
            case 8 -> {
                Batch batch = coterie.batch();
                for (int i = 0; i < BATCH_KEYS; i++) {
                    batch.get(bucket.async(), nextKey());
                    batch.overwrite(bucket.async(), nextKey(), nextValue());
                }
                coterie.flush(batch);
            }
            default -> {
                Versioned<byte[]> read = bucket.get(key);
                bucket.put(read, nextValue());
            }
        }
    }

    /** A few keys are hot, so that they get siblings and repairs. */
    private String nextKey() {
        return "key-" + random.nextInt(random.nextInt(8) == 0 ? THREADS : KEYS);
    }

    /** Half of the values can be compressed. */
    private byte[] nextValue() {
        if (random.nextBoolean()) {
            return random.ints(random.nextInt(1, 200), 0, 100)
                    .mapToObj(number -> "\"item " + number + "\"")
                    .collect(Collectors.joining(",", "[", "]"))
                    .getBytes(UTF_8);
        }
        byte[] value = new byte[random.nextInt(2_000)];
        random.nextBytes(value);
        return value;
    }
}
