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
     * Injects the failure when the last vote has arrived, which is where the three protocols differ
     * most.
     */
    private static final int AFTER_LAST_VOTE = -1;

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

    /** The outcome of the transaction at one participant. */
    enum ParticipantOutcome {
        COMMITTED,
        ABORTED,
        BLOCKED
    }

    /** The result of checking all participants' outcomes against the rule. */
    enum Verdict {
        ALL("kept, all committed"),
        NOTHING("kept, all aborted"),
        BLOCKED("undecided, the keys stay locked until n1 is back"),
        SPLIT("BROKEN, some committed and some aborted");

        private final String description;

        Verdict(String description) {
            this.description = description;
        }

        static Verdict of(Collection<ParticipantOutcome> outcomes) {
            if (outcomes.contains(ParticipantOutcome.COMMITTED)
                    && outcomes.contains(ParticipantOutcome.ABORTED)) {
                return SPLIT;
            }
            if (outcomes.contains(ParticipantOutcome.BLOCKED)) {
                return BLOCKED;
            }
            return outcomes.contains(ParticipantOutcome.COMMITTED) ? ALL : NOTHING;
        }
    }

    private final CoordinatorFailure failure;
    private final int failAfterLines;
    private final List<String> lines = new ArrayList<>();
    private final List<ProtocolTrace.Step> steps = new ArrayList<>();
    private boolean failureInjected;

    /**
     * @param failAfterLines the number of transcript lines after which the failure is injected, or
     *     {@link #AFTER_LAST_VOTE}
     */
    CommitDemo(CoordinatorFailure failure, int failAfterLines) {
        this.failure = failure;
        this.failAfterLines = failAfterLines;
    }

    /** Returns the transcript of a run whose failure happens right after the last vote. */
    public static List<String> transcript(Protocol protocol, CoordinatorFailure failure) {
        CommitDemo demo = new CommitDemo(failure, AFTER_LAST_VOTE);
        Verdict verdict = demo.run(protocol);
        demo.lines.add("all or nothing: " + verdict.description);
        return demo.lines;
    }

    /** Returns the steps of the same run as {@link #transcript}, for a sequence diagram. */
    public static ProtocolTrace trace(Protocol protocol, CoordinatorFailure failure) {
        CommitDemo demo = new CommitDemo(failure, AFTER_LAST_VOTE);
        Verdict verdict = demo.run(protocol);
        List<String> lanes =
                Stream.concat(NODES.stream(), demo.steps.stream().map(ProtocolTrace.Step::from))
                        .filter(participant -> !participant.isEmpty())
                        .distinct()
                        .toList();
        return new ProtocolTrace(
                "n1 coordinates one transaction: " + protocol + ", " + failure + ".",
                lanes,
                demo.steps,
                List.of(ProtocolTrace.Step.untimed("", "all or nothing: " + verdict.description)));
    }

    Verdict run(Protocol protocol) {
        return Verdict.of(
                switch (protocol) {
                    case TWO_PHASE -> new ClassicCommit(this, false).run();
                    case THREE_PHASE -> new ClassicCommit(this, true).run();
                    case TRANSACTIONS -> new ReplicatedCommit(this).run();
                });
    }

    void recordStep(String participant, String text) {
        lines.add(participant + " " + text);
        steps.add(
                NODES.contains(participant)
                        ? ProtocolTrace.Step.untimed(participant, text)
                        : ProtocolTrace.Step.untimed("disks", lines.getLast()));
        if (lines.size() == failAfterLines) {
            injectFailure();
        }
    }

    /** Messages appear only in diagrams. The transcript shows their effects. */
    void recordMessage(String from, String to, String text) {
        steps.add(new ProtocolTrace.Step("", from, to, !canReach(from, to), text));
    }

    void onAllVotesReceived() {
        if (failAfterLines == AFTER_LAST_VOTE) {
            injectFailure();
        }
    }

    private void injectFailure() {
        if (failure != CoordinatorFailure.HEALTHY && !failureInjected) {
            failureInjected = true;
            String text =
                    failure == CoordinatorFailure.PARTITION
                            ? "n1 is cut off from n2 and n3"
                            : "n1 dies";
            lines.add("-- " + text);
            steps.add(ProtocolTrace.Step.untimed("", text));
        }
    }

    boolean isAlive(String node) {
        return !(failureInjected
                && failure == CoordinatorFailure.COORDINATOR_DIES
                && node.equals("n1"));
    }

    boolean canReach(String from, String to) {
        return isAlive(to) && (!failureInjected || from.equals("n1") == to.equals("n1"));
    }
}
