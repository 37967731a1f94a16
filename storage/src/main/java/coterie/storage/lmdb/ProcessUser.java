package coterie.storage.lmdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells an operator who needs the permission for a file. */
public final class ProcessUser {

    private ProcessUser() {}

    /** Prefers the id, because a container's user has another name on its host, or none. */
    public static String describe() {
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
                if (line.startsWith("Uid:")) {
                    return "user id " + line.substring(line.lastIndexOf('\t') + 1);
                }
            }
        } catch (IOException _) {
            // Only Linux has this file.
        }
        return "user " + System.getProperty("user.name");
    }
}
