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

    /** The calling thread's. */
    private static final int RUSAGE_THREAD = 1;

    /** Of struct rusage, where a long has 64 bits. */
    private static final long RUSAGE_BYTES = 144;

    /** Where {@code ru_majflt} begins in it. */
    private static final long MAJOR_FAULTS_OFFSET = 72;

    private static final @Nullable MethodHandle GETRUSAGE = getrusage();

    private static final ThreadLocal<PageFaults> PER_THREAD =
            ThreadLocal.withInitial(PageFaults::new);

    private final MemorySegment usage = Arena.ofAuto().allocate(RUSAGE_BYTES, Long.BYTES);
    private long faultCount;

    private PageFaults() {}

    @SuppressWarnings("restricted") // native access is granted to all, for LMDB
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
     * Whether the calling thread had to wait since it last asked, or may have where the system does
     * not tell. Takes less than a microsecond.
     */
    static boolean hasFaultedSinceLastCheck() {
        return GETRUSAGE == null || PER_THREAD.get().hasCountIncreased(GETRUSAGE);
    }

    private boolean hasCountIncreased(MethodHandle getrusage) {
        int status;
        try {
            status = (int) getrusage.invokeExact(RUSAGE_THREAD, usage);
        } catch (Throwable e) {
            throw new AssertionError("a call of getrusage throws nothing", e);
        }
        if (status != 0) {
            return true;
        }
        long previousCount = faultCount;
        faultCount = usage.get(ValueLayout.JAVA_LONG, MAJOR_FAULTS_OFFSET);
        return faultCount > previousCount;
    }
}
