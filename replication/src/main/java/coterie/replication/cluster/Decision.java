package coterie.replication.cluster;

import coterie.replication.agreed.AgreedState;
import coterie.ring.Verdict;

/** The result of proposing a command to the metadata log. */
public sealed interface Decision {

    /**
     * The command was committed and accepted.
     *
     * @param state the current metadata, which includes the command and possibly later ones
     */
    record Agreed(AgreedState state) implements Decision {}

    /** The command was committed, but changed nothing. */
    record Rejected(Verdict.Rejected verdict) implements Decision {}

    /**
     * The command has no effect, now or later.
     *
     * @param why the reason, for the caller
     */
    record NotAgreed(String why) implements Decision {}

    /** The proposal timed out, and may still take effect. */
    record Unknown() implements Decision {}
}
