package coterie.cli.backup.store;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import coterie.ring.await.Await;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.condition.OS;

/** Runs code to which file permissions apply, even if the tests run as root on Linux. */
final class Unprivileged {

    private static final int CAPABILITY_VERSION_3 = 0x2008_0522;

    /** The effective, permitted and inheritable sets, of two words each. */
    private static final int CAPABILITY_WORDS = 6;

    private Unprivileged() {}

    /** Capabilities belong to a thread, so a new thread drops them without affecting the others. */
    static Throwable failureOf(ThrowingCallable action) {
        ThrowingCallable unprivileged =
                () -> {
                    if (OS.LINUX.isCurrentOs()) {
                        dropCapabilities();
                    }
                    action.call();
                };
        FutureTask<Throwable> failure = new FutureTask<>(() -> catchThrowable(unprivileged));
        Thread.ofPlatform().start(failure);
        return Await.result(failure);
    }

    @SuppressWarnings("restricted") // native access is already enabled for LMDB
    private static void dropCapabilities() throws Throwable {
        Linker linker = Linker.nativeLinker();
        MethodHandle capset =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("capset"),
                        FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment thisThread = arena.allocateFrom(JAVA_INT, CAPABILITY_VERSION_3, 0);
            MemorySegment none = arena.allocate(JAVA_INT, CAPABILITY_WORDS);
            assertThat((int) capset.invokeExact(thisThread, none)).isZero();
        }
    }
}
