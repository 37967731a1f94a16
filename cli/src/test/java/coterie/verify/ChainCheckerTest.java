package coterie.verify;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ChainCheckerTest {

    private final ChainChecker chain = new ChainChecker("strict", "k");
    private final ChainChecker.Link first = chain.beginWrite(1);

    @Test
    void readMayMissPendingWriteUntilAnotherReadHasReturnedIt() {
        long initialPosition = chain.knownPosition();
        assertThat(chain.checkRead(initialPosition, first)).isNull();
        assertThat(chain.checkRead(initialPosition, ChainChecker.Link.NONE)).isNull();
        assertThat(chain.checkRead(chain.knownPosition(), ChainChecker.Link.NONE))
                .contains("after position 1");
        assertThat(chain.checkAcknowledgedWrite(initialPosition, first)).isNull();
    }

    @Test
    void twoAcknowledgedWritesAtSamePositionAreViolation() {
        assertThat(chain.checkAcknowledgedWrite(0, first)).isNull();
        assertThat(chain.checkAcknowledgedWrite(0, chain.beginWrite(1))).contains("both");
    }

    @Test
    void readOfRejectedWriteIsViolationBeforeAndAfterRejection() {
        assertThat(chain.checkRejectedWrite(first)).isNull();
        assertThat(chain.checkRead(0, first)).contains("rejected");
        ChainChecker.Link second = chain.beginWrite(1);
        assertThat(chain.checkRead(0, second)).isNull();
        assertThat(chain.checkRejectedWrite(second)).contains("was later read");
    }

    @Test
    void conflictAdvancesKnownPositionAndRequiresCompetingWrite() {
        assertThat(chain.checkConflictingWrite(chain.beginWrite(1))).isNull();
        assertThat(chain.checkRead(chain.knownPosition(), ChainChecker.Link.NONE))
                .contains("after position 1");
        assertThat(chain.checkConflictingWrite(first)).contains("no other write");
    }
}
