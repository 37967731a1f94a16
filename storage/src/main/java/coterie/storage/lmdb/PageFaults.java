package coterie.storage.lmdb;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a thread has waited for the disk to read a memory-mapped page, from its count of
 * <em>major page faults</em> in getrusage(2). Elapsed time alone is not enough, because a preempted
 * thread is also slow.
 *
 * <p>Linux counts faults per thread. On other systems, this class always reports that the thread
 * may have waited.
 */
final class PageFaults {

    /** Selects the statistics of the calling thread. */
    private static final int RUSAGE_THREAD = 1;

    /** The size of {@code struct rusage} on 64-bit systems. */
    private static final long RUSAGE_BYTES = 144;

    /** The offset of {@code ru_majflt} in {@code struct rusage}. */
    private static final long MAJOR_FAULTS_OFFSET = 72;

    private static final @Nullable MethodHandle GETRUSAGE = getrusage();

    private static final ThreadLocal<PageFaults> PER_THREAD =
            ThreadLocal.withInitial(PageFaults::new);

    private final MemorySegment usage = Arena.ofAuto().allocate(RUSAGE_BYTES, Long.BYTES);
    private long faultCount;

    private PageFaults() {}

    @SuppressWarnings("restricted") // native access is already enabled for LMDB
    private static @Nullable MethodHandle getrusage() {
        boolean isLinux =
                System.getProperty("os.name").toLowerCase(Locale.ROOT).contains("linux")
                        && ValueLayout.ADDRESS.byteSize() == Long.BYTES;
        if (!isLinux) {
            return null;
        }
        Linker linker = Linker.nativeLinker();
        return linker.defaultLookup()
                .find("getrusage")
                .map(function ->
                        linker.downcallHandle(
                                function,
                                FunctionDescriptor.of(
                                        ValueLayout.JAVA_INT,
                                        ValueLayout.JAVA_INT,
                                        ValueLayout.ADDRESS),
                                Linker.Option.critical(false)))
                .orElse(null);
    }

    /**
     * Whether the calling thread has had a major page fault since its last call. Always true if the
     * system does not report faults. Takes less than a microsecond.
     */
    static boolean hasFaultedSinceLastCheck() {
        return GETRUSAGE == null || PER_THREAD.get().hasCountIncreased(GETRUSAGE);
    }

    private boolean hasCountIncreased(MethodHandle getrusage) {
        int status;
        try {
            status = (int) getrusage.invokeExact(RUSAGE_THREAD, usage);
        } catch (Throwable e) {
            throw new AssertionError("unexpected exception from getrusage(2)", e);
        }
        if (status != 0) {
            return true;
        }
        long previousCount = faultCount;
        faultCount = usage.get(ValueLayout.JAVA_LONG, MAJOR_FAULTS_OFFSET);
        return faultCount > previousCount;
    }
}
