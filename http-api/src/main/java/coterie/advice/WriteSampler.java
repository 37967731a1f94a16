package coterie.advice;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ImportOutcome;
import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.ClusterView;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.storage.version.Content;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A {@link KeyValueStore} decorator that samples a few client writes. It traces a sampled write,
 * and reads each replica when the write is acknowledged. It issues no writes of its own.
 * Thread-safe.
 */
public final class WriteSampler implements KeyValueStore {

    static final int MAX_SAMPLES = 512;

    /** Below this count, writes are sampled back to back, so that advice is available soon. */
    static final int WARM_UP_SAMPLES = 2 * Advice.MIN_SAMPLES;

    static final int SAMPLES_PER_SECOND = 2;
    static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(15);

    /** A larger value costs too much to read from each replica. */
    static final int MAX_VALUE_BYTES = 64 << 10;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long READ_TIMEOUT_NANOS = 5 * SECOND_NANOS;

    private final KeyValueStore store;
    private final ClusterView cluster;
    private final LongSupplier nanoClock;
    private final Deque<SampledWrite> sampledWrites = new ArrayDeque<>();
    private final AtomicBoolean isSampling = new AtomicBoolean();
    private final LongAdder writes = new LongAdder();
    private volatile long countedSinceNanos;
    private volatile long writesPerSample = 1;
    private volatile int samplesThisSecond;

    /**
     * @param nanoClock a monotonic clock
     */
    public WriteSampler(KeyValueStore store, ClusterView cluster, LongSupplier nanoClock) {
        this.store = store;
        this.cluster = cluster;
        this.nanoClock = nanoClock;
        this.countedSinceNanos = nanoClock.getAsLong();
    }

    @Override
    public void put(PutRequest request, Consumer<WriteOutcome> listener) {
        List<NodeId> replicas = shouldSample() ? replicasToSample(request) : List.of();
        if (replicas.size() < 2 || !isSampling.compareAndSet(false, true)) {
            store.put(request, listener);
            return;
        }
        RequestTrace trace = request.trace() == null ? new RequestTrace() : request.trace();
        store.put(
                request.withTrace(trace),
                outcome -> {
                    if (outcome instanceof WriteOutcome.Written written
                            && written.receipt().coordinator().equals(cluster.self())) {
                        new SampledWrite(replicas, trace, written).readReplicas(request.key());
                    } else {
                        isSampling.set(false);
                    }
                    listener.accept(outcome);
                });
    }

    /**
     * Samples by write count and not by time, because busy periods would otherwise be
     * underrepresented.
     */
    private boolean shouldSample() {
        writes.increment();
        if (nanoClock.getAsLong() - countedSinceNanos >= SECOND_NANOS) {
            updateSamplingRate();
        }
        return ThreadLocalRandom.current().nextLong(writesPerSample) == 0;
    }

    private synchronized void updateSamplingRate() {
        long now = nanoClock.getAsLong();
        long elapsed = now - countedSinceNanos;
        if (elapsed >= SECOND_NANOS) {
            evictExpired(now);
            double perSecond = (double) writes.sumThenReset() * SECOND_NANOS / elapsed;
            writesPerSample =
                    sampledWrites.size() < WARM_UP_SAMPLES
                            ? 1
                            : Math.max(1, Math.round(perSecond / SAMPLES_PER_SECOND));
            countedSinceNanos = now;
            samplesThisSecond = 0;
        }
    }

    /**
     * Returns this node followed by the other replicas, or an empty list if the write should not be
     * sampled.
     */
    private List<NodeId> replicasToSample(PutRequest request) {
        if (isSampling.get()
                || samplesThisSecond >= 2 * SAMPLES_PER_SECOND
                || !(request.action() instanceof KeyWrite.Store(Content content))
                || content.bytes().length > MAX_VALUE_BYTES) {
            return List.of();
        }
        BucketProperties bucket = cluster.metadata().bucket(request.key().bucket());
        PreferenceList list =
                cluster.preferenceList(
                        cluster.ring().partitioner().of(request.key()),
                        request.options().n() == null ? bucket.n() : request.options().n(),
                        request.options().kind() == null
                                ? bucket.kind()
                                : request.options().kind());
        List<NodeId> replicas = new ArrayList<>(list.primaries());
        if (!replicas.remove(cluster.self())) {
            return List.of();
        }
        replicas.addFirst(cluster.self());
        return List.copyOf(replicas);
    }

