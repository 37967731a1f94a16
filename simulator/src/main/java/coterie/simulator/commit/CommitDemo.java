package coterie.simulator.commit;

import coterie.simulator.consensus.ProtocolTrace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Runs one transaction on three nodes with n1 as coordinator, records each step, and checks the
 * <em>all or nothing</em> rule.
 */
public final class CommitDemo {

    static final List<String> NODES = List.of("n1", "n2", "n3");

    /**
     * Stands for the moment at which the last vote is in, where the three protocols differ most.
     */
    private static final int AFTER_THE_VOTES = -1;

    /** The atomic commit protocol. */
    public enum Protocol {
        TWO_PHASE("2pc"),
        THREE_PHASE("3pc"),
        TRANSACTIONS("transactions");

        private final String label;

        Protocol(String label) {
            this.label = label;
        }

        @Override
        public String toString() {
            return label;
        }
    }

    /** The failure that the coordinator suffers. */
    public enum CoordinatorFailure {
        HEALTHY,
        COORDINATOR_DIES,
        PARTITION;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** The final state of one part of the transaction. */
    enum PartOutcome {
        COMMITTED,
        ABORTED,
        BLOCKED
    }

    /** The result of checking all parts against the rule. */
    enum Verdict {
        ALL("kept, all committed"),
        NOTHING("kept, all aborted"),
        BLOCKED("undecided, the keys stay locked until n1 is back"),
        SPLIT("BROKEN, some committed and some aborted");

        private final String words;

        Verdict(String words) {
            this.words = words;
        }

        static Verdict of(Collection<PartOutcome> fates) {
            if (fates.contains(PartOutcome.COMMITTED) && fates.contains(PartOutcome.ABORTED)) {
                return SPLIT;
            }
            if (fates.contains(PartOutcome.BLOCKED)) {
                return BLOCKED;
            }
            return fates.contains(PartOutcome.COMMITTED) ? ALL : NOTHING;
        }
    }

    private final CoordinatorFailure trouble;
    private final int moment;
    private final List<String> lines = new ArrayList<>();
    private final List<ProtocolTrace.Step> steps = new ArrayList<>();
    private boolean hasStruck;

    /**
     * @param moment after how many lines the trouble begins
     */
    CommitDemo(CoordinatorFailure trouble, int moment) {
        this.trouble = trouble;
        this.moment = moment;
    }

    /** The lines of a run whose trouble begins right after the votes. */
    public static List<String> transcript(Protocol protocol, CoordinatorFailure trouble) {
        CommitDemo play = new CommitDemo(trouble, AFTER_THE_VOTES);
        Verdict verdict = play.run(protocol);
        play.lines.add("all or nothing: " + verdict.words);
        return play.lines;
    }

    /** The same for a chart. */
    public static ProtocolTrace play(Protocol protocol, CoordinatorFailure trouble) {
        CommitDemo play = new CommitDemo(trouble, AFTER_THE_VOTES);
        Verdict verdict = play.run(protocol);
        List<String> lanes =
                Stream.concat(NODES.stream(), play.steps.stream().map(ProtocolTrace.Step::from))
                        .filter(who -> !who.isEmpty())
                        .distinct()
                        .toList();
        return new ProtocolTrace(
                "n1 coordinates one transaction: " + protocol + ", " + trouble + ".",
                lanes,
                play.steps,
                List.of(ProtocolTrace.Step.untimed("", "all or nothing: " + verdict.words)));
    }

    Verdict run(Protocol protocol) {
        return Verdict.of(
                switch (protocol) {
                    case TWO_PHASE -> new ClassicCommit(this, false).run();
                    case THREE_PHASE -> new ClassicCommit(this, true).run();
                    case TRANSACTIONS -> new ReplicatedCommit(this).run();
                });
    }

    void tell(String who, String what) {
        lines.add(who + " " + what);
        steps.add(
                NODES.contains(who)
                        ? ProtocolTrace.Step.untimed(who, what)
                        : ProtocolTrace.Step.untimed("disks", lines.getLast()));
        if (lines.size() == moment) {
            strike();
        }
    }

    /** Charts show it; the transcript tells only what comes of it. */
    void message(String from, String to, String what) {
        steps.add(new ProtocolTrace.Step("", from, to, !reaches(from, to), what));
    }

    void votesAreIn() {
        if (moment == AFTER_THE_VOTES) {
            strike();
        }
    }

    private void strike() {
        if (trouble != CoordinatorFailure.HEALTHY && !hasStruck) {
            hasStruck = true;
            String what =
                    trouble == CoordinatorFailure.PARTITION
                            ? "n1 is cut off from n2 and n3"
                            : "n1 dies";
            lines.add("-- " + what);
            steps.add(ProtocolTrace.Step.untimed("", what));
        }
    }

    boolean isAlive(String node) {
        return !(hasStruck && trouble == CoordinatorFailure.COORDINATOR_DIES && node.equals("n1"));
    }

    boolean reaches(String from, String to) {
        return isAlive(to) && (!hasStruck || from.equals("n1") == to.equals("n1"));
    }
}
