package coterie.cli;

import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "version",
        description = "Prints the version of Coterie.",
        footer = "coterie version",
        mixinStandardHelpOptions = true)
final class VersionCommand implements Subcommand {

    @Override
    public Integer call() throws IOException {
        try (Console console = new Console()) {
            console.line(new Version().getVersion()[0]);
        }
        return 0;
    }
}
