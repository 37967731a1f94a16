package coterie.cli.backup;

import coterie.cli.api.ProblemException;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.options.BackupOptions;
import coterie.cli.options.ClientOptions;
import coterie.config.FileProblem;
import coterie.server.backup.BackupFile;
import coterie.storage.lmdb.file.DurableFile;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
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
public final class BackupCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();
    @Mixin private final BackupOptions options = new BackupOptions();

    @Parameters(
            paramLabel = "FILE",
            description = "the backup file, or - for standard output; an existing file is replaced")
    private Path file = Path.of("");

    @Override
    public Integer call() throws IOException {
        if (file.equals(StandardStream.DASH)) {
            print();
        } else {
            save();
        }
        return 0;
    }

    private void save() throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new ProblemException("backup-failed: " + file + " is not a file");
        }
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        Path partialFile = null;
        try {
            // A temporary file is readable only by its owner,
            // and the backup keeps those permissions.
            partialFile = Files.createTempFile(directory, file.getFileName() + ".", ".part");
            partialFile.toFile().deleteOnExit();
            String summary;
            try (FileOutputStream out = new FileOutputStream(partialFile.toFile())) {
                summary = download(out);
                out.getChannel().force(true);
            }
            Files.move(partialFile, file, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncDirectory(directory);
            System.out.println(file + ": " + summary);
        } catch (IOException e) {
            throw new ProblemException(
                    "backup-failed: " + file + " was not changed: " + FileProblem.reason(e));
        } finally {
            if (partialFile != null) {
                Files.deleteIfExists(partialFile);
            }
        }
    }

    private void print() {
        try {
            System.err.println("standard output: " + download(System.out));
        } catch (IOException e) {
            throw new ProblemException(
                    "backup-failed: the output is incomplete: " + FileProblem.reason(e));
        }
    }

    /** Verifies the backup while it is copied, and returns its description. */
    private String download(OutputStream out) throws IOException {
        try (BackupDownload download =
                new BackupDownload(client.client(), "/v1/node/backup", options.headers(), out)) {
            BackupFile.Manifest manifest = download.copyAndVerify(() -> {});
            return manifest.node()
                    + " at "
                    + Instant.ofEpochMilli(manifest.takenAtMillis())
                    + ", "
                    + download.byteCount()
                    + " bytes";
        }
    }
}
