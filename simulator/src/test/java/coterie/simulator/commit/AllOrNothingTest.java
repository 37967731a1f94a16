package coterie.simulator.commit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What each protocol can come to, whenever the trouble begins. */
class AllOrNothingTest {

    /** More lines than any healthy run has. */
    private static final int MOMENTS = 14;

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
    void twoPhasesBlockThreeSplitAndOursDoesNeither(
            CommitDemo.Protocol protocol, CommitDemo.CoordinatorFailure trouble, String verdicts) {
        Stream<String> found =
                IntStream.rangeClosed(1, MOMENTS)
                        .mapToObj(moment -> new CommitDemo(trouble, moment).run(protocol).name());

        assertThat(found).containsOnly(verdicts.split(" ", -1));
    }
}
