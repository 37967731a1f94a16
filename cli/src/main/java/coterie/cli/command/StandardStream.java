package coterie.cli.command;

import coterie.storage.lmdb.file.OwnerOnly;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine;

/** The file name {@code -}, which means standard input or standard output. */
public final class StandardStream {

    /** The name as a path. */
    public static final Path DASH = Path.of("-");

    private StandardStream() {}

    /**
     * Maps {@code -} to {@code /dev/stdin}. Suitable only for a file that is read once, from start
     * to end.
     */
    public static Path resolveForReading(Path file) {
        return file.equals(DASH) ? Path.of("/dev/stdin") : file;
    }

    /** For files that are read several times: {@code -} is replaced by a copy of standard input. */
    public static List<Path> spoolStandardInput(List<Path> files, Path copy) throws IOException {
        List<Path> readable = new ArrayList<>(files);
        if (Collections.replaceAll(readable, DASH, copy)) {
            OwnerOnly.createDirectory(copy.resolveSibling(""));
            Files.deleteIfExists(copy);
            try (OutputStream out = OwnerOnly.newOutputStream(copy)) {
                System.in.transferTo(out);
            }
        }
        return readable;
    }

    /**
     * Fails if several arguments are {@code -}, because the second reader of standard input would
     * silently find it empty.
     */
    public static void requireAtMostOneStdinArgument(CommandLine command) {
        long readers =
                command.getParseResult().matchedArgs().stream()
                        .distinct()
                        .filter(argument -> argument.paramLabel().matches("FILE|VALUE"))
                        .filter(argument ->
                                argument.isOption() || !command.getCommandName().equals("backup"))
                        .flatMap(argument -> argument.originalStringValues().stream())
                        .filter(value -> value.equals("-") || value.equals("@-"))
                        .count();
        if (readers > 1) {
            throw new UsageException("only one argument can be - (standard input)");
        }
    }

    public static void rejectDashAsDirectory(Path directory) {
        if (directory.equals(DASH)) {
            throw new UsageException(
                    "a directory cannot be -; write ./- for a directory of that name");
        }
    }
}
