package coterie.replication.strong;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SweepScopeTest {

    private final SweepScope scope = new SweepScope(64);

    @Test
    void repeatedChangesOfFewKeysStayFewInUnsignedOrder() {
        for (int i = 0; i < 1_000; i++) {
            scope.add(i % 3 - 1);
        }

        assertThat(scope.hashes()).containsExactly(0, 1, -1);
    }

    @Test
    void tooManyKeysBecomeTheWholePartition() {
        LongStream.range(0, 64).forEach(scope::add);
        assertThat(scope.hashes()).hasSize(64);

        scope.add(64);
        assertThat(scope.hashes()).isNull();
    }
}
