package coterie.simulator.run;

import coterie.cluster.membership.JoinHandler;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.Command;
import coterie.ring.Membership;
import coterie.ring.PendingRingChange;
import coterie.ring.RingChange;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated operator who requests one ring change after another. Each is retried through any
 * member until it is accepted or impossible. Sometimes the operator cancels the change in progress,
 * or requests another one concurrently.
 */
public final class SimulatedOperator {

    private static final long POLL_NANOS = 250 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 4_000 * Scenario.MILLIS;

    /** The operator gives up after this many attempts, unless the change removes a dead machine. */
    private static final int MAX_ATTEMPTS = 12;

    /** One in this many polls of a change in progress cancels it. */
    private static final int CANCEL_ONE_IN = 80;

    /** One in this many polls requests a concurrent change, which must be rejected. */
    private static final int CONCURRENT_CHANGE_ONE_IN = 20;

    /** One in this many polls changes a bucket's properties, which is allowed at any time. */
    private static final int BUCKET_CHANGE_ONE_IN = 10;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final RingChangeGenerator generator;
    private int remainingChanges;
    private @Nullable ChangeAttempt currentAttempt;
    private final List<Machine> unjoinedMachines = new ArrayList<>();
    private boolean stopped;

    public SimulatedOperator(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.generator = new RingChangeGenerator(cluster, random.split());
        this.remainingChanges = cluster.scenario().churn().ringChangeCount();
        cluster.metadataChecker().addEpochListener(this::startLateJoiner);
    }

    /**
     * A ring change that the operator intends to make.
     *
     * @param newMachine the machine that it adds, or null
     * @param removesDeadMachine whether it removes a machine that is out of use
     */
    record PlannedChange(
            RingChange change, @Nullable Machine newMachine, boolean removesDeadMachine) {}

    /** The progress of one requested change. */
    private static final class ChangeAttempt {
        final PlannedChange planned;
        int attempts;
        boolean inFlight;
        boolean accepted;

        ChangeAttempt(PlannedChange planned) {
            this.planned = planned;
        }
    }

    public void start() {
        scheduleNextChange();
    }

    /** Starts no further changes. The removal of a dead machine is still completed. */
    public void stop() {
        stopped = true;
        remainingChanges = 0;
    }

    /** Whether no change is planned or in progress. */
    public boolean isDone() {
        return remainingChanges == 0 && currentAttempt == null && isRingStable();
    }

    private boolean isRingStable() {
        return !membership().hasChange();
    }

    /** Requests this change now, replacing the current attempt. */
    void request(PlannedChange planned) {
        currentAttempt = new ChangeAttempt(planned);
        poll();
    }

    private Membership membership() {
        return cluster.metadataChecker().latestMetadata().membership();
    }

    private void scheduleNextChange() {
        if (remainingChanges > 0) {
            long pause = random.nextLong(1, 2 * cluster.scenario().churn().pauseNanos());
            cluster.scheduler().after(pause, "the operator", this::beginNextChange);
        }
    }

    private void beginNextChange() {
        if (remainingChanges == 0) {
            return;
        }
        PlannedChange planned = isRingStable() ? generator.draw(membership()) : null;
        if (planned == null) {
            scheduleNextChange();
        } else {
            remainingChanges--;
            request(planned);
        }
    }

    private void poll() {
        ChangeAttempt attempt = currentAttempt;
        if (attempt == null) {
            return;
        }
        tryJoinNewMachine(attempt);
        Membership membership = membership();
        boolean isApplied = isApplied(attempt.planned.change(), membership);
        PendingRingChange inProgress = membership.currentOrNextChange();
        if (inProgress != null) {
            if (blocksRemoval(inProgress, attempt)) {
                propose(new Command.Cancel(), _ -> {});
            }
            maybeProposeConcurrentCommand();
        } else if (isApplied
                || (attempt.accepted && !attempt.planned.removesDeadMachine())
                || shouldGiveUp(attempt)) {
            currentAttempt = null;
            rememberIfUnjoined(attempt.planned.newMachine());
            startLateJoiner(membership);
            generator.onChangeFinished(attempt.planned);
            scheduleNextChange();
            return;
        } else if (!attempt.inFlight) {
            currentAttempt =
                    generator.addsFormerMember(attempt.planned, membership)
                            ? new ChangeAttempt(generator.withFreshMachine(attempt.planned))
                            : attempt;
            proposeChange(currentAttempt);
        }
        cluster.scheduler().after(POLL_NANOS, "the operator", this::poll);
    }

