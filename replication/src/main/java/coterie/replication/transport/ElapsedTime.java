package coterie.replication.transport;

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
    private static final int LINUX = 7;

    /** {@code CLOCK_MONOTONIC_RAW}, which goes on in sleep there. */
    private static final int MACOS = 4;

    private static final int NONE = -1;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private static final int CLOCK = clockOf(System.getProperty("os.name", ""));
    private static final @Nullable MethodHandle READ = CLOCK == NONE ? null : reader();

    /** Where the system writes its {@code timespec}: two numbers, of seconds and nanoseconds. */
    private static final ThreadLocal<MemorySegment> TIME =
            ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(ValueLayout.JAVA_LONG, 2));

    private ElapsedTime() {}

    static int clockOf(String system) {
        String name = system.toLowerCase(Locale.ROOT);
        if (name.startsWith("linux")) {
            return LINUX;
        }
        return name.startsWith("mac") ? MACOS : NONE;
    }

    @SuppressWarnings("restricted") // the launcher grants native access, which LMDB needs as well
    private static @Nullable MethodHandle reader() {
        Linker linker = Linker.nativeLinker();
        FunctionDescriptor signature =
                FunctionDescriptor.of(
                        ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS);
        return linker.defaultLookup()
                .find("clock_gettime")
                .map(at -> linker.downcallHandle(at, signature, Linker.Option.critical(false)))
                .orElse(null);
    }

    /** In nanoseconds; from any thread. */
    public static long nanos() {
        if (READ == null) {
            return System.nanoTime();
        }
        MemorySegment time = TIME.get();
        int failure;
        try {
            failure = (int) READ.invokeExact(CLOCK, time);
        } catch (Throwable impossible) {
            throw new IllegalStateException("clock_gettime cannot be called", impossible);
        }
        if (failure != 0) {
            throw new IllegalStateException("the system has no clock " + CLOCK);
        }
        return time.getAtIndex(ValueLayout.JAVA_LONG, 0) * NANOS_PER_SECOND
                + time.getAtIndex(ValueLayout.JAVA_LONG, 1);
    }
}
