package coterie.verify;

import coterie.client.BlockingBucket;
import coterie.client.BlockingStrongBucket;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.Request;
import coterie.client.Response;
import coterie.client.StrongBucket;
import coterie.client.Versioned;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.MapDocument;
import coterie.ring.Key;
import coterie.verify.VerificationResults.Guarantee;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;

/**
 * Runs a bounded workload on dedicated keys, and checks every response. An instance runs only once.
 */
public final class Canary {

    private static final int WORKERS = 8;
    private static final String NO_WRITE_REASON = "no write succeeded";

    /** Small, so that writers contend for the same key. */
    private static final int STRONG_KEYS = 2;

    /** How many numbers are added to one set before the next set is started. */
    private static final int SET_SIZE = 32;

    private final Coterie client;
    private final String bucket;
    private final String runId = UUID.randomUUID().toString().substring(0, 8);
    private final NumberSets defaultSets;
    private final NumberSets sloppySets;
    private final Bucket<ChainChecker.Link> strictBucket;
    private final StrongBucket<ChainChecker.Link> strongBucket;
    private final List<ChainChecker> strictChains = newChains("strict", WORKERS);
    private final List<ChainChecker> strongChains;
    private final List<String> regions = new ArrayList<>();

    /** For each region, one chain for each worker, which is used only through that region. */
    private final List<BucketChain> localChains = new ArrayList<>();

    /** For each setting that is only recorded, one chain for each worker. */
    private final List<BucketChain> uncheckedChains = new ArrayList<>();

    private final Map<String, StrictQuorums> uncheckedKeys = new TreeMap<>();

    private record BucketChain(ChainChecker chain, Bucket<ChainChecker.Link> bucket) {}

    private HistoryRecorder history = new HistoryRecorder(OutputStream.nullOutputStream());

    /** Sets of numbers that are written with one kind of quorum, and must lose none. */
    private record NumberSets(
            Guarantee guarantee,
            String prefix,
            Bucket<Set<Long>> bucket,
            Map<String, Set<Long>> acknowledgedByKey) {}

    private final AtomicLong nextNumber = new AtomicLong();
    private final VerificationResults results;
    private final @Nullable MapChecker mapChecker;

    /** One for each worker, or none. */
    private final List<PlainClient> plainClients = new ArrayList<>();

    /**
     * Empty unless the change feed is checked. The copy of the ordinary keys comes first, then that
     * of the strong keys, if they are checked.
     */
    private final List<FeedCopy> feedCopies = new ArrayList<>();

    /**
     * @param bucket a bucket that keeps siblings
     * @param withStrong whether strong keys are checked too; likewise the change feed and maps
     */
    public Canary(
            Coterie client, String bucket, boolean withStrong, boolean withFeed, boolean withMaps) {
        this.client = client;
        this.bucket = bucket;
        Coterie strictClient = hasDefaultQuorums() ? client : withMajorities(client, "strict");
        this.defaultSets = newSets(Guarantee.DURABLE, "set", client);
        this.sloppySets =
                newSets(
                        Guarantee.SLOPPY_DURABLE,
                        "sloppy-set",
                        client.with("Coterie-Quorum", "sloppy"));
        this.strictBucket = linkBucket(strictClient);
        this.strongBucket = client.strongBucket(bucket, Codec.json(ChainChecker.Link.class));
        this.strongChains = newChains("strong", withStrong ? STRONG_KEYS : 0);
        Set<Guarantee> guarantees = EnumSet.complementOf(EnumSet.of(Guarantee.PLAIN_REQUESTS));
        if (!withStrong) {
            guarantees.remove(Guarantee.LINEARIZABLE);
        }
        this.mapChecker = withMaps ? new MapChecker(client, bucket, runId + "-map-") : null;
        if (!withMaps) {
            guarantees.remove(Guarantee.MAP_UPDATES_MERGED);
        }
        if (withFeed) {
            Codec<byte[]> raw = Codec.BYTES;
            BlockingBucket<byte[]> ordinaryKeys =
                    client.with("Coterie-Consistency", "session")
                            .bucket(bucket, raw, (first, _) -> first)
                            .blocking();
            feedCopies.add(
                    new FeedCopy(
                            ordinaryKeys::changes,
                            ordinaryKeys::get,
                            state -> plainContext(bucket, state),
                            runId));
            if (withStrong) {
                BlockingStrongBucket<byte[]> strongKeys =
                        client.strongBucket(bucket, raw).blocking();
                feedCopies.add(
                        new FeedCopy(
                                strongKeys::changes,
                                strongKeys::get,
                                state -> String.valueOf(state.version()),
                                runId));
            }
        } else {
            guarantees.remove(Guarantee.FEED_COMPLETE);
        }
        this.results = new VerificationResults(guarantees);
    }

