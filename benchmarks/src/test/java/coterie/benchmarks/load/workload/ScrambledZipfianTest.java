package coterie.benchmarks.load.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class ScrambledZipfianTest {
    private static final int KEYS = 1_000;
    private static final int DRAWS = 400_000;

    @Test
    void frequenciesOfTopRanksFollowZipfsLaw() {
        SplittableRandom random = new SplittableRandom(7);
        int firstRankCount = 0;
        int secondRankCount = 0;
        for (int i = 0; i < DRAWS; i++) {
            long rank = ScrambledZipfian.rank(random.nextDouble());
            firstRankCount += rank == 0 ? 1 : 0;
            secondRankCount += rank == 1 ? 1 : 0;
        }
        assertThat((double) firstRankCount / DRAWS).isCloseTo(0.0378, within(0.001));
        assertThat((double) secondRankCount / DRAWS).isCloseTo(0.0190, within(0.001));
    }

    @Test
    void ranksLieBetweenTheFirstAndTheLastItem() {
        assertThat(ScrambledZipfian.rank(0)).isZero();
        assertThat(ScrambledZipfian.rank(Math.nextDown(1.0))).isBetween(1L, 10_000_000_000L);
    }

    @Test
    void rankIsMappedToKeyByHash() {
        ScrambledZipfian distribution = new ScrambledZipfian(100_000);
        assertThat(distribution.keyOfRank(0))
                .isEqualTo(Math.toIntExact(Long.remainderUnsigned(0xA8C7F832281A39C5L, 100_000)));
        assertThat(distribution.keyOfRank(1)).isNotEqualTo(distribution.keyOfRank(0) + 1);
    }

    @Test
    void zipfianDrawsEveryKeyButFavoursPopularKeys() {
        KeyDistribution distribution = KeyDistribution.Name.zipfian.create(KEYS);
        SplittableRandom random = new SplittableRandom(11);
        int[] counts = new int[KEYS];
        for (int i = 0; i < DRAWS; i++) {
            counts[distribution.next(random)]++;
        }
        Arrays.sort(counts);
        assertThat(counts[0]).isPositive();
        int hundredMostPopular = Arrays.stream(counts, KEYS - 100, KEYS).sum();
        assertThat(hundredMostPopular).isGreaterThan(DRAWS / 4);
    }

    @Test
    void uniformDrawsKeysAboutEquallyOften() {
        KeyDistribution distribution = KeyDistribution.Name.uniform.create(KEYS);
        SplittableRandom random = new SplittableRandom(13);
        int[] counts = new int[KEYS];
        for (int i = 0; i < DRAWS; i++) {
            counts[distribution.next(random)]++;
        }
        Arrays.sort(counts);
        assertThat(counts[0]).isGreaterThan(DRAWS / KEYS / 2);
        assertThat(counts[KEYS - 1]).isLessThan(DRAWS / KEYS * 2);
    }
}
