package coterie.cli.admin;

import java.util.List;
import picocli.CommandLine.Option;

/** The base class of commands that begin a ring change. */
public abstract class MemberChangeCommand extends RingChangeCommand {

    @Option(
            names = "--without",
            paramLabel = "ID",
            split = ",",
            description = "members not to wait for, which must store none of the moved keys")
    private List<String> without = List.of();

    @Override
    final List<String> without() {
        return without;
    }
}
