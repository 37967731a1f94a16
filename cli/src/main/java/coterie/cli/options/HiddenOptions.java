package coterie.cli.options;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Hides options that a command inherits but has no use for. Released scripts may still pass them.
 */
public abstract class HiddenOptions implements CommandLine.IModelTransformer {

    private final String name;

    private HiddenOptions(String name) {
        this.name = name;
    }

    @Override
    public CommandSpec transform(CommandSpec command) {
        OptionSpec option = command.findOption(name);
        return command.remove(option).addOption(option.toBuilder().hidden(true).build());
    }

    /** Hides {@code --if-absent}. */
    public static final class IfAbsent extends HiddenOptions {
        public IfAbsent() {
            super("--if-absent");
        }
    }

    /** Hides {@code --context}. */
    public static final class Context extends HiddenOptions {
        public Context() {
            super("--context");
        }
    }
}