    private synchronized void addSample(SampledWrite write) {
        sampledWrites.add(write);
        if (sampledWrites.size() > WARM_UP_SAMPLES) {
            samplesThisSecond = samplesThisSecond + 1;
        }
        if (sampledWrites.size() > MAX_SAMPLES) {
            sampledWrites.removeFirst();
        }
        isSampling.set(false);
    }

    private void evictExpired(long now) {
        while (!sampledWrites.isEmpty()
                && now - sampledWrites.getFirst().acknowledgedNanos > RETENTION_NANOS) {
            sampledWrites.removeFirst();
        }
    }

    /** The recent samples, except those whose write still waits for a replica's reply. */
    public synchronized List<WriteSample> samples() {
        evictExpired(nanoClock.getAsLong());
        return sampledWrites.stream().flatMap(write -> write.sample().stream()).toList();
    }

    /**
     * A sampled write that has been acknowledged. Its trace keeps growing while replicas respond.
     */
    private final class SampledWrite {

        private final List<NodeId> replicas;
        private final RequestTrace trace;
        private final WriteOutcome.Written written;
        private final long acknowledgedNanos = nanoClock.getAsLong();
        private final Map<NodeId, Long> readMicros = new ConcurrentHashMap<>();
        private final AtomicInteger freshCount = new AtomicInteger();
        private final AtomicInteger responseCount = new AtomicInteger();

        SampledWrite(List<NodeId> replicas, RequestTrace trace, WriteOutcome.Written written) {
            this.replicas = replicas;
            this.trace = trace;
            this.written = written;
        }

        void readReplicas(Key key) {
            for (NodeId replica : replicas) {
                store.readReplica(
                        key,
                        replica,
                        READ_TIMEOUT_NANOS,
                        outcome -> onReadOutcome(replica, outcome));
            }
        }

        private void onReadOutcome(NodeId replica, ReadOutcome outcome) {
            if (outcome instanceof ReadOutcome.Read read) {
                readMicros.put(replica, (nanoClock.getAsLong() - acknowledgedNanos) / 1_000);
                if (read.siblings().context().covers(written.context())) {
                    freshCount.incrementAndGet();
                }
            }
            if (responseCount.incrementAndGet() == replicas.size()) {
                addSample(this);
            }
        }

        Optional<WriteSample> sample() {
            Map<NodeId, Long> storedMicros = new HashMap<>();
            for (RequestTrace.Step step : trace.steps()) {
                if (step.response().equals(RequestTrace.PENDING)) {
                    return Optional.empty();
                }
                if (step.description().equals("store") && step.response().equals("ok")) {
                    storedMicros.put(step.to(), (step.atNanos() + step.nanos()) / 1_000);
                }
            }
            NodeId self = replicas.getFirst();
            return storedMicros.containsKey(self) && readMicros.containsKey(self)
                    ? Optional.of(
                            new WriteSample(
                                    replicas.size(),
                                    written.receipt().required(),
                                    inReplicaOrder(storedMicros),
                                    inReplicaOrder(readMicros),
                                    freshCount.get()))
                    : Optional.empty();
        }

        private List<Long> inReplicaOrder(Map<NodeId, Long> micros) {
            return replicas.stream().map(micros::get).filter(Objects::nonNull).toList();
        }
    }

    @Override
    public void get(GetRequest request, Consumer<ReadOutcome> listener) {
        store.get(request, listener);
    }

    @Override
    public void readReplica(
            Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
        store.readReplica(key, member, timeoutNanos, listener);
    }

    @Override
    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        store.list(request, listener);
    }

    @Override
    public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        store.range(request, listener);
    }

    @Override
    public void importKey(ImportRequest request, Consumer<ImportOutcome> listener) {
        store.importKey(request, listener);
    }

    @Override
    public void exportKey(GetRequest request, Consumer<ReadOutcome> listener) {
        store.exportKey(request, listener);
    }

    @Override
    public void dropLostRanges(String bucket, long timeoutNanos, Runnable onDone) {
        store.dropLostRanges(bucket, timeoutNanos, onDone);
    }
}
