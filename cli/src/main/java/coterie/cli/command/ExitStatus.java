package coterie.cli.command;

/** The exit statuses of all commands. The help text lists them from this enum. */
public enum ExitStatus {
    SUCCESS(0, "success"),
    FAILED(1, "failure; the reason is on standard error"),
    USAGE(2, "usage error: an unknown option, an invalid value or an unreadable file"),
    REMOVED_FROM_CLUSTER(3, "the node is no longer a member of its cluster");

    private final int code;
    private final String meaning;

    ExitStatus(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }

    public int code() {
        return code;
    }

    public String meaning() {
        return meaning;
    }

    /** Whether the command can exit with this status. */
    public boolean appliesTo(String command) {
        return this != REMOVED_FROM_CLUSTER || command.equals("serve");
    }
}
