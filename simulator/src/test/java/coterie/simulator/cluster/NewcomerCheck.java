package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.membership.JoinHandler;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.status.Health;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.RingChange;
import coterie.simulator.cluster.SteadyLoad.Request;
import coterie.simulator.cluster.SteadyLoad.Sample;
import coterie.simulator.run.RingChangeScript;
import coterie.simulator.run.SimulatedOperator;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a ring change causes no outage while one old member is down, whatever happens to the
 * newcomers. Default requests may fail only while a fault is being detected. The change must not
 * flap, must end once all nodes work, and must lose no write.
 */
final class NewcomerCheck implements Interceptor {

    enum Change {
        JOIN,
        LEAVE,
        REPLACEMENT,
        WEIGHT,
        /** Two standbys get a weight. */
        ACTIVATION
    }

    enum Fate {
        HEALTHY,
        CRASH,
        FREEZE,
        ISOLATION,
        /** One old member and the newcomers cannot reach each other. */
        BROKEN_LINK
    }

    /** When the old member and the newcomers fail. */
    enum Moment {
        BEFORE,
        COPYING,
        SWITCHING
    }

    /** Covers a suspicion by gossip, and an election. */
    private static final long DETECTION_NANOS = 8_000 * MILLIS;

    private static final long OUTAGE_MILLIS = 30_000;
    private static final long RECOVERY_MILLIS = 120_000;
    private static final long REQUEST_INTERVAL_MILLIS = 50;
    private static final int MAX_EXAMPLES = 3;

    private final SplittableRandom random;
    private final Change change;
    private final Fate fate;
    private final Moment moment;
    private final SimulatedCluster cluster;
    private final RingChangeScript script;
    private final SteadyLoad sender;
    private final Machine victim;
    private final List<Machine> survivors;
    private final List<Machine> newcomers = new ArrayList<>();
    private final List<Request> storedWrites = new ArrayList<>();
    private final List<Sample> failures = new ArrayList<>();
    private final List<String> report = new ArrayList<>();
    private int writeCount;
    private int attempts;
    private boolean wasInProgress;
    private long faultNanos = -1;
    private boolean isHealed;

    NewcomerCheck(long seed, Change change, Fate fate, Moment moment) {
        this.random = new SplittableRandom(seed);
        this.change = change;
        this.fate = fate;
        this.moment = moment;
        int size = random.nextInt(change == Change.LEAVE ? 4 : 3, 6);
        this.cluster =
                SickNodeCheck.startCluster(
                        SickNodeCheck.scenario(seed, size, LatencyModel.VARIED, PlantedFault.NONE),
                        random,
                        this);
        this.script =
                new RingChangeScript(
                        cluster, new SimulatedOperator(cluster, random.split()), random.split());
        this.sender = new SteadyLoad(cluster, random.split(), List::of);
        this.victim = script.anyMemberExcept();
        this.survivors =
                cluster.machines().stream().filter(machine -> !machine.equals(victim)).toList();
    }

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    /** Returns the violations of the law. */
    List<String> run() {
        sender.initializeStrongKeys();
        Command command = prepare();
        cluster.metadataChecker().addEpochListener(this::onEpoch);
        sendFor(1_000, () -> false);
        if (moment == Moment.BEFORE) {
            fail();
            sendFor(DETECTION_NANOS / MILLIS, () -> false);
        }
        script.propose(survivors.getFirst().id().value(), command);
        sendFor(OUTAGE_MILLIS, () -> faultNanos >= 0);
        require(faultNanos >= 0, "the change does not reach the moment of the fault");
        sendFor(OUTAGE_MILLIS, () -> false);
        require(attempts <= 1, "the change has begun " + attempts + " times during one outage");
        checkFailures();
        heal();
        require(!membership().hasChange(), "the change does not end: " + membership());
        require(isApplied(), "the change is dropped");
        require(attempts <= 2, "the change has begun " + attempts + " times");
        failures.clear();
        storedWrites.forEach(write -> {
            read(write);
            cluster.scheduler().time().advanceMillis(1);
        });
        cluster.scheduler().time().advanceNanos(SteadyLoad.TIMEOUT_NANOS);
        require(failures.isEmpty(), "stored writes are unreadable: " + examples(failures));
        cluster.violations().toList().forEach(violation -> report.add(violation.toString()));
        return report;
    }