    /**
     * Whether another ring change blocks the removal of a dead machine. That change waits for
     * transfers from the dead machine, so it must be cancelled.
     */
    private static boolean blocksRemoval(PendingRingChange inProgress, ChangeAttempt attempt) {
        return attempt.planned.removesDeadMachine()
                && !inProgress.change().equals(attempt.planned.change())
                && inProgress.step() == PendingRingChange.Step.BEGIN
                && !inProgress.isCancelled();
    }

    private boolean shouldGiveUp(ChangeAttempt attempt) {
        return !attempt.inFlight
                && !attempt.planned.removesDeadMachine()
                && (stopped || attempt.attempts >= MAX_ATTEMPTS);
    }

    private static boolean isApplied(RingChange change, Membership membership) {
        return switch (change) {
            case RingChange.Leave _, RingChange.Remove _, RingChange.Replace _ ->
                    membership.formerMembers().containsAll(change.departingMembers());
            case RingChange.Several several ->
                    several.parts().stream().allMatch(part -> isApplied(part, membership));
            case RingChange.Join join ->
                    membership.formerMembers().contains(join.subject())
                            || membership.ring().member(join.subject()).isPresent();
            case RingChange.Reshape reshape ->
                    membership
                            .ring()
                            .member(reshape.subject())
                            .map(reshape.member()::equals)
                            .orElse(true);
        };
    }

    private void rememberIfUnjoined(@Nullable Machine newMachine) {
        if (newMachine != null && newMachine.metadataLogDisk() == null) {
            unjoinedMachines.add(newMachine);
        }
    }

    /** Starts the new machines that are members, but could not join while the operator waited. */
    private void startLateJoiner(Membership membership) {
        for (Machine machine : List.copyOf(unjoinedMachines)) {
            if (membership.states().containsKey(machine.id())) {
                unjoinedMachines.remove(machine);
                machine.reactivate();
            }
        }
    }

    /** Starts the new machine as soon as a running node knows it as a member. */
    private void tryJoinNewMachine(ChangeAttempt attempt) {
        Machine newMachine = attempt.planned.newMachine();
        if (newMachine != null && newMachine.metadataLogDisk() == null) {
            cluster.joinSimulator().tryJoin(newMachine);
        }
    }

    private void proposeChange(ChangeAttempt attempt) {
        attempt.inFlight = true;
        attempt.attempts++;
        Machine newMachine = attempt.planned.newMachine();
        propose(
                newMachine == null
                        ? new Command.Begin(attempt.planned.change(), null)
                        : JoinHandler.commandToAdd(
                                attempt.planned.change(),
                                SimulatedCluster.address(newMachine.id()),
                                cluster.metadataChecker().latestMetadata()),
                result -> {
                    attempt.inFlight = false;
                    attempt.accepted |= result instanceof ProposalResult.Committed;
                });
    }

    /**
     * Proposes the command through a random running member. The listener is called once, even if
     * that member dies.
     */
    private void propose(Command command, Consumer<ProposalResult> listener) {
        List<SimulatedProcess> running = cluster.servingProcesses();
        if (running.isEmpty()) {
            listener.accept(new ProposalResult.NotCommitted("no node is running"));
            return;
        }
        SimulatedProcess process = running.get(random.nextInt(running.size()));
        cluster.scheduler().trace("operator request to " + process.self(), command.toString());
        boolean[] completed = {false};
        Consumer<ProposalResult> completeOnce =
                result -> {
                    if (!completed[0]) {
                        completed[0] = true;
                        cluster.scheduler().trace("response to operator", result.toString());
                        listener.accept(result);
                    }
                };
        process.onDeath(() -> completeOnce.accept(new ProposalResult.Unknown()));
        process.node().propose(command, TIMEOUT_NANOS, completeOnce);
    }

    /** Sometimes proposes another command while a change is in progress. */
    private void maybeProposeConcurrentCommand() {
        if (stopped || cluster.scenario().churn().ringChangeCount() == 0) {
            return;
        }
        if (random.nextInt(CANCEL_ONE_IN) == 0) {
            propose(new Command.Cancel(), _ -> {});
        } else if (random.nextInt(CONCURRENT_CHANGE_ONE_IN) == 0) {
            RingChange concurrentChange = generator.drawConcurrentChange(membership());
            if (concurrentChange != null) {
                propose(new Command.Begin(concurrentChange, null), _ -> {});
            }
        }
        if (cluster.scenario().churn().changesBucketProperties()
                && random.nextInt(BUCKET_CHANGE_ONE_IN) == 0) {
            propose(generator.drawBucketChange(), _ -> {});
        }
    }
}
