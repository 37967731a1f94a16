package coterie.cluster.testkit;

import java.util.Iterator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * A range of simulation seeds that includes both ends.
 *
 * @param isStandard false if a property has selected the range. A test requires rare events and
 *     averages only of its standard seeds, so that any one seed can be repeated
 */
public record Seeds(long first, long last, boolean isStandard) implements Iterable<Long> {

    private static final Pattern RANGE = Pattern.compile("(\\d{1,18})(?:\\.\\.(\\d{1,18}))?");

    public Seeds(long first, long last) {
        this(first, last, true);
    }

    /**
     * The seeds of a long-running test: the range in {@code -Dseeds=FIRST..LAST}, or by default
     * {@code count} seeds, which start at {@code -Dseeds.first} or at 1.
     */
    public static Seeds fromPropertyOrFirst(long count) {
        long first = parse(System.getProperty("seeds.first", "1")).first();
        Seeds seeds = parse(System.getProperty("seeds", first + ".." + (first + count - 1)));
        return new Seeds(seeds.first, seeds.last, seeds.first == 1 && seeds.last == count);
    }

    /** Parses {@code FIRST..LAST}, or a single seed. */
    public static Seeds parse(String text) {
        Matcher range = RANGE.matcher(text);
        if (range.matches()) {
            long first = Long.parseLong(range.group(1));
            long last = range.group(2) == null ? first : Long.parseLong(range.group(2));
            if (first <= last) {
                return new Seeds(first, last);
            }
        }
        throw new IllegalArgumentException(
                "'" + text + "' is not a range of seeds as 1..1000, or one seed");
    }

    /** Returns the range that starts directly after this range, and ends at {@code end}. */
    public Seeds nextRangeEndingAt(long end) {
        return new Seeds(last + 1, end);
    }

    /**
     * Whether a test runs this seed twice to check determinism: the first, and every tenth after
     * it.
     */
    public boolean isReplayed(long seed) {
        return (seed - first) % 10 == 0;
    }

    public long count() {
        return last - first + 1;
    }

    public LongStream stream() {
        return LongStream.rangeClosed(first, last);
    }

    @Override
    public String toString() {
        return first + ".." + last;
    }

    @Override
    public Iterator<Long> iterator() {
        return stream().iterator();
    }
}
