package coterie.storage.lmdb.page;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Accesses memory-mapped files through the C library. A thread that has a page fault in Java code
 * cannot reach a safepoint, so a hung disk would stop the whole JVM at its next garbage collection.
 * In native code, it stops only that thread.
 */
public final class MappedMemory {

    private static final MethodHandle MINCORE =
            function("mincore", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG));
    private static final MethodHandle MADVISE =
            function("madvise", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
    private static final MethodHandle MLOCK =
            function("mlock", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG));
    private static final MethodHandle MMAP =
            function(
                    "mmap",
                    FunctionDescriptor.of(
                            JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT,
                            JAVA_LONG));

    public static final boolean IS_LINUX = System.getProperty("os.name").equals("Linux");
    private static final int MADV_POPULATE_READ = 22;
    private static final int MADV_WILLNEED = 3;
    private static final int PROT_READ_WRITE = 3;
    private static final int MAP_PRIVATE_FIXED_ANONYMOUS = 0x32;

    /**
     * The most that one request asks the kernel to load. Linux ignores the part of a request that
     * exceeds the device's read-ahead size, and this is the default of that size.
     */
    private static final int MAX_REQUEST_BYTES = 128 << 10;

    /** The operating system's page size. */
    public static final int PAGE_BYTES = pageBytes();

    /** Whether {@link #isResident} works. A system call filter may forbid it. */
    public static final boolean CAN_CHECK_RESIDENCY = probeMincore();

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
    public static MethodHandle function(String name, FunctionDescriptor type) {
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
    public static long addressOf(ByteBuffer buffer) {
        return MemorySegment.ofBuffer(buffer).address();
    }

    /** The address range, which the caller must not use once it is unmapped. */
    @SuppressWarnings("restricted") // native access is already enabled for LMDB
    public static MemorySegment range(long address, long bytes) {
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

    /**
     * Loads a range on Linux 5.14 and later, and returns whether that has succeeded. Other systems
     * only begin to read it.
     */
    static boolean tryLoad(long address, long bytes) {
        // Request the whole range first, because MADV_POPULATE_READ alone would read its pages one
        // after another.
        if (bytes > PAGE_BYTES || !IS_LINUX) {
            startLoading(address, bytes);
        }
        return IS_LINUX && madvise(address, bytes, MADV_POPULATE_READ);
    }

    /** Begins to read a range. If that fails, the pages just stay absent. */
    static void startLoading(long address, long bytes) {
        for (long done = 0; done < bytes; done += MAX_REQUEST_BYTES) {
            var _ =
                    madvise(
                            address + done,
                            Math.min(MAX_REQUEST_BYTES, bytes - done),
                            MADV_WILLNEED);
        }
    }

    private static boolean madvise(long address, long bytes, int advice) {
        long from = address & -PAGE_BYTES;
        try {
            return (int) MADVISE.invokeExact(from, address - from + bytes, advice) == 0;
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Returns the ranges at which this process has mapped a file, or the files in a directory. The
     * list is empty on systems other than Linux.
     */
    public static List<MemorySegment> mapsOf(Path path) throws IOException {
        Path maps = Path.of("/proc/self/maps");
        if (!IS_LINUX || !Files.isReadable(maps)) {
            return List.of();
        }
        String name = " " + path.toRealPath();
        String prefix = name + "/";
        return new String(
                        Files.readAllBytes(maps),
                        Charset.forName(System.getProperty("sun.jnu.encoding")))
                .lines()
                .filter(line -> line.endsWith(name) || line.contains(prefix))
                .map(line -> {
                    String[] fields = line.split("[- ]", 3);
                    long start = Long.parseUnsignedLong(fields[0], 16);
                    return range(start, Long.parseUnsignedLong(fields[1], 16) - start);
                })
                .toList();
    }

    /** Keeps a range from being evicted, as far as {@code ulimit -l} allows. */
    public static void keepResident(MemorySegment map) {
        try {
            int _ = (int) MLOCK.invokeExact(map.address(), map.byteSize());
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Replaces a file's map with zeroed anonymous memory at the same address. If that fails, the
     * file stays mapped.
     */
    public static void replaceWithPrivateMemory(MemorySegment map) {
        try {
            long _ =
                    (long)
                            MMAP.invokeExact(
                                    map.address(),
                                    map.byteSize(),
                                    PROT_READ_WRITE,
                                    MAP_PRIVATE_FIXED_ANONYMOUS,
                                    -1,
                                    0L);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }
}
