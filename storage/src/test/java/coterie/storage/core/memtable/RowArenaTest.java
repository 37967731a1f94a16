package coterie.storage.core.memtable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.storage.memory.HeapCost;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RowArenaTest {

    private static final int MIB = 1 << 20;
    private static final byte[] KEY = {1, 2, 3};

    private final RowArena arena = new RowArena();

    /** Adds a row, and returns the array that stores it. */
    private byte[] addRowAndGetChunk(int valueBytes) {
        return Objects.requireNonNull(arena.value(arena.add(KEY, ByteBuffer.allocate(valueBytes))))
                .array();
    }

    @Test
    void storesACopyOfValuesOfAnyLength() {
        Random random = new Random(1);
        List<byte[]> added = new ArrayList<>();
        List<Long> addresses = new ArrayList<>();
        for (int length : new int[] {0, 1, 16_000, 17_000, MIB, 2 * MIB, 3 * MIB, 7, 70_000}) {
            byte[] bytes = new byte[length + 9];
            random.nextBytes(bytes);
            added.add(Arrays.copyOfRange(bytes, 5, 5 + length));
            addresses.add(arena.add(KEY, ByteBuffer.wrap(bytes, 5, length)));
            Arrays.fill(bytes, (byte) 0);
        }
        assertThat(addresses).doesNotContain(RowArena.NONE);
        for (int i = 0; i < addresses.size(); i++) {
            assertThat(arena.key(addresses.get(i))).isEqualTo(KEY);
            assertThat(arena.value(addresses.get(i))).isEqualTo(ByteBuffer.wrap(added.get(i)));
        }
    }

    @Test
    void smallRowsShareChunksThatGrowToTheMaximumSize() {
        SortedSet<Integer> lengths = new TreeSet<>();
        for (int i = 0; i < 40_000; i++) {
            lengths.add(addRowAndGetChunk(1_000).length);
        }
        assertThat(lengths.first()).isEqualTo(64 << 10);
        assertThat(lengths.last()).isEqualTo(RowArena.MAX_CHUNK_BYTES);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 16_384, 300_000, 1_500_000})
    void unusedChunkSpaceIsBounded(int length) {
        Set<byte[]> arrays = Collections.newSetFromMap(new IdentityHashMap<>());
        long allocated = 0;
        while (arena.bytes() < 32 * MIB) {
            byte[] chunk = addRowAndGetChunk(length);
            allocated += arrays.add(chunk) ? HeapCost.ofArray(chunk.length) : 0;
            assertThat(allocated).isBetween(arena.bytes(), arena.bytes() * 3 / 2 + (64 << 10));
        }
    }

    @Test
    void replacementLargerThanTheRowsCapacityIsRejected() {
        long row = arena.add(KEY, ByteBuffer.allocate(1));

        assertThatThrownBy(() ->
                        arena.replace(row, ByteBuffer.allocate(2 + RowArena.VALUE_HEADROOM_BYTES)))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
