package coterie.cli;

import coterie.config.FileProblem;
import coterie.server.BackupFile;
import coterie.storage.lmdb.DurableFile;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "backup",
        description = {
            "Copies the data of a running node to a file.",
            "It backs up the node at --url. The file appears only after it is complete and verified."
        },
        footer = "coterie backup n1.zip --url http://127.0.0.1:8101",
        mixinStandardHelpOptions = true)
final class BackupCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(paramLabel = "FILE", description = "the backup file; an existing file is replaced")
    private Path file = Path.of("");

    @Override
    public Integer call() throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new ProblemException("backup-failed: " + file + " is not a file");
        }
        // Only its owner may read a temporary file, and so the backup.
        Path folder = Objects.requireNonNull(file.toAbsolutePath().getParent());
        Path part = Files.createTempFile(folder, file.getFileName() + ".", ".part");
        part.toFile().deleteOnExit();
        try (InputStream in = client.client().download("/v1/node/backup");
                FileOutputStream out = new FileOutputStream(part.toFile())) {
            long bytes = in.transferTo(out);
            out.getFD().sync();
            BackupFile backup = BackupFile.open(part);
            backup.check();
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncDirectory(folder);
            System.out.println(
                    file
                            + ": "
                            + backup.manifest().node()
                            + " at "
                            + Instant.ofEpochMilli(backup.manifest().takenAtMillis())
                            + ", "
                            + bytes
                            + " bytes");
            return 0;
        } catch (IOException e) {
            throw new ProblemException(
                    "backup-failed: " + file + " was not changed: " + FileProblem.reason(e));
        } finally {
            Files.deleteIfExists(part);
        }
    }
}
