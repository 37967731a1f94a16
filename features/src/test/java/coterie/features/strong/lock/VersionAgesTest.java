package coterie.features.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Version;
import org.junit.jupiter.api.Test;

class VersionAgesTest {
    private final VersionAges ages = new VersionAges(100);

    @Test
    void aVersionIsOldOnceItOrALaterOneOfItsRunWasSeenLongAgo() {
        assertThat(ages.observeAndCheck(new Version(1, 5), 1_000)).isFalse();
        assertThat(ages.observeAndCheck(new Version(1, 5), 1_099)).isFalse();

        assertThat(ages.observeAndCheck(new Version(1, 6), 1_100)).isFalse();
        assertThat(ages.observeAndCheck(new Version(1, 5), 1_100)).isTrue();
        assertThat(ages.observeAndCheck(new Version(1, 2), 1_100)).isTrue();
        assertThat(ages.observeAndCheck(new Version(2, 2), 1_100)).isFalse();
        assertThat(ages.observeAndCheck(new Version(1, 6), 1_199)).isFalse();
        assertThat(ages.observeAndCheck(new Version(1, 6), 1_200)).isTrue();
    }

    @Test
    void runsBeyondTheLimitEvictTheLeastRecentlySeen() {
        for (int run = 0; run <= VersionAges.MAX_RUNS; run++) {
            boolean _ = ages.observeAndCheck(new Version(run, 1), 0);
        }

        assertThat(ages.observeAndCheck(new Version(1, 1), 100)).isTrue();
        assertThat(ages.observeAndCheck(new Version(0, 1), 100)).isFalse();
    }
}
