package coterie.cli.setup;

import coterie.config.FileProblem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Creates files that only their owner can read, and never replaces one. */
final class NewFiles {

    private NewFiles() {}

    /** Also creates the missing directories. After a failure, it deletes all that it created. */
    static void write(Map<Path, String> files) throws IOException {
        List<Path> created = new ArrayList<>();
        for (Map.Entry<Path, String> file : files.entrySet()) {
            try {
                createParents(file.getKey(), created);
                created.add(Files.createFile(file.getKey(), mode("rw-------")));
                Files.writeString(file.getKey(), file.getValue());
            } catch (IOException e) {
                for (Path path : created.reversed()) {
                    var _ = path.toFile().delete();
                }
                throw FileProblem.naming(file.getKey(), e);
            }
        }
    }

    private static void createParents(Path path, List<Path> created) throws IOException {
        Path parent = path.getParent();
        if (parent != null && !Files.isDirectory(parent)) {
            createParents(parent, created);
            created.add(Files.createDirectory(parent, mode("rwx------")));
        }
    }

    private static FileAttribute<?> mode(String permissions) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
    }
}
