package coterie.simulator.commit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the possible outcomes of each commit protocol, for a failure at every step. */
class AllOrNothingTest {

    /** More than the number of transcript lines in any run without failures. */
    private static final int FAILURE_POINTS = 14;

    @ParameterizedTest
    @CsvSource({
        "TWO_PHASE, HEALTHY, ALL",
        "TWO_PHASE, COORDINATOR_DIES, ALL NOTHING BLOCKED",
        "TWO_PHASE, PARTITION, ALL NOTHING BLOCKED",
        "THREE_PHASE, HEALTHY, ALL",
        "THREE_PHASE, COORDINATOR_DIES, ALL NOTHING",
        "THREE_PHASE, PARTITION, ALL NOTHING SPLIT",
        "TRANSACTIONS, HEALTHY, ALL",
        "TRANSACTIONS, COORDINATOR_DIES, ALL NOTHING",
        "TRANSACTIONS, PARTITION, ALL NOTHING"
    })
    @Tag("ci")
    void onlyTwoPhaseCommitCanBlockAndOnlyThreePhaseCommitCanBreakAtomicity(
            CommitDemo.Protocol protocol,
            CommitDemo.CoordinatorFailure failure,
            String expectedVerdicts) {
        Stream<String> actualVerdicts =
                IntStream.rangeClosed(1, FAILURE_POINTS)
                        .mapToObj(failAfterLines ->
                                new CommitDemo(failure, failAfterLines).run(protocol).name());

        assertThat(actualVerdicts).containsOnly(expectedVerdicts.split(" ", -1));
    }
}
