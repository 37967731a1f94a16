package coterie.cli.testkit;

import java.util.SplittableRandom;

/** Values for tests that fill a disk, which repeated characters would not. */
public final class RandomText {
    private RandomText() {}

    /** Returns ASCII text that compresses to about three quarters of its length. */
    public static String of(int length) {
        return new String(new SplittableRandom(1).ints(length, 'A', 'z').toArray(), 0, length);
    }
}
