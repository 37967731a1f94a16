package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class PageFaultsTest {
    private static final int BYTES = 1 << 20;
    private static final int POSIX_FADV_DONTNEED = 4;

    @TempDir Path directory;

    // Little code runs between two checks, because loading code could cause page faults too.

    @Test
    void readingUncachedPageCountsAsFault() throws Throwable {
        MappedByteBuffer mapped = mapUncachedFile();
        boolean faultedBefore = PageFaults.hasFaultedSinceLastCheck();
        byte first = mapped.get(BYTES / 2);
        boolean faultedAfter = PageFaults.hasFaultedSinceLastCheck();
        byte second = mapped.get(BYTES / 2);
        boolean faultedOnSecondRead = PageFaults.hasFaultedSinceLastCheck();
        assertThat(faultedAfter)
                .as("fault on the first read (earlier fault: %s)", faultedBefore)
                .isTrue();
        assertThat(faultedOnSecondRead).as("fault on the second read").isFalse();
        assertThat(first).isEqualTo(second).isEqualTo((byte) 1);
    }

    @Test
    void faultsOfOtherThreadsAreNotCounted() throws Throwable {
        MappedByteBuffer mapped = mapUncachedFile();
        Thread other = Thread.ofPlatform().unstarted(() -> mapped.get(BYTES / 2));
        boolean faultedBefore = PageFaults.hasFaultedSinceLastCheck();
        other.start();
        other.join();
        boolean faultedAfter = PageFaults.hasFaultedSinceLastCheck();
        assertThat(faultedAfter)
                .as("fault on this thread (earlier fault: %s)", faultedBefore)
                .isFalse();
    }

    private MappedByteBuffer mapUncachedFile() throws Throwable {
        assumeFalse(Files.getFileStore(directory).type().equals("tmpfs"));
        Path file = directory.resolve("file");
        byte[] ones = new byte[BYTES];
        Arrays.fill(ones, (byte) 1);
        Files.write(file, ones);
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            channel.force(true);
            evictFromPageCache(file);
            return channel.map(FileChannel.MapMode.READ_ONLY, 0, BYTES);
        }
    }

    /** The file must be synced first, because the kernel evicts only clean pages. */
    private static void evictFromPageCache(Path file) throws Throwable {
        try (Arena arena = Arena.ofConfined()) {
            int descriptor =
                    (int)
                            function("open", ValueLayout.ADDRESS, ValueLayout.JAVA_INT)
                                    .invokeExact(arena.allocateFrom(file.toString()), 0);
            assertThat(descriptor).isNotNegative();
            int adviseStatus =
                    (int)
                            function(
                                            "posix_fadvise",
                                            ValueLayout.JAVA_INT,
                                            ValueLayout.JAVA_LONG,
                                            ValueLayout.JAVA_LONG,
                                            ValueLayout.JAVA_INT)
                                    .invokeExact(descriptor, 0L, 0L, POSIX_FADV_DONTNEED);
            assertThat(adviseStatus).isZero();
            int closeStatus = (int) function("close", ValueLayout.JAVA_INT).invokeExact(descriptor);
            assertThat(closeStatus).isZero();
        }
    }

    @SuppressWarnings("restricted") // the build already enables native access for LMDB
    private static MethodHandle function(String name, ValueLayout... parameters) {
        Linker linker = Linker.nativeLinker();
        MemorySegment function = linker.defaultLookup().find(name).orElseThrow();
        return linker.downcallHandle(
                function, FunctionDescriptor.of(ValueLayout.JAVA_INT, parameters));
    }
}
