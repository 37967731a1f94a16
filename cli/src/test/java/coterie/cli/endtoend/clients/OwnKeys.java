package coterie.cli.endtoend.clients;

import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Versioned;
import java.time.Duration;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * A program whose workers write and read keys of their own, and then delete, replace or keep them.
 * It prints each finished key, and exits if a call fails.
 */
final class OwnKeys {

    private OwnKeys() {}

    /** Takes comma-separated URLs, and the name of each worker. */
    static void main(String[] arguments) {
        Bucket<String> bucket =
                Coterie.builder(arguments[0].split(",", -1))
                        .attempts(20)
                        .timeout(Duration.ofSeconds(60))
                        .build()
                        .bucket("own", Codec.TEXT, BinaryOperator.minBy(String::compareTo));
        Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        Stream.of(arguments)
                .skip(1)
                .forEach(worker -> new Thread(() -> work(bucket, worker)).start());
    }

    private static void work(Bucket<String> bucket, String worker) {
        for (int n = 0; !System.out.checkError(); n++) {
            String fate = List.of("deleted", "replaced", "kept").get(n % 3);
            String key = worker + "/" + n + "/" + fate;
            bucket.add(key, "old").join();
            Versioned<String> seen = bucket.get(key).join();
            if (fate.equals("deleted")) {
                bucket.delete(seen).join();
            } else if (fate.equals("replaced")) {
                bucket.put(seen, "new").join();
            }
            System.out.println(key);
        }
    }
}