    /**
     * Also checks that the region's replicas converge, and that its local quorums overlap. Call it
     * before the load.
     *
     * @param regionClient reaches only the region's members; null if there is no such client
     */
    public void addRegion(String region, @Nullable Coterie regionClient) {
        regions.add(region);
        if (regionClient == null) {
            results.recordSkippedCheck(
                    Guarantee.NO_STALE_READS,
                    "no member of the region " + region + " is reachable at its address");
            return;
        }
        Bucket<ChainChecker.Link> localBucket = linkBucket(withMajorities(regionClient, "local"));
        newChains("local-" + region, WORKERS)
                .forEach(chain -> localChains.add(new BucketChain(chain, localBucket)));
    }

    /**
     * Also checks requests without a context or a consistency header. Call it before the load.
     *
     * @param nodes a client for each node, which does not retry
     */
    public void addPlainClients(List<Coterie> nodes) {
        results.addGuarantee(Guarantee.PLAIN_REQUESTS);
        for (int worker = 0; worker < WORKERS; worker++) {
            String prefix = runId + "-plain-" + worker + "-";
            plainClients.add(
                    new PlainClient(nodes, bucket, prefix, new SplittableRandom(), results));
        }
    }

    /**
     * Also records the operations on strict, local and strong keys. Call it before the load.
     *
     * @param settings distinct quorums for further keys, whose responses are not checked
     */
    public void recordHistory(HistoryRecorder recorder, Collection<StrictQuorums> settings) {
        history = recorder;
        for (StrictQuorums quorums : settings) {
            Bucket<ChainChecker.Link> links = linkBucket(quorums.applyTo(client));
            for (ChainChecker chain : newChains(quorums.setting(), WORKERS)) {
                uncheckedChains.add(new BucketChain(chain, links));
                uncheckedKeys.put(chain.key(), quorums);
            }
        }
    }

    /**
     * Whether requests without headers use strict majorities. They do in a bucket without
     * properties. Otherwise the checked requests must name them.
     */
    private boolean hasDefaultQuorums() {
        try {
            JsonNode properties =
                    client.send(Request.of("GET", "/v1/buckets/" + bucket))
                            .join()
                            .successful()
                            .json();
            return properties.path("quorum").asString().equals("strict")
                    && properties.path("r").asString().equals("quorum")
                    && properties.path("w").asString().equals("quorum");
        } catch (CompletionException | CoterieException _) {
            return false;
        }
    }

    private static Coterie withMajorities(Coterie client, String quorum) {
        return client.with("Coterie-Quorum", quorum)
                .with("Coterie-R", "quorum")
                .with("Coterie-W", "quorum");
    }

    private NumberSets newSets(Guarantee guarantee, String kind, Coterie writer) {
        return new NumberSets(
                guarantee,
                runId + "-" + kind + "-",
                numberSetBucket(writer),
                new ConcurrentSkipListMap<>());
    }

    private Bucket<ChainChecker.Link> linkBucket(Coterie client) {
        return client.bucket(
                bucket, Codec.json(ChainChecker.Link.class), ChainChecker.Link::newerOf);
    }

