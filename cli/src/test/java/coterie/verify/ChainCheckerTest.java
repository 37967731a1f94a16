package coterie.verify;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ChainCheckerTest {

    private final ChainChecker chain = new ChainChecker("k");
    private final ChainChecker.Link first = chain.begin(1);

    @Test
    void aWriteInProgressMayBeMissedUntilSomebodyHasReadIt() {
        long early = chain.known();
        assertThat(chain.read(early, first)).isNull();
        assertThat(chain.read(early, ChainChecker.Link.NONE)).isNull();
        assertThat(chain.read(chain.known(), ChainChecker.Link.NONE)).contains("after position 1");
        assertThat(chain.written(early, first)).isNull();
    }

    @Test
    void twoWritesCannotWinOnePlace() {
        assertThat(chain.written(0, first)).isNull();
        assertThat(chain.written(0, chain.begin(1))).contains("both");
    }

    @Test
    void aRejectedWriteIsNeverReadBeforeOrAfter() {
        assertThat(chain.rejected(first)).isNull();
        assertThat(chain.read(0, first)).contains("rejected");
        ChainChecker.Link second = chain.begin(1);
        assertThat(chain.read(0, second)).isNull();
        assertThat(chain.rejected(second)).contains("was later read");
    }

    @Test
    void aFailedConditionNeedsAWinnerAndShowsItsPlace() {
        assertThat(chain.lost(chain.begin(1))).isNull();
        assertThat(chain.read(chain.known(), ChainChecker.Link.NONE)).contains("after position 1");
        assertThat(chain.lost(first)).contains("no other write");
    }
}
