package coterie.simulator.cluster;

import coterie.replication.membership.ProposalResult;
import coterie.replication.membership.metadata.Command;
import coterie.ring.Membership;
import coterie.ring.PendingRingChange;
import coterie.ring.RingChange;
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
final class SimulatedOperator {

    private static final long POLL_NANOS = 250 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 4_000 * Scenario.MILLIS;

    /** A change that nobody has to wait for is given up after so many attempts. */
    private static final int MAX_ATTEMPTS = 12;

    /** Of so many looks at a change in progress one leads to a cancellation. */
    private static final int SHARE_OF_CANCELS = 80;

    /** And one to another wish, which must not be granted. */
    private static final int SHARE_OF_MORE = 20;

    /** And one to other properties of a bucket, which may be had at any time. */
    private static final int SHARE_OF_SETTINGS = 10;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final RingChangeGenerator wishes;
    private int left;
    private @Nullable ChangeAttempt wish;
    private final List<Machine> unheard = new ArrayList<>();
    private boolean stopped;

    SimulatedOperator(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.wishes = new RingChangeGenerator(cluster, random.split());
        this.left = cluster.scenario().turnover().changes();
        cluster.chronicle().onEpoch(this::letLateIn);
    }

    /**
     * A ring change that the operator intends to make.
     *
     * @param newcomer the machine that it adds, or null
     * @param isDead whether it removes a machine that is out of use
     */
    record PlannedChange(RingChange change, @Nullable Machine newcomer, boolean isDead) {}

    /** The progress of one requested change. */
    private static final class ChangeAttempt {
        final PlannedChange wanted;
        int attempts;
        boolean asking;
        boolean granted;

        ChangeAttempt(PlannedChange wanted) {
            this.wanted = wanted;
        }
    }

    void start() {
        pause();
    }

    /** Begins no change any more; one that must be is brought to its end. */
    void stop() {
        stopped = true;
        left = 0;
    }

    /** Whether no change is wanted any more, and none in progress. */
    boolean isDone() {
        return left == 0 && wish == null && isSettled();
    }

    private boolean isSettled() {
        return membership().undertaking() == null;
    }

    /** Wants this now, in place of whatever it would have wanted next. */
    void want(PlannedChange wanted) {
        wish = new ChangeAttempt(wanted);
        look();
    }

    private Membership membership() {
        return cluster.chronicle().latest().membership();
    }

    private void pause() {
        if (left > 0) {
            long pause = random.nextLong(1, 2 * cluster.scenario().turnover().pauseNanos());
            cluster.schedule().after(pause, "the operator", this::begin);
        }
    }

    private void begin() {
        if (left == 0) {
            return;
        }
        PlannedChange wanted = isSettled() ? wishes.draw(membership()) : null;
        if (wanted == null) {
            pause();
        } else {
            left--;
            want(wanted);
        }
    }

    private void look() {
        ChangeAttempt mine = wish;
        if (mine == null) {
            return;
        }
        admit(mine);
        Membership now = membership();
        boolean isMade = isMade(mine.wanted.change(), now);
        PendingRingChange inProgress = now.undertaking();
        if (inProgress != null) {
            if (isInTheWay(inProgress, mine)) {
                propose(new Command.Cancel(), _ -> {});
            }
            meddle();
        } else if (isMade || (mine.granted && !mine.wanted.isDead()) || isHopeless(mine)) {
            wish = null;
            givenUp(mine.wanted.newcomer());
            wishes.over(mine.wanted);
            pause();
            return;
        } else if (!mine.asking) {
            wish =
                    wishes.isVain(mine.wanted, now)
                            ? new ChangeAttempt(wishes.again(mine.wanted))
                            : mine;
            ask(wish);
        }
        cluster.schedule().after(POLL_NANOS, "the operator", this::look);
    }

