package coterie.storage.lmdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Event;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;

/**
 * Records the order of writes, renames and syncs with the flight recorder. A killed process cannot
 * reveal a missing sync, because the page cache survives it.
 */
public final class SyncTrace {

    /** The code to record. */
    public interface Action {
        void run() throws IOException;
    }

    private SyncTrace() {}

    /**
     * Returns the steps that ended before the action did: {@code write PATH} and {@code sync PATH}
     * of any thread under the root, and {@code move} and {@code createLink} of this thread. A path
     * is relative to the root, which is {@code .}, and has {@code *} for a random number.
     * Consecutive writes to a file are one step. The JDK may omit transfers and positional writes.
     */
    public static List<String> of(Path root, Action action) throws IOException {
        Path dump = Files.createTempFile("syncs", ".jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
            recording.enable("jdk.FileWrite").withoutThreshold().with("throttle", "off");
            recording
                    .enable("jdk.MethodTrace")
                    .with("filter", "java.nio.file.Files::move;java.nio.file.Files::createLink");
            recording.start();
            End end = new End();
            action.run();
            end.commit();
            recording.stop();
            recording.dump(dump);
            return steps(root, RecordingFile.readAllEvents(dump));
        } finally {
            Files.delete(dump);
        }
    }

    /** Other threads continue while the recording stops. */
    private static final class End extends Event {}

    private static List<String> steps(Path root, List<RecordedEvent> events) {
        List<String> steps = new ArrayList<>();
        events.sort(Comparator.comparing(RecordedEvent::getEndTime));
        for (RecordedEvent event : events) {
            String type = event.getEventType().getName();
            if (type.equals(End.class.getName()) && isOfThisThread(event)) {
                break;
            } else if (type.equals("jdk.MethodTrace") && isOfThisThread(event)) {
                steps.add(event.<RecordedMethod>getValue("method").getName());
            } else if (event.hasField("path")
                    && event.<Object>getValue("path") instanceof String path
                    && Path.of(path).startsWith(root)) {
                String name = root.relativize(Path.of(path)).toString().replaceAll("\\d{6,}", "*");
                if (type.equals("jdk.FileForce")) {
                    steps.add("sync " + (name.isEmpty() ? "." : name));
                } else if (steps.isEmpty() || !steps.getLast().equals("write " + name)) {
                    steps.add("write " + name);
                }
            }
        }
        return steps;
    }

    private static boolean isOfThisThread(RecordedEvent event) {
        return event.getThread() != null
                && event.getThread().getJavaThreadId() == Thread.currentThread().threadId();
    }
}
