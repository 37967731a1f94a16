package coterie.cli.data.lock;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** Process-control system calls of 64-bit Linux for which Java has no API. */
final class LinuxProcess {

    private static final int PR_SET_CHILD_SUBREAPER = 36;
    private static final int WNOHANG = 1;
    private static final int SIG_IGN = 1;

    /** ABRT, USR1, ALRM, STKFLT, XCPU, VTALRM, PROF, IO, PWR and SYS. The JVM uses the others. */
    private static final int[] FATAL_SIGNALS = {6, 10, 14, 16, 24, 26, 27, 29, 30, 31};

    /** The C library and the JDK reserve the real-time signals outside this range. */
    private static final int FIRST_REAL_TIME_SIGNAL = 35;

    private static final int LAST_REAL_TIME_SIGNAL = 61;

    private static final Map<String, MethodHandle> FUNCTIONS = new ConcurrentHashMap<>();

    private LinuxProcess() {}

    /** Makes this process the parent of its orphaned descendants. Returns whether that worked. */
    static boolean adoptOrphans() {
        return System.getProperty("os.name", "").equals("Linux")
                && call("prctl", PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0;
    }

    /** Keeps signals that bypass the shutdown hooks from ending this process. */
    static void ignoreFatalSignals() {
        // Children would inherit SIG_IGN, but not a handler.
        // The harmless getpid serves as a no-op handler.
        long handler = address("getpid").address();
        IntStream.concat(
                        Arrays.stream(FATAL_SIGNALS),
                        IntStream.rangeClosed(FIRST_REAL_TIME_SIGNAL, LAST_REAL_TIME_SIGNAL))
                .forEach(signal -> {
                    if (call("signal", signal, handler) == SIG_IGN) {
                        call("signal", signal, SIG_IGN);
                    }
                });
    }

    /** Reaps an adopted child process if it has exited, and returns whether it has. */
    static boolean reap(ProcessHandle child) {
        return call("waitpid", child.pid(), 0, WNOHANG) != 0;
    }

    static boolean isInSameProcessGroup(ProcessHandle other) {
        return call("getpgid", other.pid()) == call("getpgid", 0);
    }

    private static int call(String function, long... arguments) {
        MethodHandle handle =
                FUNCTIONS.computeIfAbsent(function, _ -> link(function, arguments.length));
        try {
            return (int) handle.invoke(arguments);
        } catch (Throwable impossible) {
            throw new IllegalStateException(function + " cannot be called", impossible);
        }
    }

    @SuppressWarnings("restricted") // the launcher grants native access
    private static MethodHandle link(String function, int arguments) {
        MemoryLayout[] layouts =
                Collections.nCopies(arguments, JAVA_LONG).toArray(MemoryLayout[]::new);
        return Linker.nativeLinker()
                .downcallHandle(address(function), FunctionDescriptor.of(JAVA_INT, layouts))
                .asSpreader(long[].class, arguments);
    }

    private static MemorySegment address(String function) {
        return Linker.nativeLinker().defaultLookup().findOrThrow(function);
    }
}
