package coterie.cluster.transport;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A monotonic clock that keeps running while the machine is suspended.
 *
 * <p>{@link System#nanoTime} stops during suspend on Linux and macOS. Two members that slept for
 * hours and woke together would consider their ring leases valid, and serve requests with an
 * obsolete ring. On other systems {@code nanoTime} is used directly; on Windows it keeps running. A
 * virtual machine cannot detect that its host paused it, because all its clocks stop.
 */
public final class ElapsedTime {

    /** {@code CLOCK_BOOTTIME}. */
    private static final int LINUX_CLOCK_ID = 7;

    /** {@code CLOCK_MONOTONIC_RAW}, which on macOS keeps running during sleep. */
    private static final int MACOS_CLOCK_ID = 4;

    private static final int NO_CLOCK_ID = -1;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private static final int CLOCK_ID = clockIdOf(System.getProperty("os.name", ""));
    private static final @Nullable MethodHandle CLOCK_GETTIME =
            CLOCK_ID == NO_CLOCK_ID ? null : linkClockGettime();

    /** The output buffer for {@code clock_gettime}: seconds and nanoseconds. */
    private static final ThreadLocal<MemorySegment> TIMESPEC =
            ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(ValueLayout.JAVA_LONG, 2));

    private ElapsedTime() {}

    static int clockIdOf(String osName) {
        String name = osName.toLowerCase(Locale.ROOT);
        if (name.startsWith("linux")) {
            return LINUX_CLOCK_ID;
        }
        return name.startsWith("mac") ? MACOS_CLOCK_ID : NO_CLOCK_ID;
    }

    @SuppressWarnings("restricted") // the launcher grants native access, which LMDB needs as well
    private static @Nullable MethodHandle linkClockGettime() {
        Linker linker = Linker.nativeLinker();
        FunctionDescriptor signature =
                FunctionDescriptor.of(
                        ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS);
        return linker.defaultLookup()
                .find("clock_gettime")
                .map(address ->
                        linker.downcallHandle(address, signature, Linker.Option.critical(false)))
                .orElse(null);
    }

    /** Thread-safe. */
    public static long nanos() {
        if (CLOCK_GETTIME == null) {
            return System.nanoTime();
        }
        MemorySegment time = TIMESPEC.get();
        int returnCode;
        try {
            returnCode = (int) CLOCK_GETTIME.invokeExact(CLOCK_ID, time);
        } catch (Throwable impossible) {
            throw new IllegalStateException("clock_gettime cannot be called", impossible);
        }
        if (returnCode != 0) {
            throw new IllegalStateException("the system has no clock " + CLOCK_ID);
        }
        return time.getAtIndex(ValueLayout.JAVA_LONG, 0) * NANOS_PER_SECOND
                + time.getAtIndex(ValueLayout.JAVA_LONG, 1);
    }
}
