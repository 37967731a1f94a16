package coterie.simulator.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import coterie.cluster.testkit.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SeedsTest {

    @Test
    void aRangeIncludesBothEnds() {
        assertThat(Seeds.parse("3..5")).containsExactly(3L, 4L, 5L);
        assertThat(Seeds.parse("7")).containsExactly(7L);
    }

    /** A mistyped range must fail, rather than run zero seeds and pass. */
    @ParameterizedTest
    @ValueSource(strings = {"5..3", "1-100", "..4", "many"})
    void invalidRangeIsRejectedWithItsTextInTheMessage(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Seeds.parse(text))
                .withMessageContaining(text);
    }

    @Test
    void followingRangeStartsDirectlyAfterTheLastSeed() {
        assertThat(new Seeds(1, 2).nextRangeEndingAt(4)).containsExactly(3L, 4L);
    }
}
