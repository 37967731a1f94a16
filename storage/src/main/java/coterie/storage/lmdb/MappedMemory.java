package coterie.storage.lmdb;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;

/**
 * Accesses memory-mapped files through the C library. A thread that has a page fault in Java code
 * cannot reach a safepoint, so a hung disk would stop the whole JVM at its next garbage collection.
 * In native code, it stops only that thread.
 */
final class MappedMemory {

    private static final MethodHandle MINCORE =
            function("mincore", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG));
    private static final MethodHandle MADVISE =
            function("madvise", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
    private static final MethodHandle MEMCPY =
            function("memcpy", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

    private static final boolean IS_LINUX = System.getProperty("os.name").equals("Linux");
    private static final int MADV_POPULATE_READ = 22;

    /** The operating system's page size. */
    static final int PAGE_BYTES = pageBytes();

    /** Whether {@link #isResident} works. A system call filter may forbid it. */
    static final boolean CAN_CHECK_RESIDENCY = probeMincore();

    private MappedMemory() {}

    private static boolean probeMincore() {
        try (Arena arena = Arena.ofConfined()) {
            long page = arena.allocate(PAGE_BYTES, PAGE_BYTES).address();
            if (mincore(page, PAGE_BYTES, page)) {
                return true;
            }
        }
        System.getLogger(MappedMemory.class.getName())
                .log(
                        System.Logger.Level.WARNING,
                        "the system call mincore is not available, so a read that waits for the disk"
                                + " delays other requests. Allow it in the seccomp profile, or in"
                                + " systemd's SystemCallFilter");
        return false;
    }

    private static boolean mincore(long address, long bytes, long resultAddress) {
        try {
            return (int) MINCORE.invokeExact(address, bytes, resultAddress) == 0;
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    @SuppressWarnings("restricted") // native access is already enabled for LMDB
    private static MethodHandle function(String name, FunctionDescriptor type) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type);
    }

    private static int pageBytes() {
        try {
            return (int) function("getpagesize", FunctionDescriptor.of(JAVA_INT)).invokeExact();
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** The address of a direct buffer's position. */
    static long addressOf(ByteBuffer buffer) {
        return MemorySegment.ofBuffer(buffer).address();
    }

    /** The address range, which the caller must not use once it is unmapped. */
    @SuppressWarnings("restricted") // native access is already enabled for LMDB
    static MemorySegment range(long address, long bytes) {
        return MemorySegment.ofAddress(address).reinterpret(bytes);
    }

    /**
     * Whether a range is mapped, and all of it is in the page cache.
     *
     * @param scratch a direct buffer of any size
     */
    static boolean isResident(long address, long bytes, ByteBuffer scratch, long scratchAddress) {
        long step = (long) scratch.capacity() * PAGE_BYTES;
        for (long from = address & -PAGE_BYTES; from < address + bytes; from += step) {
            long length = Math.min(step, address + bytes - from);
            if (!mincore(from, length, scratchAddress)) {
                return false;
            }
            for (int page = 0; page < Math.ceilDiv(length, PAGE_BYTES); page++) {
                if ((scratch.get(page) & 1) == 0) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Loads a buffer's pages on Linux 5.14 and later. An error shows when the buffer is read. */
    static void load(ByteBuffer buffer) {
        if (IS_LINUX) {
            long address = addressOf(buffer);
            long from = address & -PAGE_BYTES;
            try {
                int _ =
                        (int)
                                MADVISE.invokeExact(
                                        from,
                                        address - from + buffer.remaining(),
                                        MADV_POPULATE_READ);
            } catch (Throwable e) {
                throw new AssertionError(e);
            }
        }
    }

    /**
     * Even a write to a cached page can wait for the disk: for its write-back, or for a journal.
     */
    static void copy(long fromAddress, long toAddress, long bytes) {
        try {
            long _ = (long) MEMCPY.invokeExact(toAddress, fromAddress, bytes);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }
}
