package coterie.node.admission;

/**
 * The unit in which requests are compared: about the time that one key of a listing or one entry of
 * a map takes. The figures need only be right within a factor of two or three.
 */
public final class Work {

    /** A request for one small key. */
    public static final int REQUEST = 16;

    /** One of many keys in a request, which share their messages. */
    public static final int KEY = 8;

    private static final int BYTES_PER_UNIT = 256;

    private Work() {}

    public static long ofBytes(long bytes) {
        return bytes / BYTES_PER_UNIT;
    }
}
