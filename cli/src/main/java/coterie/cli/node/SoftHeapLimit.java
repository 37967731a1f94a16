package coterie.cli.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.List;
import javax.management.NotificationEmitter;

/**
 * Keeps ZGC's soft heap limit near the memory in use. ZGC fills the heap with garbage up to that
 * limit, at the cost of the page cache. A fixed low limit would make it collect without pause once
 * the live data exceeds it.
 */
final class SoftHeapLimit {

    private static final String OPTION = "SoftMaxHeapSize";
    private static final long MIN_LIMIT_BYTES = 512L << 20;
    private static final long MIN_HEADROOM_BYTES = 256L << 20;

    private SoftHeapLimit() {}

    /**
     * Adjusts the limit after each collection, between the initial heap size and the configured
     * limit.
     */
    static void followUsage() {
        List<GarbageCollectorMXBean> cycles =
                ManagementFactory.getGarbageCollectorMXBeans().stream()
                        .filter(collector -> collector.getName().matches("ZGC .* Cycles"))
                        .toList();
        if (cycles.isEmpty()) {
            return;
        }
        HotSpotDiagnosticMXBean jvm =
                ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long configuredBytes = Long.parseLong(jvm.getVMOption(OPTION).getValue());
        Runnable adjust =
                () -> {
                    MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
                    jvm.setVMOption(
                            OPTION,
                            Long.toString(
                                    limitBytes(heap.getUsed(), heap.getInit(), configuredBytes)));
                };
        adjust.run();
        for (GarbageCollectorMXBean collector : cycles) {
            if (collector instanceof NotificationEmitter emitter) {
                emitter.addNotificationListener((_, _) -> adjust.run(), null, null);
            }
        }
    }

    static long limitBytes(long usedBytes, long initialBytes, long configuredBytes) {
        long neededBytes = usedBytes + Math.max(MIN_HEADROOM_BYTES, usedBytes / 2);
        return Math.min(
                configuredBytes, Math.max(neededBytes, Math.max(MIN_LIMIT_BYTES, initialBytes)));
    }
}
