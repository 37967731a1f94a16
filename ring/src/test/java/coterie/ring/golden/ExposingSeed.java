package coterie.ring.golden;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;

/**
 * Finds a seed with which a simulation detects a planted fault, or reaches a rare event. Each
 * module stores the seeds that were found, so the search is repeated only after the simulation has
 * changed.
 */
public final class ExposingSeed {

    private static final Path FILE = Path.of("src/test/exposing-seeds.properties");

    private ExposingSeed() {}

    /**
     * Tries the stored seed, and then all from 1 to {@code lastSeed}.
     *
     * @param fault the key of the stored seed
     * @param assertPassesWithoutFault runs the seed that was found without the fault. That run
     *     fails if the product has the same bug
     * @throws AssertionError if no seed exposes the fault
     */
    public static long find(
            String fault,
            long lastSeed,
            LongPredicate isExposed,
            LongConsumer assertPassesWithoutFault) {
        long seed = search(fault, lastSeed, isExposed);
        assertThatCode(() -> assertPassesWithoutFault.accept(seed))
                .as("seed %d without %s", seed, fault)
                .doesNotThrowAnyException();
        return seed;
    }

    private static long search(String fault, long lastSeed, LongPredicate isExposed) {
        long stored = storedSeed(fault);
        if (stored <= lastSeed && isExposed.test(stored)) {
            return stored;
        }
        for (long seed = 1; seed <= lastSeed; seed++) {
            if (seed != stored && isExposed.test(seed)) {
                System.out.println(
                        "To skip this search, store in " + FILE + ": " + fault + "=" + seed);
                return seed;
            }
        }
        throw new AssertionError("none of " + lastSeed + " seeds exposes " + fault);
    }

    private static long storedSeed(String fault) {
        Properties seeds = new Properties();
        try (Reader reader = Files.newBufferedReader(FILE)) {
            seeds.load(reader);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Long.parseLong(seeds.getProperty(fault, "1"));
    }
}
