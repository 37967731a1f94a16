package coterie.simulator.run;

import coterie.cluster.environment.Event;
import coterie.ring.Membership;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.check.Rule;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TraceListener;
import coterie.simulator.check.TracedScheduler;
import coterie.simulator.check.Violation;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.NodeObserver;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import coterie.storage.core.tables.CorruptShardException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * One run of a whole cluster in one thread and in virtual time. The nodes are real, and their
 * environment is generated from a seed.
 *
 * <p>Clients send requests while the {@link Nemesis} injects failures. The cluster is then healed,
 * and its final state is checked against the true history.
 */
public final class Simulation {

    /**
     * A run without ring changes that exceeds this number of events is considered not to terminate.
     */
    private static final long MAX_EVENTS = 3_000_000;

    /**
     * The extra events allowed for each ring change: about twice the number that an expensive
     * change needs.
     */
    private static final long MAX_EVENTS_PER_CHANGE = 120_000;

    /** After this time a node is ready, even if it is still unverified. */
    private static final long READY_TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;

    /**
     * How long to wait for each ring change before healing, since failures may keep it from
     * finishing.
     */
    private static final long CHANGE_TIMEOUT_NANOS = 30_000 * Scenario.MILLIS;

    /** How long a test that brings its own clients runs them, at least. */
    private static final long SCRIPTED_WORKLOAD_NANOS = 20_000 * Scenario.MILLIS;

    private static final long STEP_NANOS = 100 * Scenario.MILLIS;

    private final TraceHash trace;
    private final TracedScheduler scheduler;
    private final SimulatedCluster cluster;
    private final Nemesis nemesis;
    private final SimulatedOperator operator;
    private final SplittableRandom scriptRandom;
    private final HealingPhase healing;
    private final List<SimulatedClient> clients = new ArrayList<>();

    private Simulation(Scenario scenario, TraceListener listener) {
        this(scenario, listener, NodeObserver.NONE);
    }

    private Simulation(Scenario scenario, TraceListener listener, NodeObserver observer) {
        SplittableRandom random = new SplittableRandom(scenario.seed() ^ 0x5117_C0DEL);
        this.trace = new TraceHash(listener);
        this.scheduler = new TracedScheduler(trace);
        this.cluster = new SimulatedCluster(scenario, scheduler, random.split(), observer);
        this.nemesis = new Nemesis(cluster, random.split());
        this.healing = new HealingPhase(cluster, random.split());
        for (int i = 0; i < scenario.clients(); i++) {
            int requests = scenario.requests() / scenario.clients();
            clients.add(new SimulatedClient(cluster, random.split(), "c" + i, requests));
        }
        this.operator = new SimulatedOperator(cluster, random.split());
        cluster.setRingChangesPending(() -> !operator.isDone());
        this.scriptRandom = random.split();
    }

    /**
     * The outcome of a run.
     *
     * @param scenario the run's parameters
     * @param traceHash the fingerprint of all events, which is the same whenever the scenario is
     *     run
     * @param tracedEventCount the number of events
     * @param responseCount how many requests got a response
     * @param failureCount how many of them failed
     * @param violations the rule violations in order of occurrence; empty if the run passed
     * @param eventCounts how often each event was seen
     * @param coverageEvents the rare failures that occurred
     * @param membership the final members
     */
    public record Result(
            Scenario scenario,
            long traceHash,
            long tracedEventCount,
            int responseCount,
            int failureCount,
            List<Violation> violations,
            Map<Event, Integer> eventCounts,
            Set<CoverageEvent> coverageEvents,
            Membership membership) {

        public boolean violated(Rule rule) {
            return violations.stream().anyMatch(violation -> violation.rule() == rule);
        }

        public long violatedRuleCount() {
            return violations.stream().map(Violation::rule).distinct().count();
        }
    }

    /** Runs the scenario from its beginning to its end. */
    public static Result run(Scenario scenario) {
        return run(scenario, (_, _, _) -> {});
    }

    /** Runs the scenario, and reports every event to the listener. */
    public static Result run(Scenario scenario, TraceListener listener) {
        return new Simulation(scenario, listener).run(_ -> {}, true);
    }

    public static Result observe(
            Scenario scenario, NodeObserver observer, Consumer<RingChangeScript> scriptSetup) {
        return new Simulation(scenario, (_, _, _) -> {}, observer).run(scriptSetup, true);
    }

