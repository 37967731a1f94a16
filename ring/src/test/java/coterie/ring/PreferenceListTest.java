package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PreferenceListTest {

    private final PreferenceList list = list(6, 3);

    @Test
    void dividesPrimariesFromFallbacks() {
        assertThat(list.n()).isEqualTo(3);
        assertThat(list.size()).isEqualTo(6);
        assertThat(list.primaries()).hasToString("[n1, n2, n3]");
        assertThat(list.fallbacks()).hasToString("[n4, n5, n6]");
        assertThat(list.isPrimary(new NodeId("n3"))).isTrue();
        assertThat(list.isPrimary(new NodeId("n4"))).isFalse();
        assertThat(list).isEqualTo(list(6, 3)).isNotEqualTo(list(6, 2));
    }

    private static PreferenceList list(int size, int n) {
        return new PreferenceList(
                IntStream.rangeClosed(1, size)
                        .mapToObj(i -> new NodeId("n" + i))
                        .collect(Collectors.toUnmodifiableList()),
                n);
    }
}
