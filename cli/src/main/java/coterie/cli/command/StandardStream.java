package coterie.cli.command;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** The file name {@code -}, which means standard input or standard output. */
public final class StandardStream {

    /** The name as a path. */
    public static final Path NAME = Path.of("-");

    private StandardStream() {}

    /** For a file that is read once, from start to end. */
    public static Path readable(Path file) {
        return file.equals(NAME) ? Path.of("/dev/stdin") : file;
    }

    /** For files that are read several times: {@code -} is replaced by a copy of standard input. */
    public static List<Path> spooled(List<Path> files, Path copy) throws IOException {
        List<Path> readable = new ArrayList<>(files);
        if (Collections.replaceAll(readable, NAME, copy)) {
            Files.createDirectories(copy.resolveSibling(""));
            Files.copy(System.in, copy, StandardCopyOption.REPLACE_EXISTING);
        }
        return readable;
    }

    /** A second reader of standard input would silently find it empty. */
    public static void requireOneReader(CommandLine command) {
        long readers =
                command.getParseResult().matchedArgs().stream()
                        .distinct()
                        .filter(one -> one.paramLabel().matches("FILE|VALUE"))
                        .filter(one -> one.isOption() || !command.getCommandName().equals("backup"))
                        .flatMap(one -> one.originalStringValues().stream())
                        .filter(value -> value.equals("-") || value.equals("@-"))
                        .count();
        if (readers > 1) {
            throw new ParameterException(command, "only one argument can be - (standard input)");
        }
    }

    public static void requireDirectory(CommandLine command, Path directory) {
        if (directory.equals(NAME)) {
            throw new ParameterException(
                    command, "a directory cannot be -; write ./- for a directory of that name");
        }
    }
}