    private Command prepare() {
        NodeId subject = script.anyMemberExcept(survivors.getFirst()).id();
        return switch (change) {
            case JOIN -> commandToAdd(new RingChange.Join(addNewcomer()));
            case REPLACEMENT -> commandToAdd(new RingChange.Replace(subject, addNewcomer(), false));
            case LEAVE -> new Command.Begin(new RingChange.Leave(subject, false), null);
            case WEIGHT -> new Command.SetMember(subject, 3, null);
            case ACTIVATION ->
                    new Command.SetMembers(
                            List.of(
                                    new Command.SetMember(addStandby(), 1, null),
                                    new Command.SetMember(addStandby(), 1, null)));
        };
    }

    private Member addNewcomer() {
        newcomers.add(script.addMachine("m" + (newcomers.size() + 1)));
        return Member.of(newcomers.getLast().id());
    }

    private Command commandToAdd(RingChange join) {
        return JoinHandler.commandToAdd(
                join,
                SimulatedCluster.address(join.subject()),
                cluster.metadataChecker().latestMetadata());
    }

    /** Waits long enough for the standby to become a voter, if it may. */
    private NodeId addStandby() {
        Member standby = addNewcomer().withWeight(0);
        script.propose(
                survivors.getFirst().id().value(), commandToAdd(new RingChange.Join(standby)));
        sendFor(DETECTION_NANOS / MILLIS, () -> false);
        return standby.id();
    }

    private void onEpoch(Membership membership) {
        PendingRingChange pending = membership.pendingChange();
        attempts += pending != null && !wasInProgress ? 1 : 0;
        wasInProgress = pending != null;
        Step step = moment == Moment.COPYING ? Step.BEGIN : Step.SWITCH;
        if (faultNanos < 0 && pending != null && pending.step() == step) {
            faultNanos = now();
            script.after(0, this::fail);
        }
    }

    private void fail() {
        faultNanos = now();
        victim.crash();
        for (Machine newcomer : newcomers) {
            switch (fate) {
                case HEALTHY -> {}
                case CRASH -> newcomer.crash();
                case FREEZE -> {
                    SimulatedProcess process = newcomer.process();
                    if (process != null) {
                        process.suspend(OUTAGE_MILLIS * MILLIS);
                    }
                }
                case ISOLATION -> cluster.machines().forEach(other -> cut(newcomer, other));
                case BROKEN_LINK -> cut(newcomer, survivors.getLast());
            }
        }
    }

    private void cut(Machine one, Machine other) {
        if (!one.equals(other)) {
            cluster.network().block(one.id(), other.id());
            cluster.network().block(other.id(), one.id());
        }
    }

    private void heal() {
        isHealed = true;
        cluster.network().heal();
        cluster.machines().forEach(Machine::start);
        sendFor(RECOVERY_MILLIS, () -> !membership().hasChange());
        cluster.scheduler().time().advanceNanos(DETECTION_NANOS);
    }

    /**
     * Once reads have switched, a failed member may still read from the new ring until its lease
     * has expired, so no leader can step back sooner. A join that meets a known failure never
     * begins.
     */
    private void checkFailures() {
        long leaseNanos = moment == Moment.SWITCHING ? RingSettings.DEFAULT.leaseNanos() : 0;
        long endNanos = faultNanos + DETECTION_NANOS + leaseNanos;
        require(
                moment != Moment.BEFORE || change != Change.JOIN || attempts == 0,
                "the join has begun while a member was down");
        List<Sample> late =
                failures.stream()
                        .filter(sample -> sample.request().sentNanos() > endNanos)
                        .toList();
        require(late.isEmpty(), late.size() + " requests fail after detection: " + examples(late));
    }

