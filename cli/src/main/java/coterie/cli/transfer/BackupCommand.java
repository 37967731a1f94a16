package coterie.cli.transfer;

import coterie.cli.api.ProblemException;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import coterie.config.FileProblem;
import coterie.server.BackupFile;
import coterie.storage.lmdb.DurableFile;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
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
            // A temporary file is readable only by its owner, and the backup keeps those
            // permissions.
            partialFile = Files.createTempFile(directory, file.getFileName() + ".", ".part");
            partialFile.toFile().deleteOnExit();
            String summary;
            try (FileOutputStream out = new FileOutputStream(partialFile.toFile())) {
                summary = download(out);
                out.getFD().sync();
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
        try (TeeInputStream in =
                new TeeInputStream(client.client().download("/v1/node/backup"), out)) {
            BackupFile.Manifest manifest = BackupFile.check(in);
            in.requireZipEndRecord();
            return manifest.node()
                    + " at "
                    + Instant.ofEpochMilli(manifest.takenAtMillis())
                    + ", "
                    + in.count
                    + " bytes";
        }
    }

    /** Writes everything that is read from it to another stream. */
    private static final class TeeInputStream extends InputStream {

        /**
         * The size of a ZIP file's end record, which ZipFile requires but ZipInputStream does not
         * check.
         */
        private static final int END_RECORD_BYTES = 22;

        private static final int END_SIGNATURE = 0x504b0506;

        private final InputStream in;
        private final OutputStream out;
        private final byte[] tail = new byte[END_RECORD_BYTES];
        private long count;

        TeeInputStream(InputStream in, OutputStream out) {
            this.in = in;
            this.out = out;
        }

        @Override
        public int read() throws IOException {
            byte[] buffer = new byte[1];
            return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            int read;
            try {
                read = in.read(bytes, from, length);
            } catch (IOException e) {
                throw new IOException(
                        e.getMessage()
                                + "; a node aborts a backup if it stops, needs the disk space, or"
                                + " its client reads too slowly",
                        e);
            }
            if (read > 0) {
                out.write(bytes, from, read);
                StandardOutput.requireNoWriteError();
                count += read;
                int kept = Math.max(0, END_RECORD_BYTES - read);
                System.arraycopy(tail, END_RECORD_BYTES - kept, tail, 0, kept);
                System.arraycopy(
                        bytes,
                        from + read - (END_RECORD_BYTES - kept),
                        tail,
                        kept,
                        END_RECORD_BYTES - kept);
            }
            return read;
        }

        void requireZipEndRecord() throws IOException {
            if (ByteBuffer.wrap(tail).getInt() != END_SIGNATURE) {
                throw new IOException("the response is not a complete backup: it is truncated");
            }
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
