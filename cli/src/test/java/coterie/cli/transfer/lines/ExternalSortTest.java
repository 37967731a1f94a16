package coterie.cli.transfer.lines;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the sort in memory, with runs that exceed a buffer, and with several levels of runs. */
class ExternalSortTest {

    @ParameterizedTest
    @CsvSource({"0, 1, 0", "500, 1000000, 0", "5000, 500000, 2", "64, 1, 1", "4162, 1, 4"})
    void entriesAreSortedWithFewOpenFilesThatHaveNoName(
            int count, int memoryBytes, int openFiles, @TempDir Path directory) throws IOException {
        SplittableRandom random = new SplittableRandom(count);
        List<byte[]> expected = new ArrayList<>();
        try (ExternalSort sort = new ExternalSort(directory, memoryBytes)) {
            while (expected.size() < count) {
                byte[] entry = new byte[random.nextInt(1, 430)];
                random.nextBytes(entry);
                expected.add(entry);
                sort.add(entry);
            }
            assertThat(sort.openFiles()).isEqualTo(openFiles);
            assertThat(directory).isEmptyDirectory();

            expected.sort(Arrays::compareUnsigned);
            ExternalSort.Cursor sorted = sort.sorted();
            for (byte[] entry : expected) {
                assertThat(sorted.next()).isEqualTo(entry);
            }
            assertThat(sorted.next()).isNull();
        }
    }
}