    private boolean isApplied() {
        int owners = membership().ring().nonStandbyCount() - cluster.scenario().nodes().size();
        return switch (change) {
            case JOIN, ACTIVATION -> owners == newcomers.size();
            case LEAVE, REPLACEMENT -> membership().formerMembers().size() == 1;
            case WEIGHT ->
                    membership().ring().members().stream().anyMatch(each -> each.weight() > 1);
        };
    }

    private void sendFor(long millis, BooleanSupplier isDone) {
        long endNanos = now() + millis * MILLIS;
        while (now() < endNanos && !isDone.getAsBoolean()) {
            boolean mayStart = faultNanos < 0 || isHealed || fate != Fate.CRASH;
            for (Machine newcomer : newcomers) {
                if (mayStart && newcomer.metadataLogDisk() == null) {
                    cluster.joinSimulator().tryJoin(newcomer);
                }
            }
            if (storedWrites.isEmpty() || random.nextBoolean()) {
                write();
            } else {
                read(storedWrites.get(random.nextInt(storedWrites.size())));
            }
            cluster.scheduler().time().advanceMillis(REQUEST_INTERVAL_MILLIS);
        }
    }

    private void write() {
        Key key = Key.of(SteadyLoad.BUCKET, ("k" + writeCount++).getBytes(UTF_8));
        Request request =
                request(
                        random.nextInt(4) == 0 ? SteadyLoad.Type.STRONG_PUT : SteadyLoad.Type.PUT,
                        key);
        sender.send(
                request,
                outcome -> {
                    if (hasSucceeded(request, outcome)) {
                        storedWrites.add(request);
                    }
                });
    }

    private void read(Request write) {
        Request request =
                request(
                        write.type() == SteadyLoad.Type.PUT
                                ? SteadyLoad.Type.GET
                                : SteadyLoad.Type.STRONG_GET,
                        write.key());
        sender.send(
                request,
                outcome -> {
                    boolean isFound =
                            outcome instanceof StrongOutcome.Found
                                    || (outcome instanceof ReadOutcome.Read read
                                            && !read.siblings().isAbsent());
                    require(!hasSucceeded(request, outcome) || isFound, write.key() + " is lost");
                });
    }

    private boolean hasSucceeded(Request request, @Nullable Object outcome) {
        Sample sample = new Sample(request, now(), outcome);
        if (!sample.hasSucceeded()) {
            failures.add(sample);
        }
        return sample.hasSucceeded();
    }

    /** A load balancer would drop a node that says that it is cut off. */
    private Request request(SteadyLoad.Type type, Key key) {
        List<NodeId> entries =
                survivors.stream()
                        .filter(machine -> machine.process() != null)
                        .map(Machine::id)
                        .filter(id -> !membership().formerMembers().contains(id))
                        .toList();
        NodeId entry = entries.get(random.nextInt(entries.size()));
        Health health = cluster.machine(entry).process().node().healthOf(entry);
        require(health != Health.CUT_OFF, entry + " says that it is cut off");
        return new Request(type, Quorum.Kind.STRICT, key, entry, now());
    }

    private void require(boolean condition, String violation) {
        if (!condition && !report.contains(violation)) {
            report.add(violation);
        }
    }

    private List<String> examples(List<Sample> samples) {
        return samples.reversed().stream()
                .limit(MAX_EXAMPLES)
                .map(sample ->
                        "%s through %s after %s ms: %s"
                                .formatted(
                                        sample.request().type(),
                                        sample.request().through(),
                                        (sample.request().sentNanos() - faultNanos) / MILLIS,
                                        sample.outcome()))
                .toList();
    }

    private Membership membership() {
        return script.membership();
    }

    private long now() {
        return cluster.scheduler().now();
    }
}
