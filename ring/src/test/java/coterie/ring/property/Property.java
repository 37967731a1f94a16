package coterie.ring.property;

import java.util.Locale;
import java.util.SplittableRandom;

/**
 * A minimal runner for property-based tests, which checks an assertion on generated examples.
 * Usage: {@code Property.forAll(1_000, Gen.ints(0, 9), digit -> assertThat(digit).isLessThan(10))}.
 */
public final class Property {

    /** The system property that selects a single example by its hexadecimal seed. */
    public static final String SEED = "property.seed";

    private static final long FIRST_SEED = Long.getLong("seeds.first", 0xC0_7E_21EL);

    /** The share of each property's examples that is checked. The long tier checks all. */
    private static final int PERCENT = Integer.getInteger("property.percent", 20);

    private Property() {}

    /**
     * An assertion that must hold for every example.
     *
     * @param <T> the type of the examples
     */
    @FunctionalInterface
    public interface PropertyCheck<T> {

        /** Checks one example, and throws an exception or an {@link AssertionError} if it fails. */
        void check(T example) throws Exception;
    }

    /**
     * Checks the assertion on this tier's share of the examples, which are the same on every run.
     * If {@value #SEED} is set, checks only that example.
     *
     * @throws AssertionError if an example fails; the message includes the example and how to rerun
     *     it
     */
    public static <T> void forAll(int examples, Gen<T> gen, PropertyCheck<? super T> assertion) {
        String fixedSeed = System.getProperty(SEED);
        if (fixedSeed != null) {
            check(Long.parseUnsignedLong(fixedSeed, 16), gen, assertion);
            return;
        }
        SplittableRandom seeds = new SplittableRandom(FIRST_SEED);
        for (int i = 0; i < share(examples); i++) {
            check(seeds.nextLong(), gen, assertion);
        }
    }

    /** Scales the size of a random search, or what it must cover, to the current tier. */
    public static int share(int fullSize) {
        return Math.toIntExact(Math.ceilDiv((long) fullSize * PERCENT, 100));
    }

    // Also catches {@link AssertionError}, which is what AssertJ throws.
    @SuppressWarnings("CatchingUnchecked")
    private static <T> void check(long seed, Gen<T> gen, PropertyCheck<? super T> assertion) {
        T example = gen.generate(new SplittableRandom(seed));
        try {
            assertion.check(example);
        } catch (Exception | AssertionError failure) {
            String text = String.valueOf(example);
            throw new AssertionError(
                    String.format(
                            Locale.ROOT,
                            "%s%nexample: %s%nrun it alone with -D%s=%016x",
                            failure.getMessage(),
                            text.length() <= 2_000 ? text : text.substring(0, 2_000) + "…",
                            SEED,
                            seed),
                    failure);
        }
    }
}
