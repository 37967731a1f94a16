package coterie.benchmarks.endtoend;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Injects faults into the disk syncs of processes that were started through {@link #wrap}. */
record SickDisk(Path directory) {
    private static final String PROGRAM = "sick-disk";

    /** The wrapper program knows these names. */
    enum Fault {
        SLOW,
        HUNG,
        FAILING
    }

    /** Compiles the wrapper program into the directory, and checks that it works on this system. */
    static SickDisk build(Path directory) throws IOException, InterruptedException {
        Path source = directory.resolve(PROGRAM + ".c");
        SickDisk disk = new SickDisk(directory);
        try (InputStream text = SickDisk.class.getResourceAsStream(PROGRAM + ".c")) {
            Files.copy(Objects.requireNonNull(text), source);
            ExternalCommand.run(
                    List.of(
                            "gcc",
                            "-pthread",
                            source.toString(),
                            "-o" + directory.resolve(PROGRAM)));
            ExternalCommand.run(disk.wrap(List.of("true")));
        } catch (IOException e) {
            throw new IOException(
                    "disk faults need gcc and Linux 5.19 or later: " + e.getMessage(), e);
        }
        return disk;
    }

    List<String> wrap(List<String> command) {
        return Stream.concat(
                        Stream.of(directory.resolve(PROGRAM).toString(), directory.toString()),
                        command.stream())
                .toList();
    }

    /** Starts a fault, which lasts until the result is closed. */
    Closeable inject(Process process, Fault fault) throws IOException {
        Path link = directory.resolve(Long.toString(process.pid()));
        Files.createSymbolicLink(link, Path.of(fault.name()));
        return () -> Files.delete(link);
    }
}
