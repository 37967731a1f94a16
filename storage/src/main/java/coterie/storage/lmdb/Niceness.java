package coterie.storage.lmdb;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Locale;

/**
 * Lowers a background thread's priority with nice(2), in favour of threads that serve clients.
 * Java's thread priorities have no effect on Linux. On other systems nice would affect the whole
 * process, so this class does nothing there.
 */
final class Niceness {

    /**
     * Gives a fifth of a normal thread's CPU share. A thread that gets less could fall behind, or
     * keep the whole JVM waiting for a safepoint.
     */
    static final int BACKGROUND_NICENESS = 7;

    private Niceness() {}

    /** Lowers the calling thread's priority permanently. A failure is ignored. */
    @SuppressWarnings("restricted") // native access is already enabled for LMDB
    static void lowerThreadPriority() {
        if (!System.getProperty("os.name").toLowerCase(Locale.ROOT).contains("linux")) {
            return;
        }
        Linker linker = Linker.nativeLinker();
        FunctionDescriptor signature = FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT);
        linker.defaultLookup()
                .find("nice")
                .map(function -> linker.downcallHandle(function, signature))
                .ifPresent(Niceness::call);
    }

    private static void call(MethodHandle nice) {
        try {
            nice.invokeExact(BACKGROUND_NICENESS);
        } catch (Throwable e) {
            throw new AssertionError("unexpected exception from nice(2)", e);
        }
    }
}
