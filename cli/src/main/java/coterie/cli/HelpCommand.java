package coterie.cli;

import coterie.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.UnmatchedArgumentException;

@Command(
        name = "help",
        description = "Prints the list of commands, or the help of one.",
        footer = "coterie help token create",
        mixinStandardHelpOptions = true)
final class HelpCommand implements Subcommand {

    @Parameters(
            paramLabel = "COMMAND",
            description = "the command, and its subcommand if it has one")
    private List<String> names = List.of();

    @Override
    public Integer call() {
        CommandLine command = Main.commands();
        for (String name : names) {
            CommandLine subcommand = command.getSubcommands().get(name);
            if (subcommand == null) {
                throw new UnmatchedArgumentException(command, List.of(name));
            }
            command = subcommand;
        }
        command.usage(command.getOut());
        return 0;
    }
}
