package coterie.simulator.cluster;

import coterie.replication.shard.Event;
import coterie.ring.Membership;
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

    /** After which a run counts as one that never comes to rest, if its ring does not change. */
    private static final long MAX_EVENTS = 3_000_000;

    /** So many more for each change of the ring: twice what some take. */
    private static final long MAX_EVENTS_A_CHANGE = 120_000;

    /** A node is ready after so long at the most, though it be unsure of what it knows. */
    private static final long READY_NANOS = 5_000 * Scenario.MILLIS;

    /** In all the trouble changes may not come to their end; so long is each waited for. */
    private static final long LONGEST_CHANGE_NANOS = 30_000 * Scenario.MILLIS;

    private static final long TURN_NANOS = 100 * Scenario.MILLIS;

    private final TraceHash trace;
    private final TracedScheduler schedule;
    private final SimulatedCluster cluster;
    private final Nemesis nemesis;
    private final SimulatedOperator operator;
    private final SplittableRandom directing;
    private final HealingPhase healing;
    private final List<SimulatedClient> clients = new ArrayList<>();

    private Simulation(Scenario scenario, TraceListener witness) {
        SplittableRandom random = new SplittableRandom(scenario.seed() ^ 0x5117_C0DEL);
        this.trace = new TraceHash(witness);
        this.schedule = new TracedScheduler(trace);
        this.cluster =
                new SimulatedCluster(scenario, schedule, random.split(), NodeObserver.SILENT);
        this.nemesis = new Nemesis(cluster, random.split());
        this.healing = new HealingPhase(cluster, random.split());
        for (int i = 0; i < scenario.clients(); i++) {
            int requests = scenario.requests() / scenario.clients();
            clients.add(new SimulatedClient(cluster, random.split(), "c" + i, requests));
        }
        this.operator = new SimulatedOperator(cluster, random.split());
        cluster.changesWhile(() -> !operator.isDone());
        this.directing = random.split();
    }

    /**
     * The outcome of a run.
     *
     * @param scenario the run's parameters
     * @param traceHash the fingerprint of all events, which is the same whenever the scenario is
     *     run
     * @param events the number of events
     * @param answered how many requests got a response
     * @param failed how many of them failed
     * @param violations the rule violations in order of occurrence; empty if the run passed
     * @param marks how often each event was seen
     * @param mishaps the rare failures that occurred
     * @param membership the final members
     */
    public record Result(
            Scenario scenario,
            long traceHash,
            long events,
            int answered,
            int failed,
            List<Violation> violations,
            Map<Event, Integer> marks,
            Set<CoverageEvent> mishaps,
            Membership membership) {

        /** Whether the run broke this rule. */
        public boolean broke(Rule rule) {
            return violations.stream().anyMatch(violation -> violation.rule() == rule);
        }

        /** How many rules the run broke. */
        public long rulesBroken() {
            return violations.stream().map(Violation::rule).distinct().count();
        }
    }

    /** Runs the scenario from its beginning to its end. */
    public static Result run(Scenario scenario) {
        return run(scenario, (_, _, _) -> {});
    }

    /** Runs the scenario and tells of everything that happens. */
    public static Result run(Scenario scenario, TraceListener witness) {
        return new Simulation(scenario, witness).run(_ -> {}, true);
    }

    /** Runs the scenario, in which happens what the plot has its director do. */
    static Result run(Scenario scenario, TraceListener witness, Consumer<RingChangeScript> plot) {
        return new Simulation(scenario, witness).run(plot, true);
    }

    /** The same until the trouble ends, for a plot that judges the healing by itself. */
    static Result runUntilHealing(
            Scenario scenario, TraceListener witness, Consumer<RingChangeScript> plot) {
        return new Simulation(scenario, witness).run(plot, false);
    }

    private Result run(Consumer<RingChangeScript> plot, boolean awaitsHealing) {
        cluster.machines().forEach(Machine::start);
        runWhile(() -> schedule.now() < READY_NANOS && !isVerified());
        clients.forEach(SimulatedClient::start);
        nemesis.start();
        operator.start();
        RingChangeScript director = new RingChangeScript(cluster, operator, directing);
        cluster.plottedWhile(director::isBusy);
        plot.accept(director);
        int changes = Math.max(1, changes());
        long changesEnd = schedule.now() + LONGEST_CHANGE_NANOS * changes;
        runWhile(() -> isAtWork(changesEnd) || director.isBusy());
        nemesis.stop();
        operator.stop();
        healing.start();
        runWhile(() -> awaitsHealing && !healing.isDone());
        return new Result(
                cluster.scenario(),
                trace.hash(),
                trace.length(),
                cluster.answered(),
                cluster.failed(),
                cluster.findings().violations(),
                cluster.marks(),
                cluster.mishaps(),
                cluster.chronicle().latest().membership());
    }

    private int changes() {
        return cluster.scenario().turnover().changes();
    }

    private boolean isAtWork(long changesEnd) {
        return clients.stream().anyMatch(client -> !client.isDone())
                || (!operator.isDone() && schedule.now() < changesEnd);
    }

    private boolean isVerified() {
        return cluster.processes().stream().allMatch(process -> process.node().isVerified());
    }

    private void runWhile(BooleanSupplier condition) {
        long most = MAX_EVENTS + changes() * MAX_EVENTS_A_CHANGE;
        long until = schedule.now();
        while (condition.getAsBoolean()) {
            until += TURN_NANOS;
            while (schedule.step(until)) {
                if (trace.length() > most) {
                    cluster.findings().broken(Rule.ANSWERED_ONCE, "the run does not come to rest");
                    return;
                }
            }
        }
    }
}