    private Bucket<Set<Long>> numberSetBucket(Coterie client) {
        return client.bucket(bucket, Codec.json(new TypeReference<Set<Long>>() {}), Canary::union);
    }

    private static Set<Long> union(Set<Long> first, Set<Long> second) {
        Set<Long> union = new TreeSet<>(first);
        union.addAll(second);
        return union;
    }

    private List<ChainChecker> newChains(String kind, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new ChainChecker(kind, runId + "-" + kind + "-" + i))
                .toList();
    }

    /** Returns the results so far. */
    public VerificationResults results() {
        return results;
    }

    /**
     * Runs the workload while {@code shouldContinue} is true, with at most {@code rate} steps per
     * second. A step sends a few requests.
     */
    public void runLoad(int rate, BooleanSupplier shouldContinue) {
        long stepNanos = WORKERS * 1_000_000_000L / rate;
        CompletableFuture<Void> feedReader =
                CompletableFuture.runAsync(
                        () -> {
                            while (!feedCopies.isEmpty() && shouldContinue.getAsBoolean()) {
                                feedCopies.forEach(copy -> runCatchingFailure(copy::applyNextPage));
                                pauseUntil(System.nanoTime() + 100_000_000L);
                            }
                        },
                        Thread::startVirtualThread);
        inParallel(
                strictChains,
                ownChain -> {
                    while (shouldContinue.getAsBoolean()) {
                        long nextStepNanos = System.nanoTime() + stepNanos;
                        var _ = runCatchingFailure(() -> step(ownChain));
                        pauseUntil(nextStepNanos);
                    }
                });
        feedReader.join();
    }

    private void step(ChainChecker ownChain) {
        RandomGenerator random = ThreadLocalRandom.current();
        if (!plainClients.isEmpty() && random.nextBoolean()) {
            plainClients.get(strictChains.indexOf(ownChain)).step();
            return;
        }
        if (!uncheckedChains.isEmpty() && random.nextBoolean()) {
            stepUnchecked(strictChains.indexOf(ownChain), random);
            return;
        }
        if (mapChecker != null && random.nextInt(4) == 0) {
            mapChecker.step();
            return;
        }
        if (!localChains.isEmpty() && random.nextInt(3) == 0) {
            int firstOfRegion = random.nextInt(localChains.size() / WORKERS) * WORKERS;
            BucketChain own = localChains.get(firstOfRegion + strictChains.indexOf(ownChain));
            write(own.chain(), own.bucket());
            return;
        }
        switch (random.nextInt(strongChains.isEmpty() ? 3 : 5)) {
            case 0 -> addNumber();
            case 1 -> write(ownChain, strictBucket);
            case 2 -> readStrict(strictChains.get(random.nextInt(WORKERS)));
            case 3 -> compareAndSet(strongChains.get(random.nextInt(STRONG_KEYS)));
            default -> readStrong(strongChains.get(random.nextInt(STRONG_KEYS)));
        }
    }

    /** Reads any key of a setting, or reads and replaces the worker's own. */
    private void stepUnchecked(int worker, RandomGenerator random) {
        int firstOfSetting = random.nextInt(uncheckedChains.size() / WORKERS) * WORKERS;
        boolean isWrite = random.nextBoolean();
        BucketChain target =
                uncheckedChains.get(firstOfSetting + (isWrite ? worker : random.nextInt(WORKERS)));
        ChainChecker chain = target.chain();
        Versioned<ChainChecker.Link> read =
                history.read(chain, () -> target.bucket().get(chain.key()));
        if (isWrite) {
            ChainChecker.Link link = chain.beginNextWrite();
            history.write(chain, link, () -> target.bucket().put(read, link));
        }
    }

    private void addNumber() {
        long number = nextNumber.getAndIncrement();
        NumberSets sets = number % 2 == 0 ? defaultSets : sloppySets;
        String key = sets.prefix() + number / 2 / SET_SIZE;
        Set<Long> acknowledgedNumbers =
                sets.acknowledgedByKey().computeIfAbsent(key, _ -> ConcurrentHashMap.newKeySet());
        sets.bucket()
                .update(key, current -> union(current.orElse(Set.of()), Set.of(number)))
                .join();
        acknowledgedNumbers.add(number);
    }

    private Versioned<ChainChecker.Link> readStrict(ChainChecker chain) {
        return read(Guarantee.NO_STALE_READS, chain, strictBucket::get);
    }

    private Versioned<ChainChecker.Link> readStrong(ChainChecker chain) {
        return read(Guarantee.LINEARIZABLE, chain, strongBucket::get);
    }

    private Versioned<ChainChecker.Link> read(
            Guarantee guarantee,
            ChainChecker chain,
            Function<String, CompletableFuture<Versioned<ChainChecker.Link>>> get) {
        long knownPosition = chain.knownPosition();
        Versioned<ChainChecker.Link> read = history.read(chain, () -> get.apply(chain.key()));
        results.recordCheck(
                guarantee,
                chain.checkRead(knownPosition, read.value().orElse(ChainChecker.Link.NONE)));
        return read;
    }

    private void write(ChainChecker chain, Bucket<ChainChecker.Link> links) {
        Versioned<ChainChecker.Link> read = read(Guarantee.NO_STALE_READS, chain, links::get);
        long knownPosition = chain.knownPosition();
        ChainChecker.Link link = chain.beginNextWrite();
        history.write(chain, link, () -> links.put(read, link));
        results.recordCheck(
                Guarantee.NO_STALE_READS, chain.checkAcknowledgedWrite(knownPosition, link));
    }

    private void compareAndSet(ChainChecker chain) {
        Versioned<ChainChecker.Link> read = readStrong(chain);
        long knownPosition = chain.knownPosition();
        ChainChecker.Link link =
                chain.beginWrite(read.value().orElse(ChainChecker.Link.NONE).place() + 1);
        CoterieException failure =
                runCatchingFailure(() ->
                        history.compareAndSet(
                                chain, read, link, () -> strongBucket.put(read, link)));
        if (failure == null) {
            results.recordCheck(
                    Guarantee.LINEARIZABLE, chain.checkAcknowledgedWrite(knownPosition, link));
        } else if (!failure.mayHaveApplied()) {
            results.recordCheck(
                    Guarantee.LINEARIZABLE,
                    failure.code().equals("precondition-failed")
                            ? chain.checkConflictingWrite(link)
                            : chain.checkRejectedWrite(link));
        }
    }

    /**
     * Reads every key once more, waiting up to the timeout for hinted handoff and unreachable
     * replicas. Deletes the keys if all checks passed.
     */
    public VerificationResults runFinalChecks(Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        List<String> keys =
                Stream.of(
                                defaultSets.acknowledgedByKey().keySet().stream(),
                                sloppySets.acknowledgedByKey().keySet().stream(),
                                strictChains.stream().map(ChainChecker::key),
                                localChains.stream().map(local -> local.chain().key()),
                                Stream.ofNullable(mapChecker)
                                        .flatMap(checker -> checker.keys().stream()))
                        .flatMap(Function.identity())
                        .toList();
        // Check convergence first, because read repair would hide differences between replicas.
        inParallel(
                keys,
                key ->
                        checkEventually(
                                Guarantee.CONVERGENT, deadline, () -> replicaDifference(key)));
        checkDurable(defaultSets, deadline);
        checkDurable(sloppySets, deadline);
        inParallel(
                strictChains,
                chain ->
                        checkEventually(
                                Guarantee.NO_STALE_READS,
                                deadline,
                                () -> {
                                    readStrict(chain);
                                    return null;
                                }));
        inParallel(
                strongChains,
                chain ->
                        checkEventually(
                                Guarantee.LINEARIZABLE,
                                deadline,
                                () -> {
                                    readStrong(chain);
                                    return null;
                                }));
        checkFeedCopies(keys, deadline);
        checkMaps(deadline);
        skipChecksWithoutWrites();
        if (results.hasPassed()) {
            deleteKeys(
                    Stream.concat(
                                    keys.stream(),
                                    plainClients.stream().flatMap(plain -> plain.keys().stream()))
                            .toList());
        }
        return results;
    }

    private void checkDurable(NumberSets sets, long deadline) {
        Bucket<Set<Long>> allReplicas =
                numberSetBucket(client.with("Coterie-Quorum", "strict").with("Coterie-R", "all"));
        inParallel(
                sets.acknowledgedByKey().entrySet(),
                set ->
                        checkEventually(
                                sets.guarantee(),
                                deadline,
                                () -> {
                                    Set<Long> lost = new TreeSet<>(set.getValue());
                                    lost.removeAll(
                                            allReplicas
                                                    .get(set.getKey())
                                                    .join()
                                                    .value()
                                                    .orElse(Set.of()));
                                    return lost.isEmpty() ? null : set.getKey() + " lacks " + lost;
                                }));
        if (sets.acknowledgedByKey().values().stream().allMatch(Set::isEmpty)) {
            results.recordSkippedCheck(sets.guarantee(), NO_WRITE_REASON);
        }
    }

    private void deleteKeys(List<String> keys) {
        inParallel(
                keys,
                key ->
                        runCatchingFailure(() ->
                                client.send(Request.of("DELETE", path(key))).join().successful()));
        inParallel(
                strongChains,
                chain -> runCatchingFailure(() -> strongBucket.delete(chain.key()).join()));
        // With R = N, the delete finds what a write with W = 1 has left.
        inParallel(
                uncheckedKeys.entrySet(),
                key ->
                        runCatchingFailure(() ->
                                key.getValue()
                                        .applyTo(client)
                                        .send(
                                                Request.of("DELETE", path(key.getKey()))
                                                        .with("Coterie-R", "all"))
                                        .join()
                                        .successful()));
    }

    private void checkMaps(long deadline) {
        MapChecker checker = mapChecker;
        if (checker != null) {
            inParallel(
                    checker.keys(),
                    key ->
                            checkEventually(
                                    Guarantee.MAP_UPDATES_MERGED,
                                    deadline,
                                    () -> checker.findViolation(key)));
            if (!checker.hasWritten()) {
                results.recordSkippedCheck(Guarantee.MAP_UPDATES_MERGED, NO_WRITE_REASON);
            }
        }
    }

    private void checkFeedCopies(List<String> ordinaryKeys, long deadline) {
        for (int i = 0; i < feedCopies.size(); i++) {
            FeedCopy copy = feedCopies.get(i);
            for (String key :
                    i == 0 ? ordinaryKeys : strongChains.stream().map(ChainChecker::key).toList()) {
                checkEventually(
                        Guarantee.FEED_COMPLETE, deadline, () -> copy.describeDifference(key));
            }
        }
    }

    private void skipChecksWithoutWrites() {
        skipCheckIfNoWrites(Guarantee.NO_STALE_READS, strictChains);
        skipCheckIfNoWrites(
                Guarantee.NO_STALE_READS, localChains.stream().map(BucketChain::chain).toList());
        skipCheckIfNoWrites(Guarantee.LINEARIZABLE, strongChains);
        if (!plainClients.isEmpty() && plainClients.stream().noneMatch(PlainClient::hasWritten)) {
            results.recordSkippedCheck(Guarantee.PLAIN_REQUESTS, NO_WRITE_REASON);
        }
    }

    private void skipCheckIfNoWrites(Guarantee guarantee, List<ChainChecker> chains) {
        if (!chains.isEmpty() && chains.stream().allMatch(chain -> chain.knownPosition() == 0)) {
            results.recordSkippedCheck(guarantee, NO_WRITE_REASON);
        }
    }

    private String path(String key) {
        return "/v1/kv/" + bucket + "/" + key;
    }

    private List<JsonNode> primariesInAllRegions(String key) {
        String target = "/v1/cluster/preference-list?bucket=" + bucket + "&key=" + key;
        return (regions.isEmpty()
                        ? Stream.of(target)
                        : regions.stream().map(region -> target + "&region=" + region))
                .map(list -> client.send(Request.of("GET", list)).join().successful().json())
                .flatMap(list -> list.path("primaries").valueStream())
                .toList();
    }

    /** Describes the versions on each primary, or returns null if all primaries agree. */
    private @Nullable String replicaDifference(String key) {
        Map<String, List<String>> versionsByReplica = new TreeMap<>();
        for (JsonNode replica : primariesInAllRegions(key)) {
            Response response =
                    client.send(
                                    Request.of("GET", path(key) + "?replica=" + replica.asString())
                                            .with("Accept", "application/vnd.coterie.object+json"))
                            .join();
            versionsByReplica.put(
                    replica.asString(),
                    response.status() == 404
                            ? List.of()
                            : versionsOf(response.successful().json()));
        }
        return Set.copyOf(versionsByReplica.values()).size() == 1
                ? null
                : key + " still has the versions " + versionsByReplica;
    }

    /** A map reports a single dot for all its entries, so its value is compared too. */
    private static List<String> versionsOf(JsonNode document) {
        return document.path("siblings")
                .valueStream()
                .map(sibling ->
                        sibling.path("dot").asString()
                                + (sibling.path("contentType")
                                                .asString()
                                                .equals(MapDocument.CONTENT_TYPE)
                                        ? sibling.path("json")
                                        : ""))
                .toList();
    }

    /**
     * Repeats the check until it returns no violation (null) or the deadline passes. It runs at
     * least once.
     */
    private void checkEventually(
            Guarantee guarantee, long deadline, Supplier<@Nullable String> check) {
        while (true) {
            boolean isLastAttempt = System.nanoTime() - deadline >= 0;
            AtomicReference<@Nullable String> violation = new AtomicReference<>();
            CoterieException failure = runCatchingFailure(() -> violation.set(check.get()));
            if (failure == null && (isLastAttempt || violation.get() == null)) {
                results.recordCheck(guarantee, violation.get());
                return;
            }
            if (failure != null && isLastAttempt) {
                results.recordSkippedCheck(guarantee, String.valueOf(failure.getMessage()));
                return;
            }
            pauseUntil(System.nanoTime() + 250_000_000L);
        }
    }

    private @Nullable CoterieException runCatchingFailure(Runnable requests) {
        try {
            requests.run();
            return null;
        } catch (CompletionException | CoterieException e) {
            if (!((e instanceof CompletionException ? e.getCause() : e)
                    instanceof CoterieException failure)) {
                throw e;
            }
            if (!failure.code().equals("precondition-failed")) {
                results.recordFailedRequest(failure.code());
            }
            return failure;
        }
    }

    private static void pauseUntil(long nanos) {
        while (nanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(nanos - System.nanoTime());
        }
    }

    private static <T> void inParallel(Collection<T> items, Consumer<T> work) {
        try (ExecutorService threads = Executors.newFixedThreadPool(WORKERS)) {
            CompletableFuture.allOf(
                            items.stream()
                                    .map(item ->
                                            CompletableFuture.runAsync(
                                                    () -> work.accept(item), threads))
                                    .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }

    /** The same writes have a longer context once an upgrade has become final. */
    private static String plainContext(String bucket, Versioned<byte[]> state) {
        Key key = Key.of(bucket, state.key().getBytes(StandardCharsets.UTF_8));
        String token = Objects.requireNonNull(state.version());
        return ContextTokens.encode(key, ContextTokens.decode(key, token).context(), null);
    }
}
