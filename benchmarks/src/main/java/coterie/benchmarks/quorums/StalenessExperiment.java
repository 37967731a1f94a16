package coterie.benchmarks.quorums;

import coterie.benchmarks.load.PayloadGenerator;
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
final class StalenessExperiment {

    /** At this limit, the next trial waits. */
    static final int MAX_CONCURRENT_TRIALS = 4096;

    private static final int VALUE_BYTES = 100;
    private static final long TIMEOUT_NANOS = 20_000_000_000L;
    private static final String BUCKET = "staleness";

    private final Plan plan;
    private final SplittableRandom random;
    private final WarsRecorder recorder = new WarsRecorder();
    private final LatencySamples localWriteLatencies = new LatencySamples();
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_TRIALS);
    private final Content value =
            new Content("application/octet-stream", PayloadGenerator.randomValue(VALUE_BYTES));

    /**
     * The parameters of the experiment.
     *
     * @param settings the combinations of N, R and W
     * @param delaysMillis the delays between acknowledgement and read, ascending
     * @param trials the number of trials for each setting and delay
     * @param perSecond the rate of trials
     * @param warmUpTrials the number of unmeasured trials at the start
     * @param seed determines the order of the trials and the nodes that they use
     */
    record Plan(
            List<QuorumSetting> settings,
            List<Double> delaysMillis,
            int trials,
            int perSecond,
            int warmUpTrials,
            long seed) {
        Plan {
            settings = List.copyOf(settings);
            delaysMillis = List.copyOf(delaysMillis);
        }
    }

    /**
     * One write and the read that follows it. Each combination of setting and delay has its own
     * counters; warm-up trials have none.
     */
    private record Trial(int number, QuorumSetting setting, int counterIndex, double delayMillis) {
        static final int NOT_COUNTED = -1;

        Key key() {
            return Key.of(
                    BUCKET,
                    String.format(Locale.ROOT, "key%010d", number)
                            .getBytes(StandardCharsets.US_ASCII));
        }
    }

    StalenessExperiment(Plan plan) {
        this.plan = plan;
        this.random = new SplittableRandom(plan.seed());
    }

    /** Runs all trials on a new cluster. */
    StalenessResult run(ClusterSetup setup)
            throws StartException, InterruptedException, IOException {
        int counterCount = plan.settings().size() * plan.delaysMillis().size();
        AtomicIntegerArray reads = new AtomicIntegerArray(counterCount);
        AtomicIntegerArray staleReads = new AtomicIntegerArray(counterCount);
        try (InProcessCluster cluster = InProcessCluster.start(setup, List.of(), 1, recorder);
                DelayScheduler scheduler = new DelayScheduler()) {
            runAtFixedRate(cluster, scheduler, warmUpTrials(), reads, staleReads);
            recorder.startRecording();
            runAtFixedRate(cluster, scheduler, measuredTrials(), reads, staleReads);
        }
        List<StalenessResult.Series> series = new ArrayList<>();
        for (int settingIndex = 0; settingIndex < plan.settings().size(); settingIndex++) {
            List<StalenessResult.Point> points = new ArrayList<>();
            for (int delayIndex = 0; delayIndex < plan.delaysMillis().size(); delayIndex++) {
                int counterIndex = settingIndex * plan.delaysMillis().size() + delayIndex;
                points.add(
                        new StalenessResult.Point(
                                plan.delaysMillis().get(delayIndex),
                                reads.get(counterIndex),
                                staleReads.get(counterIndex)));
            }
            series.add(new StalenessResult.Series(plan.settings().get(settingIndex), points));
        }
        return new StalenessResult(setup, recorder.samples(localWriteLatencies), series);
    }

    private List<Trial> warmUpTrials() {
        List<Trial> trials = new ArrayList<>();
        for (int i = 0; i < plan.warmUpTrials(); i++) {
            trials.add(
                    new Trial(
                            i,
                            plan.settings().get(i % plan.settings().size()),
                            Trial.NOT_COUNTED,
                            plan.delaysMillis().getFirst()));
        }
        return trials;
    }

    private List<Trial> measuredTrials() {
        List<Trial> trials = new ArrayList<>();
        int number = plan.warmUpTrials();
        for (int i = 0; i < plan.trials(); i++) {
            int counterIndex = 0;
            for (QuorumSetting setting : plan.settings()) {
                for (double millis : plan.delaysMillis()) {
                    trials.add(new Trial(number++, setting, counterIndex++, millis));
                }
            }
        }
        Collections.shuffle(trials, new Random(plan.seed()));
        return trials;
    }

    private void runAtFixedRate(
            InProcessCluster cluster,
            DelayScheduler scheduler,
            List<Trial> trials,
            AtomicIntegerArray reads,
            AtomicIntegerArray staleReads)
            throws InterruptedException {
        long start = System.nanoTime();
        for (int i = 0; i < trials.size(); i++) {
            long dueNanos = start + i * 1_000_000_000L / plan.perSecond();
            for (long remainingNanos = dueNanos - System.nanoTime();
                    remainingNanos > 0;
                    remainingNanos = dueNanos - System.nanoTime()) {
                LockSupport.parkNanos(remainingNanos);
            }
            permits.acquire();
            startTrial(cluster, scheduler, trials.get(i), reads, staleReads);
        }
        permits.acquire(MAX_CONCURRENT_TRIALS);
        permits.release(MAX_CONCURRENT_TRIALS);
    }

    private void startTrial(
            InProcessCluster cluster,
            DelayScheduler scheduler,
            Trial trial,
            AtomicIntegerArray reads,
            AtomicIntegerArray staleReads) {
        int nodes = cluster.setup().nodes();
        int writer = random.nextInt(nodes);
        int reader = (writer + 1 + random.nextInt(nodes - 1)) % nodes;
        QuorumSetting setting = trial.setting();
        Key key = trial.key();
        PutRequest put =
                new PutRequest(
                        key,
                        value,
                        null,
                        setting.n(),
                        new ReplicaCount.Exactly(setting.w()),
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS);
        storeOf(cluster, writer)
                .put(
                        put,
                        outcome -> {
                            if (!(outcome instanceof WriteOutcome.Written written)) {
                                permits.release();
                                return;
                            }
                            recordLocalWriteLatency(trial, written.receipt());
                            Runnable read =
                                    () ->
                                            read(
                                                    storeOf(cluster, reader),
                                                    trial,
                                                    written,
                                                    reads,
                                                    staleReads);
                            if (trial.delayMillis() == 0) {
                                read.run();
                            } else {
                                scheduler.schedule((long) (trial.delayMillis() * 1e6), read);
                            }
                        });
    }

    private static KeyValueStore storeOf(InProcessCluster cluster, int node) {
        return Objects.requireNonNull(cluster.storeOf(new NodeId("n" + (node + 1))));
    }

    /**
     * A write that only its coordinator has acknowledged gives a sample of the local write latency.
     */
    private void recordLocalWriteLatency(Trial trial, QuorumReceipt receipt) {
        Long sentNanos = recorder.removeFirstSentNanos(trial.key());
        boolean isCoordinatorOnly =
                receipt.replicas().size() == 1
                        && receipt.replicas().getFirst().node().equals(receipt.coordinator());
        if (isCoordinatorOnly && sentNanos != null && trial.counterIndex() != Trial.NOT_COUNTED) {
            localWriteLatencies.addNanos(Math.max(0, System.nanoTime() - sentNanos));
        }
    }

    private void read(
            KeyValueStore reader,
            Trial trial,
            WriteOutcome.Written written,
            AtomicIntegerArray reads,
            AtomicIntegerArray staleReads) {
        QuorumSetting setting = trial.setting();
        reader.get(
                new GetRequest(
                        trial.key(),
                        null,
                        setting.n(),
                        new ReplicaCount.Exactly(setting.r()),
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS),
                outcome -> {
                    if (outcome instanceof ReadOutcome.Read result
                            && trial.counterIndex() != Trial.NOT_COUNTED) {
                        reads.incrementAndGet(trial.counterIndex());
                        if (!result.siblings().context().covers(written.context())) {
                            staleReads.incrementAndGet(trial.counterIndex());
                        }
                    }
                    permits.release();
                });
    }
}
