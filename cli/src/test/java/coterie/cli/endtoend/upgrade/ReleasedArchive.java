package coterie.cli.endtoend.upgrade;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The data directories, backups and exports that a release has written. */
final class ReleasedArchive {
    private ReleasedArchive() {}

    static void unpack(String version, Path directory) throws IOException {
        try (InputStream archive =
                        ReleasedArchive.class.getResourceAsStream("/released/" + version + ".zip");
                ZipInputStream files = new ZipInputStream(Objects.requireNonNull(archive))) {
            for (ZipEntry entry = files.getNextEntry();
                    entry != null;
                    entry = files.getNextEntry()) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(Objects.requireNonNull(file.getParent()));
                Files.copy(files, file);
            }
        }
    }
}
