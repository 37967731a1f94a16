package coterie.benchmarks.quorums;

import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.server.StartException;
import coterie.storage.version.Content;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures stale reads by writing a key through one node and reading it through another, a given
 * time after the acknowledgement. It repeats this at a fixed rate, for all quorum settings and
 * delays in random order.
 */
final class StalenessTrial {

    /** So many writes and reads are in progress at most; at the bound the next one waits. */
    static final int IN_PROGRESS = 4096;

    private static final int VALUE_BYTES = 100;
    private static final long TIMEOUT_NANOS = 20_000_000_000L;
    private static final String BUCKET = "staleness";

    private final Plan plan;
    private final SplittableRandom random;
    private final WarsRecorder hops = new WarsRecorder();
    private final LatencySamples local = new LatencySamples();
    private final Semaphore room = new Semaphore(IN_PROGRESS);
    private final Content value = new Content("application/octet-stream", new byte[VALUE_BYTES]);

    /**
     * The parameters of the experiment.
     *
     * @param choices of N, R and W
     * @param laterMillis times between acknowledgement and read, ascending
     * @param trials for each choice and time
     * @param perSecond the rate
     * @param unmeasured the number of warm-up trials
     * @param seed determines the order of the trials and the nodes that they use
     */
    record Plan(
            List<QuorumSetting> choices,
            List<Double> laterMillis,
            int trials,
            int perSecond,
            int unmeasured,
            long seed) {
        Plan {
            choices = List.copyOf(choices);
            laterMillis = List.copyOf(laterMillis);
        }
    }

    /**
     * One write and the read that follows it. The slot identifies its choice and delay by their
     * positions in the plan.
     */
    private record Trial(int number, QuorumSetting choice, int slot, double laterMillis) {
        static final int UNCOUNTED = -1;

        Key key() {
            return Key.of(
                    BUCKET,
                    String.format(Locale.ROOT, "key%010d", number)
                            .getBytes(StandardCharsets.US_ASCII));
        }
    }

    StalenessTrial(Plan plan) {
        this.plan = plan;
        this.random = new SplittableRandom(plan.seed());
    }

    /** Runs all trials on a new cluster of that shape. */
    StalenessResult run(ClusterSetup shape)
            throws StartException, InterruptedException, IOException {
        int slots = plan.choices().size() * plan.laterMillis().size();
        AtomicIntegerArray reads = new AtomicIntegerArray(slots);
        AtomicIntegerArray stale = new AtomicIntegerArray(slots);
        try (InProcessCluster cluster = InProcessCluster.start(shape, List.of(), 1, hops);
                DelayScheduler later = new DelayScheduler()) {
            pace(cluster, later, warmUp(), reads, stale);
            hops.record();
            pace(cluster, later, measured(), reads, stale);
        }
        List<StalenessResult.Series> series = new ArrayList<>();
        for (int c = 0; c < plan.choices().size(); c++) {
            List<StalenessResult.Point> points = new ArrayList<>();
            for (int t = 0; t < plan.laterMillis().size(); t++) {
                int slot = c * plan.laterMillis().size() + t;
                points.add(
                        new StalenessResult.Point(
                                plan.laterMillis().get(t), reads.get(slot), stale.get(slot)));
            }
            series.add(new StalenessResult.Series(plan.choices().get(c), points));
        }
        return new StalenessResult(shape, hops.oneWay(local), series);
    }

    private List<Trial> warmUp() {
        List<Trial> trials = new ArrayList<>();
        for (int i = 0; i < plan.unmeasured(); i++) {
            trials.add(
                    new Trial(
                            i,
                            plan.choices().get(i % plan.choices().size()),
                            Trial.UNCOUNTED,
                            plan.laterMillis().getFirst()));
        }
        return trials;
    }

    private List<Trial> measured() {
        List<Trial> trials = new ArrayList<>();
        int number = plan.unmeasured();
        for (int i = 0; i < plan.trials(); i++) {
            int slot = 0;
            for (QuorumSetting choice : plan.choices()) {
                for (double millis : plan.laterMillis()) {
                    trials.add(new Trial(number++, choice, slot++, millis));
                }
            }
        }
        Collections.shuffle(trials, new Random(plan.seed()));
        return trials;
    }

    private void pace(
            InProcessCluster cluster,
            DelayScheduler line,
            List<Trial> trials,
            AtomicIntegerArray reads,
            AtomicIntegerArray stale)
            throws InterruptedException {
        long start = System.nanoTime();
        for (int i = 0; i < trials.size(); i++) {
            long due = start + i * 1_000_000_000L / plan.perSecond();
            for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
                LockSupport.parkNanos(left);
            }
            room.acquire();
            begin(cluster, line, trials.get(i), reads, stale);
        }
        room.acquire(IN_PROGRESS);
        room.release(IN_PROGRESS);
    }

    private void begin(
            InProcessCluster cluster,
            DelayScheduler line,
            Trial trial,
            AtomicIntegerArray reads,
            AtomicIntegerArray stale) {
        int nodes = cluster.shape().nodes();
        int writer = random.nextInt(nodes);
        int reader = (writer + 1 + random.nextInt(nodes - 1)) % nodes;
        QuorumSetting choice = trial.choice();
        Key key = trial.key();
        PutRequest put =
                new PutRequest(
                        key,
                        value,
                        null,
                        choice.n(),
                        new ReplicaCount.Exactly(choice.w()),
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS);
        entry(cluster, writer)
                .put(
                        put,
                        outcome -> {
                            if (!(outcome instanceof WriteOutcome.Written written)) {
                                room.release();
                                return;
                            }
                            measureLocal(trial, written.evidence());
                            Runnable read =
                                    () ->
                                            read(
                                                    entry(cluster, reader),
                                                    trial,
                                                    written,
                                                    reads,
                                                    stale);
                            if (trial.laterMillis() == 0) {
                                read.run();
                            } else {
                                line.after((long) (trial.laterMillis() * 1e6), read);
                            }
                        });
    }

    private static KeyValueStore entry(InProcessCluster cluster, int node) {
        return Objects.requireNonNull(cluster.entry(new NodeId("n" + (node + 1))));
    }

    /** A write that its coordinator alone had acknowledged tells how long that took by itself. */
    private void measureLocal(Trial trial, QuorumReceipt evidence) {
        Long sent = hops.takeFirstSent(trial.key());
        boolean alone =
                evidence.replicas().size() == 1
                        && evidence.replicas().getFirst().node().equals(evidence.coordinator());
        if (alone && sent != null && trial.slot() != Trial.UNCOUNTED) {
            local.addNanos(Math.max(0, System.nanoTime() - sent));
        }
    }

    private void read(
            KeyValueStore reader,
            Trial trial,
            WriteOutcome.Written written,
            AtomicIntegerArray reads,
            AtomicIntegerArray stale) {
        QuorumSetting choice = trial.choice();
        reader.get(
                new GetRequest(
                        trial.key(),
                        null,
                        choice.n(),
                        new ReplicaCount.Exactly(choice.r()),
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS),
                outcome -> {
                    if (outcome instanceof ReadOutcome.Read found
                            && trial.slot() != Trial.UNCOUNTED) {
                        reads.incrementAndGet(trial.slot());
                        if (!found.siblings().context().covers(written.context())) {
                            stale.incrementAndGet(trial.slot());
                        }
                    }
                    room.release();
                });
    }
}
