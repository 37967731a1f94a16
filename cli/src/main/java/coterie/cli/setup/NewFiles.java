package coterie.cli.setup;

import coterie.config.FileProblem;
import coterie.storage.lmdb.file.DurableFile;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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

    /**
     * Also creates the missing directories, and syncs everything. After a failure, it deletes all
     * that it created.
     */
    static void write(Map<Path, String> files) throws IOException {
        List<Path> created = new ArrayList<>();
        try {
            for (Map.Entry<Path, String> file : files.entrySet()) {
                write(file.getKey(), file.getValue(), created);
            }
            for (Path directory :
                    created.stream()
                            .map(path -> path.toAbsolutePath().getParent())
                            .distinct()
                            .filter(Files::isReadable)
                            .toList()) {
                DurableFile.syncDirectory(directory);
            }
        } catch (IOException e) {
            for (Path path : created.reversed()) {
                var _ = path.toFile().delete();
            }
            throw e;
        }
    }

    private static void write(Path file, String text, List<Path> created) throws IOException {
        createParents(file, created);
        created.add(Files.createFile(file, mode("rw-------")));
        try (FileOutputStream out = new FileOutputStream(file.toFile())) {
            out.write(text.getBytes(StandardCharsets.UTF_8));
            out.getChannel().force(true);
        } catch (IOException e) {
            throw FileProblem.naming(file, e);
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
