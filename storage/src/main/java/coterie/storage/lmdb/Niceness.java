package coterie.storage.lmdb;

import coterie.storage.lmdb.page.MappedMemory;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.ValueLayout;

/**
 * Lowers a background thread's priority with nice(2), in favour of threads that serve clients.
 * Java's thread priorities have no effect on Linux. On other systems nice would affect the whole
 * process, so this class does nothing there.
 */
final class Niceness {

    /**
     * This niceness gives a thread a fifth of a normal thread's CPU share. With less, flushes could
     * fall behind, or the thread could keep the whole JVM waiting for a safepoint.
     */
    static final int BACKGROUND_NICENESS = 7;

    private Niceness() {}

    /** Lowers the calling thread's priority permanently. A failure is ignored. */
    static void lowerThreadPriority() {
        if (!MappedMemory.IS_LINUX) {
            return;
        }
        try {
            MappedMemory.function("nice", FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT))
                    .invokeExact(BACKGROUND_NICENESS);
        } catch (Throwable e) {
            throw new AssertionError("unexpected exception from nice(2)", e);
        }
    }
}
