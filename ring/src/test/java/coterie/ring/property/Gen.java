package coterie.ring.property;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator.SplittableGenerator;

/**
 * Makes examples of {@code T} from randomness. A generator made of others gives each its own fork
 * of the randomness ({@link SplittableGenerator#split()}), so that a change of one part leaves the
 * others as they were.
 *
 * @param <T> what is made
 */
@FunctionalInterface
public interface Gen<T> {

    /** One example; equal randomness makes equal examples. */
    T generate(SplittableGenerator random);

    /** What the function makes of each example. */
    default <U> Gen<U> map(Function<? super T, ? extends U> function) {
        return random -> function.apply(generate(random));
    }

    /** What the generator that the function picks for each example makes. */
    default <U> Gen<U> flatMap(Function<? super T, Gen<U>> function) {
        return random -> function.apply(generate(random.split())).generate(random.split());
    }

    /** Integers, both ends among them. */
    static Gen<Integer> ints(int min, int max) {
        return random -> (int) random.nextLong(min, max + 1L);
    }

    /** Any 64-bit number. */
    static Gen<Long> longs() {
        return SplittableGenerator::nextLong;
    }

    /** Arrays of any bytes. */
    static Gen<byte[]> bytes(int minLength, int maxLength) {
        return random -> {
            byte[] bytes = new byte[ints(minLength, maxLength).generate(random)];
            random.nextBytes(bytes);
            return bytes;
        };
    }

    /** Texts of the characters of an alphabet. */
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

    /** One of these. */
    static <T> Gen<T> oneOf(List<? extends T> choices) {
        return random -> choices.get(random.nextInt(choices.size()));
    }

    /** Lists of what the generator makes. */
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
