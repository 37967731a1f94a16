package coterie.storage.table;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A map of rows against a sorted one. */
final class RowMapTest {

    private static final int STEPS = 500;

    /** Keys of these are each other's prefixes, and differ in their signs and past eight bytes. */
    private static final byte[] DIGITS = {0, 0, 0, 0, 1, -1};

    @Test
    void aSortAndAWalkGoByTheUnsignedOrderOfTheKeys() {
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    RowMap<Integer> map = new RowMap<>(new PlainMaps());
                    NavigableMap<byte[], Integer> model = new TreeMap<>(Arrays::compareUnsigned);
                    for (int step = 0; step < STEPS; step++) {
                        byte[] key = key(random);
                        assertThat(map.get(key)).isEqualTo(model.put(key, step));
                        RowMap.Place<Integer> place = map.place(key);
                        if (place == null) {
                            map.add(new RowMap.Place<>(key, step));
                        } else {
                            place.replace(step);
                        }
                        if (random.nextInt(20) == 0) {
                            assertThat(map.inOrder().values())
                                    .extracting(RowMap.Place::row)
                                    .containsExactlyElementsOf(model.values());
                        }
                    }
                    assertThat(map.sorted())
                            .extracting(RowMap.Place::row)
                            .containsExactlyElementsOf(model.values());
                    assertThat(map.rows()).containsExactlyInAnyOrderElementsOf(model.values());
                });
    }

    private static byte[] key(SplittableRandom random) {
        byte[] key = new byte[random.nextInt(12)];
        for (int i = 0; i < key.length; i++) {
            key[i] = DIGITS[random.nextInt(DIGITS.length)];
        }
        return key;
    }
}
