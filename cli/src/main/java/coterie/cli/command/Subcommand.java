package coterie.cli.command;

import java.util.concurrent.Callable;

/**
 * A subcommand of {@code ./coterie}: a picocli {@code @Command} class whose {@code call} returns
 * the exit status.
 *
 * <p>{@code Main} discovers subcommands through {@link java.util.ServiceLoader}, so other modules
 * can add commands without this module depending on them.
 */
public interface Subcommand extends Callable<Integer> {}
