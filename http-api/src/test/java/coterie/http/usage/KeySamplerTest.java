package coterie.http.usage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.SampledKey;
import coterie.console.UsageReport.Space;
import coterie.http.FakeStore;
import coterie.ring.Key;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeySamplerTest {
    private final FakeStore cluster = new FakeStore(5);
    private final SplittableRandom random = new SplittableRandom(1);
    private long nanos;
    private final KeySampler sampler = new KeySampler(() -> nanos, () -> random);

    private static Key key(String bucket, String name) {
        return Key.of(bucket, name.getBytes(UTF_8));
    }

    private static Use read(String name) {
        return Use.of(Space.ORDINARY, key("b", name), Kind.READ, 0);
    }

    private void run(int seconds, int perSecond, IntFunction<Use> operation) {
        for (int i = 0; i < seconds * perSecond; i++) {
            sampler.record(operation.apply(i), 100, 1);
            nanos += TimeUnit.SECONDS.toNanos(1) / perSecond;
        }
    }

    @ParameterizedTest
    @CsvSource({"ORDINARY, b, hot", "ORDINARY, b@, hot/", "STRONG, b, hot", "TABLE, b, hot"})
    void keyWithFivePercentStandsOutAmongAMillion(Space space, String bucket, String expected) {
        run(
                90,
                2_000,
                i -> {
                    String name = random.nextInt(20) == 0 ? "hot" : "k" + random.nextInt(1_000_000);
                    return space == Space.TABLE
                            ? Use.named(
                                    space,
                                    bucket,
                                    Kind.READ,
                                    key("~1@", name + "/" + i),
                                    () -> name,
                                    0)
                            : Use.of(
                                    space,
                                    key(bucket, Key.hasCollections(bucket) ? name + "/" + i : name),
                                    Kind.READ,
                                    0);
                });

        KeySampler.Estimate estimate = sampler.estimate(cluster);

        SampledKey first = estimate.heaviest().getFirst();
        assertThat(first.key()).isEqualTo(expected);
        assertThat(first.readsPerSecond()).isCloseTo(100, withinPercentage(25));
        assertThat(first.meanBytes()).isEqualTo(100);
        assertThat(first.replicas()).hasSize(3);
        assertThat(estimate.operationsPerSecond()).isCloseTo(2_000, withinPercentage(1));
        assertThat(estimate.heaviest())
                .hasSize(KeySampler.MAX_REPORTED_KEYS)
                .filteredOn(sampled -> sampled.samples() >= 5)
                .containsExactly(first);
    }

    @Test
    void burstDisplacesNoEarlierSecondAndEverythingEndsAfterAMinute() {
        run(30, 10, _ -> read("steady"));
        run(1, 100_000, _ -> read("burst"));

        List<SampledKey> keys = sampler.estimate(cluster).heaviest();

        assertThat(keys).extracting(SampledKey::key).containsExactly("burst", "steady");
        assertThat(keys.getFirst().readsPerSecond())
                .isCloseTo(100_000 / 31.0, withinPercentage(0.1));
        assertThat(keys.getLast().readsPerSecond()).isCloseTo(300 / 31.0, withinPercentage(0.1));
        nanos += TimeUnit.SECONDS.toNanos(KeySampler.SECONDS);
        assertThat(sampler.estimate(cluster).heaviest()).isEmpty();
    }

    @Test
    void numberOfSamplesIsBounded() {
        run(3 * KeySampler.SECONDS, 1_000, _ -> read("only"));

        assertThat(sampler.estimate(cluster).heaviest().getFirst().samples())
                .isEqualTo((KeySampler.SECONDS - 1) * KeySampler.SAMPLES_PER_SECOND);
    }

    @Test
    void namesAreShortAndCannotControlATerminal() {
        sampler.record(read("\u001b[2J\n\u009b\u202e100% thé"), 0, 0);
        sampler.record(
                Use.named(Space.TABLE, "t", Kind.READ, key("~1@", "k"), () -> "x".repeat(2_048), 0),
                0,
                0);

        assertThat(sampler.estimate(cluster).heaviest())
                .extracting(SampledKey::key)
                .containsExactlyInAnyOrder("%1B[2J%0A%C2%9B%E2%80%AE100%25 thé", "x".repeat(400));
    }
}
