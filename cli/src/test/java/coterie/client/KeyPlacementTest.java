package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The client's copy of the key hash, against the nodes'. */
class KeyPlacementTest {
    @Test
    void theClientFindsTheSamePartitionAsTheNodes() {
        SplittableRandom random = new SplittableRandom(1);
        String alphabet = "abcxyz012/%+ ?&.ü€";
        for (int i = 0; i < 2_000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(1, 130), 0, alphabet.length())
                    .forEach(index -> text.append(alphabet.charAt(index)));
            String key = text.toString();
            String bucket = random.nextBoolean() ? "a.b" : "orders@";
            int partitions = 1 << random.nextInt(13);
            int expected =
                    new Partitioner(partitions).of(Key.of(bucket, key.getBytes(UTF_8))).value();
            String path = "/v1/kv/" + Request.escape(bucket);

            assertThat(
                            KeyPlacement.partitionOf(
                                    path + "/" + Request.escape(key) + "?wait=1s", partitions))
                    .as(key)
                    .isEqualTo(expected);
            assertThat(
                            KeyPlacement.partitionOf(
                                    Range.prefix(key).limit(3).request(path).target(), partitions))
                    .as(key)
                    .isEqualTo(
                            Key.isWithinOneCollection(bucket, key.getBytes(UTF_8)) ? expected : -1);
        }
    }
}
