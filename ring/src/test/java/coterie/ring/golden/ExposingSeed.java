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
import java.util.stream.Stream;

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
                report(fault, seed);
                return seed;
            }
        }
        throw new AssertionError("none of " + lastSeed + " seeds exposes " + fault);
    }

    /** Synchronized, because the tests of a module share the file. */
    private static synchronized void report(String fault, long seed) {
        if (!Boolean.getBoolean("golden.rewrite")) {
            System.out.println("To skip the search for " + fault + ", use -Dgolden.rewrite=true");
            return;
        }
        try {
            Stream<String> others =
                    Files.readAllLines(FILE).stream().filter(line -> !line.startsWith(fault + "="));
            Files.write(
                    FILE, Stream.concat(others, Stream.of(fault + "=" + seed)).sorted().toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static synchronized long storedSeed(String fault) {
        Properties seeds = new Properties();
        try (Reader reader = Files.newBufferedReader(FILE)) {
            seeds.load(reader);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Long.parseLong(seeds.getProperty(fault, "1"));
    }
}
