package coterie.features.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SweepScopeTest {

    private final SweepScope scope = new SweepScope(64);

    @Test
    void hashesAreDeduplicatedAndSortedInUnsignedOrder() {
        for (int i = 0; i < 1_000; i++) {
            scope.add(i % 3 - 1);
        }

        assertThat(scope.hashes()).containsExactly(0, 1, -1);
    }

    @Test
    void keysHaveToBeSearchedForWhenThereAreTooMany() {
        LongStream.range(0, 64).forEach(scope::add);
        assertThat(scope.hashes()).hasSize(64);
        assertThat(scope.extent()).isEqualTo(SweepScope.Extent.TRACKED);

        scope.add(64);
        assertThat(scope.hashes()).isEmpty();
        assertThat(scope.extent()).isEqualTo(SweepScope.Extent.UNSETTLED);
    }

    @Test
    void scopeOfAnInterruptedSweepIsKept() {
        SweepScope interrupted = new SweepScope(64);
        interrupted.add(7);
        interrupted.widenTo(SweepScope.Extent.ALL);
        scope.add(3);

        scope.addHashesAndExtentOf(interrupted);

        assertThat(scope.hashes()).containsExactly(3, 7);
        assertThat(scope.extent()).isEqualTo(SweepScope.Extent.ALL);
    }

    @Test
    void entireCollectionIsSweptOnlyIfManyOfItsKeysChanged() {
        List<Key> keys =
                Stream.of("c/1", "c/2", "c/3")
                        .map(name -> Key.of("b@", name.getBytes(UTF_8)))
                        .toList();
        Stream.of(1, 0, 1).map(keys::get).forEach(key -> scope.add(key, false));
        assertThat(scope.keys()).isEqualTo(keys.subList(0, 2));
        assertThat(scope.hashes()).isEmpty();

        scope.add(keys.get(2), false);
        assertThat(scope.keys()).isEmpty();
        assertThat(scope.hashes()).containsExactly(keys.get(0).hash());
    }
}
