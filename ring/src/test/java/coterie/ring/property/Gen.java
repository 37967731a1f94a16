package coterie.ring.property;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator.SplittableGenerator;

/**
 * A generator of random test values. A composite generator gives each part its own random stream
 * ({@link SplittableGenerator#split()}), so that changing one part does not affect the others.
 *
 * @param <T> the type of the generated values
 */
@FunctionalInterface
public interface Gen<T> {

    /** Generates one value. The same random seed gives the same value. */
    T generate(SplittableGenerator random);

    default <U> Gen<U> map(Function<? super T, ? extends U> function) {
        return random -> function.apply(generate(random));
    }

    /** Uses each generated value to select the generator of the result. */
    default <U> Gen<U> flatMap(Function<? super T, Gen<U>> function) {
        return random -> function.apply(generate(random.split())).generate(random.split());
    }

    /** Generates integers from {@code min} to {@code max}, inclusive. */
    static Gen<Integer> ints(int min, int max) {
        return random -> (int) random.nextLong(min, max + 1L);
    }

    static Gen<Long> longs() {
        return SplittableGenerator::nextLong;
    }

    static Gen<byte[]> bytes(int minLength, int maxLength) {
        return random -> {
            byte[] bytes = new byte[ints(minLength, maxLength).generate(random)];
            random.nextBytes(bytes);
            return bytes;
        };
    }

    /** Generates strings from the alphabet's characters. */
    static Gen<String> texts(String alphabet, int minLength, int maxLength) {
        return random -> {
            StringBuilder text = new StringBuilder();
            for (int remaining = ints(minLength, maxLength).generate(random);
                    remaining > 0;
                    remaining--) {
                text.append(alphabet.charAt(random.nextInt(alphabet.length())));
            }
            return text.toString();
        };
    }

    /** Picks one of the choices at random. */
    static <T> Gen<T> oneOf(List<? extends T> choices) {
        return random -> choices.get(random.nextInt(choices.size()));
    }

    static <T> Gen<List<T>> lists(Gen<T> elements, int minSize, int maxSize) {
        return random -> {
            List<T> list = new ArrayList<>();
            for (int remaining = ints(minSize, maxSize).generate(random.split());
                    remaining > 0;
                    remaining--) {
                list.add(elements.generate(random.split()));
            }
            return List.copyOf(list);
        };
    }
}
