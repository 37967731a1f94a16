package coterie.benchmarks.endtoend;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.benchmarks.load.ProcessCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** A FUSE file system whose reads take a chosen time, and that serves any number at once. */
final class SlowDisk implements AutoCloseable {
    private static final String PROGRAM = "slow-disk";

    private final Process process;
    private final LongBuffer counters;

    private SlowDisk(Process process, LongBuffer counters) {
        this.process = process;
        this.counters = counters;
    }

    /**
     * Mounts an empty disk with instant reads.
     *
     * @param work receives the program and the disk's contents
     */
    static SlowDisk mount(Path work, Path mountPoint) throws IOException, InterruptedException {
        Path program = compile(work);
        Path countersFile = work.resolve("counters");
        LongBuffer counters;
        try (FileChannel file = FileChannel.open(countersFile, CREATE_NEW, READ, WRITE)) {
            counters =
                    file.map(FileChannel.MapMode.READ_WRITE, 0, 2L * Long.BYTES)
                            .order(ByteOrder.nativeOrder())
                            .asLongBuffer();
        }
        Process process =
                new ProcessBuilder(
                                program.toString(),
                                Files.createDirectory(work.resolve("contents")).toString(),
                                countersFile.toString(),
                                Files.createDirectory(mountPoint).toString())
                        .redirectErrorStream(true)
                        .start();
        String line = process.inputReader(UTF_8).readLine();
        if (!Objects.equals(line, "mounted")) {
            process.destroy();
            throw new IOException("FUSE cannot mount a disk: " + line);
        }
        return new SlowDisk(process, counters);
    }

    private static Path compile(Path work) throws IOException, InterruptedException {
        Path source = work.resolve(PROGRAM + ".c");
        Path program = work.resolve(PROGRAM);
        try (InputStream text = SlowDisk.class.getResourceAsStream(PROGRAM + ".c")) {
            Files.copy(Objects.requireNonNull(text), source);
            ExternalCommand.run(
                    List.of(
                            "gcc",
                            "-O2",
                            "-D_FILE_OFFSET_BITS=64",
                            "-I/usr/include/fuse3",
                            source.toString(),
                            "-lfuse3",
                            "-o" + program));
            return program;
        } catch (IOException e) {
            throw new IOException("a slow disk needs gcc, fuse3 and libfuse3-dev 3.12 or later", e);
        }
    }

    void setReadDelay(Duration delay) {
        counters.put(0, delay.toNanos() / 1_000);
    }

    /** The time of all reads so far. Its growth in a second is the number of reads in flight. */
    double readSeconds() {
        return counters.get(1) / 1e6;
    }

    @Override
    public void close() {
        process.destroy();
        var _ = ProcessCluster.awaitExit(process, ProcessCluster.STOP_TIMEOUT);
    }
}
