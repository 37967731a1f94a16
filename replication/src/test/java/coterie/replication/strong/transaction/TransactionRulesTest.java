package coterie.replication.strong.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Seeds;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules of transactions make every history strictly serializable, and none can be spared. */
class TransactionRulesTest {

    private static final Seeds SEEDS = new Seeds(1, 200);
    private static final Seeds CI_SEEDS = SEEDS.followingUpTo(2_000);
    private static final int LONG_SEEDS = 30_000;

    private static void run(Seeds seeds) {
        long committed = 0;
        for (long seed : seeds) {
            TransactionWorld world = new TransactionWorld(seed, TransactionFault.NONE);

            assertThat(world.run()).as("seed %d", seed).isEmpty();
            assertThat(world.isAtRest()).as("seed %d comes to rest", seed).isTrue();
            committed += world.history().committed();
        }
        assertThat(committed).isGreaterThan(5 * seeds.count());
    }

    @Test
    void everyHistoryIsExplainedByAnOrder() {
        run(SEEDS);
    }

    @Test
    @Tag("ci")
    void everyHistoryOfTheRemainingSeedsIsExplainedByAnOrder() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void everyHistoryOfManySeedsIsExplainedByAnOrder() {
        run(Seeds.ofLongRun(LONG_SEEDS));
    }

    @ParameterizedTest
    @EnumSource(value = TransactionFault.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void aMistakeIsFound(TransactionFault fault) {
        OptionalLong red =
                LongStream.rangeClosed(1, CI_SEEDS.last())
                        .filter(seed -> !new TransactionWorld(seed, fault).run().isEmpty())
                        .findFirst();

        assertThat(red).isPresent();
    }
}