    /** Runs the scenario with scripted ring changes and failures. */
    public static Result run(
            Scenario scenario, TraceListener listener, Consumer<RingChangeScript> scriptSetup) {
        return new Simulation(scenario, listener).run(scriptSetup, true);
    }

    /**
     * Runs a scripted scenario only until healing begins, for tests that check the recovery
     * themselves.
     */
    public static Result runUntilHealing(
            Scenario scenario, TraceListener listener, Consumer<RingChangeScript> scriptSetup) {
        return new Simulation(scenario, listener).run(scriptSetup, false);
    }

    private Result run(Consumer<RingChangeScript> scriptSetup, boolean awaitsHealing) {
        try {
            runPhases(scriptSetup, awaitsHealing);
        } catch (CorruptShardException e) {
            if (!awaitsHealing) {
                throw e; // the caller would continue to use the cluster
            }
            // No injected failure is that severe, and the run cannot heal without the node.
            cluster.violations()
                    .report(Rule.NO_NODE_BREAKS, "a shard cannot be opened: " + e.getMessage());
        }
        return new Result(
                cluster.scenario(),
                trace.hash(),
                trace.eventCount(),
                cluster.responseCount(),
                cluster.failureCount(),
                cluster.violations().toList(),
                cluster.eventCounts(),
                cluster.coverageEvents(),
                cluster.metadataChecker().latestMetadata().membership());
    }

    private void runPhases(Consumer<RingChangeScript> scriptSetup, boolean awaitsHealing) {
        cluster.machines().forEach(Machine::start);
        runWhile(() ->
                scheduler.now() < READY_TIMEOUT_NANOS
                        && !cluster.processes().stream().allMatch(this::isReady));
        clients.forEach(SimulatedClient::start);
        nemesis.start();
        operator.start();
        if (cluster.scenario().churn().versions().upgradesMidway()) {
            scheduleUpgrade();
        }
        RingChangeScript script = new RingChangeScript(cluster, operator, scriptRandom);
        cluster.setScriptPending(script::hasPendingTasks);
        scriptSetup.accept(script);
        int changes = Math.max(1, ringChangeCount());
        long changesDeadlineNanos = scheduler.now() + CHANGE_TIMEOUT_NANOS * changes;
        runWhile(() -> isWorkloadRunning(changesDeadlineNanos) || script.hasPendingTasks());
        nemesis.stop();
        operator.stop();
        healing.start();
        runWhile(() -> awaitsHealing && !healing.isDone());
    }

    private int ringChangeCount() {
        return cluster.scenario().churn().ringChangeCount();
    }

    private boolean isWorkloadRunning(long changesDeadlineNanos) {
        return clients.stream().anyMatch(client -> !client.isDone())
                || (!operator.isDone() && scheduler.now() < changesDeadlineNanos);
    }

    /** Runs with ring changes do not wait for a leader, so that faults also hit the bootstrap. */
    private boolean isReady(SimulatedProcess process) {
        return process.node().isVerified()
                && (!cluster.scenario().churn().isRingFixed()
                        || process.node().hasLease(process.clockNanos()));
    }

    /** The clients need at least their pauses, so the upgrade falls between their requests. */
    private void scheduleUpgrade() {
        Scenario scenario = cluster.scenario();
        long workloadNanos =
                scenario.clients() == 0
                        ? SCRIPTED_WORKLOAD_NANOS
                        : scenario.thinkTimeNanos() * scenario.requests() / scenario.clients();
        scheduler.after(workloadNanos / 2, "the operator", cluster::upgrade);
    }

    private void runWhile(BooleanSupplier condition) {
        int regions = cluster.scenario().ring().regions().size();
        long maxEvents = regions * (MAX_EVENTS + ringChangeCount() * MAX_EVENTS_PER_CHANGE);
        long stepEndNanos = scheduler.now();
        while (condition.getAsBoolean()) {
            stepEndNanos += STEP_NANOS;
            while (scheduler.step(stepEndNanos)) {
                if (trace.eventCount() > maxEvents) {
                    cluster.violations()
                            .report(Rule.ANSWERED_ONCE, "the run exceeded its event limit");
                    return;
                }
            }
        }
    }
}
