package coterie.cli.options;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Removes an option that a command inherits but has no use for. */
public abstract class RemovedOption implements CommandLine.IModelTransformer {

    private final String name;

    private RemovedOption(String name) {
        this.name = name;
    }

    @Override
    public CommandSpec transform(CommandSpec command) {
        return command.remove(command.findOption(name));
    }

    /** Removes {@code --if-absent}. */
    public static final class IfAbsent extends RemovedOption {
        public IfAbsent() {
            super("--if-absent");
        }
    }

    /** Removes {@code --context}. */
    public static final class Context extends RemovedOption {
        public Context() {
            super("--context");
        }
    }
}
