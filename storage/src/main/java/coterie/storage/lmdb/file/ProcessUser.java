package coterie.storage.lmdb.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Names the user of this process, so that an error message can tell an operator who needs
 * permission for a file.
 */
public final class ProcessUser {

    private ProcessUser() {}

    /**
     * Returns the user's numeric id, or its name if the id is unavailable. A container's user has
     * another name on its host, or none, so only the id helps an operator there.
     */
    public static String describe() {
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
                if (line.startsWith("Uid:")) {
                    return "user id " + line.substring(line.lastIndexOf('\t') + 1);
                }
            }
        } catch (IOException _) {
            // Only Linux has this file. Other systems use the name.
        }
        return "user " + System.getProperty("user.name");
    }
}