    /**
     * Another change was begun a moment before, which waits for the dead one to make replicas: it
     * can never end but by being cancelled.
     */
    private static boolean isInTheWay(PendingRingChange inProgress, ChangeAttempt mine) {
        return mine.wanted.isDead()
                && !inProgress.change().equals(mine.wanted.change())
                && inProgress.step() == PendingRingChange.Step.BEGIN
                && !inProgress.isCancelled();
    }

    private boolean isHopeless(ChangeAttempt mine) {
        return !mine.asking && !mine.wanted.isDead() && (stopped || mine.attempts >= MAX_ATTEMPTS);
    }

    private static boolean isMade(RingChange change, Membership now) {
        return switch (change) {
            case RingChange.Leave _, RingChange.Remove _, RingChange.Replace _ ->
                    now.former().containsAll(change.departing());
            case RingChange.Several several ->
                    several.parts().stream().allMatch(part -> isMade(part, now));
            case RingChange.Join join ->
                    now.former().contains(join.subject())
                            || now.ring().member(join.subject()).isPresent();
            case RingChange.Reshape reshape ->
                    now.ring().member(reshape.subject()).map(reshape.member()::equals).orElse(true);
        };
    }

    private void givenUp(@Nullable Machine newcomer) {
        if (newcomer != null && newcomer.metadataLog() == null) {
            unheard.add(newcomer);
        }
    }

    /** A wish whose outcome nobody told was granted after all: its newcomer is waited for. */
    private void letLateIn(Membership membership) {
        PendingRingChange change = membership.undertaking();
        if (change != null) {
            unheard.stream()
                    .filter(late -> late.id().equals(change.change().subject()))
                    .findFirst()
                    .ifPresent(late -> {
                        unheard.remove(late);
                        late.comeBack();
                    });
        }
    }

    /** The newcomer is told, once whom it asked knows it for a member, and starts. */
    private void admit(ChangeAttempt mine) {
        Machine newcomer = mine.wanted.newcomer();
        if (newcomer != null && newcomer.metadataLog() == null) {
            cluster.doorkeeper().letIn(newcomer);
        }
    }

    private void ask(ChangeAttempt mine) {
        mine.asking = true;
        mine.attempts++;
        Machine newcomer = mine.wanted.newcomer();
        propose(
                new Command.Begin(
                        mine.wanted.change(),
                        newcomer == null ? null : SimulatedCluster.address(newcomer.id())),
                decision -> {
                    mine.asking = false;
                    mine.granted |= decision instanceof ProposalResult.Agreed;
                });
    }

    /** Through any member that runs; whether it dies or answers, the listener hears of it. */
    private void propose(Command command, Consumer<ProposalResult> listener) {
        List<SimulatedProcess> running = cluster.servers();
        if (running.isEmpty()) {
            listener.accept(new ProposalResult.NotAgreed("nobody runs"));
            return;
        }
        SimulatedProcess process = running.get(random.nextInt(running.size()));
        cluster.schedule().note("the operator asks " + process.self(), command.toString());
        boolean[] heard = {false};
        Consumer<ProposalResult> once =
                decision -> {
                    if (!heard[0]) {
                        heard[0] = true;
                        cluster.schedule().note("the operator hears", decision.toString());
                        listener.accept(decision);
                    }
                };
        process.onDeath(() -> once.accept(new ProposalResult.Unknown()));
        process.node().propose(command, TIMEOUT_NANOS, once);
    }

    /** While a change is in progress. */
    private void meddle() {
        if (stopped || cluster.scenario().turnover().changes() == 0) {
            return;
        }
        if (random.nextInt(SHARE_OF_CANCELS) == 0) {
            propose(new Command.Cancel(), _ -> {});
        } else if (random.nextInt(SHARE_OF_MORE) == 0) {
            RingChange other = wishes.another(membership());
            if (other != null) {
                propose(new Command.Begin(other, null), _ -> {});
            }
        }
        if (cluster.scenario().turnover().settings() && random.nextInt(SHARE_OF_SETTINGS) == 0) {
            propose(wishes.settings(), _ -> {});
        }
    }
}
