package coterie.cli;

import coterie.cli.command.BuildVersion;
import coterie.cli.command.Subcommand;
import coterie.cli.output.StandardOutput;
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
        try (StandardOutput console = new StandardOutput()) {
            console.line(new BuildVersion().getVersion()[0]);
        }
        return 0;
    }
}
