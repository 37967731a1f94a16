package coterie.verify;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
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
import coterie.http.keys.MapDocument;
import coterie.verify.VerificationResults.Guarantee;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

/**
 * Runs a bounded workload on dedicated keys, and checks every response. An instance runs only once.
 */
public final class Canary {

    private static final int WORKERS = 8;
    private static final String NO_WRITE = "no write succeeded";

    /** Few, so that writers meet. */
    private static final int STRONG_KEYS = 2;

    /** So many numbers go into one set before the next is begun. */
    private static final int SET_SIZE = 32;

    private final Coterie client;
    private final String bucket;
    private final String run = UUID.randomUUID().toString().substring(0, 8);
    private final Bucket<Set<Long>> sets;
    private final Bucket<ChainChecker.Link> strict;
    private final StrongBucket<ChainChecker.Link> strong;
    private final List<ChainChecker> strictKeys = chains("strict", WORKERS);
    private final List<ChainChecker> strongKeys;
    private final Map<String, Set<Long>> acknowledged = new ConcurrentSkipListMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final VerificationResults findings;
    private final @Nullable MapChecker maps;

    /** None, or that of the ordinary keys and then perhaps that of the strong keys. */
    private final List<FeedCopy> copies = new ArrayList<>();

    /**
     * @param bucket one that keeps siblings
     * @param withStrong whether strong keys are checked, too
     */
    public Canary(Coterie client, String bucket, boolean withStrong) {
        this(client, bucket, withStrong, false, false);
    }

    /** The same, which also checks the bucket's change feed and maps if it is asked to. */
    public Canary(
            Coterie client, String bucket, boolean withStrong, boolean withFeed, boolean withMaps) {
        this.client = client;
        this.bucket = bucket;
        this.sets = sets(client);
        this.strict =
                client.with("Coterie-Quorum", "strict")
                        .with("Coterie-R", "quorum")
                        .with("Coterie-W", "quorum")
                        .bucket(
                                bucket,
                                Codec.json(ChainChecker.Link.class),
                                ChainChecker.Link::later);
        this.strong = client.strongBucket(bucket, Codec.json(ChainChecker.Link.class));
        this.strongKeys = chains("strong", withStrong ? STRONG_KEYS : 0);
        Set<Guarantee> checked = EnumSet.allOf(Guarantee.class);
        if (!withStrong) {
            checked.remove(Guarantee.LINEARIZABLE);
        }
        this.maps = withMaps ? new MapChecker(client, bucket, run + "-map-") : null;
        if (!withMaps) {
            checked.remove(Guarantee.MERGED);
        }
        if (withFeed) {
            Codec<byte[]> raw = Codec.BYTES;
            BlockingBucket<byte[]> ordinary =
                    client.with("Coterie-Consistency", "session")
                            .bucket(bucket, raw, (one, _) -> one)
                            .blocking();
            copies.add(new FeedCopy(ordinary::changes, ordinary::get, run));
            if (withStrong) {
                BlockingStrongBucket<byte[]> registers =
                        client.strongBucket(bucket, raw).blocking();
                copies.add(new FeedCopy(registers::changes, registers::get, run));
            }
        } else {
            checked.remove(Guarantee.COPIED);
        }
        this.findings = new VerificationResults(checked);
    }

    private Bucket<Set<Long>> sets(Coterie by) {
        return by.bucket(bucket, Codec.json(new TypeReference<Set<Long>>() {}), Canary::union);
    }

    private static Set<Long> union(Set<Long> one, Set<Long> other) {
        Set<Long> both = new TreeSet<>(one);
        both.addAll(other);
        return both;
    }

    private List<ChainChecker> chains(String kind, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new ChainChecker(run + "-" + kind + "-" + i))
                .toList();
    }

    /** What is found so far. */
    public VerificationResults findings() {
        return findings;
    }

    /**
     * Takes at most so many steps a second, of one or two requests each, for as long as it is to go
     * on.
     */
    public void load(int rate, BooleanSupplier goesOn) {
        long stepNanos = WORKERS * 1_000_000_000L / rate;
        CompletableFuture<Void> consumer =
                CompletableFuture.runAsync(
                        () -> {
                            while (!copies.isEmpty() && goesOn.getAsBoolean()) {
                                copies.forEach(copy -> failureOf(copy::advance));
                                pauseUntil(System.nanoTime() + 100_000_000L);
                            }
                        },
                        Thread::startVirtualThread);
        inParallel(
                strictKeys,
                own -> {
                    while (goesOn.getAsBoolean()) {
                        long next = System.nanoTime() + stepNanos;
                        var _ = failureOf(() -> step(own));
                        pauseUntil(next);
                    }
                });
        consumer.join();
    }

    private void step(ChainChecker own) {
        RandomGenerator random = ThreadLocalRandom.current();
        if (maps != null && random.nextInt(4) == 0) {
            maps.step();
            return;
        }
        switch (random.nextInt(strongKeys.isEmpty() ? 3 : 5)) {
            case 0 -> addNumber();
            case 1 -> writeStrict(own);
            case 2 -> readStrict(strictKeys.get(random.nextInt(WORKERS)));
            case 3 -> compareAndSet(strongKeys.get(random.nextInt(STRONG_KEYS)));
            default -> readStrong(strongKeys.get(random.nextInt(STRONG_KEYS)));
        }
    }

    private void addNumber() {
        long number = numbers.getAndIncrement();
        String key = run + "-set-" + number / SET_SIZE;
        Set<Long> sure = acknowledged.computeIfAbsent(key, _ -> ConcurrentHashMap.newKeySet());
        sets.update(key, held -> union(held.orElse(Set.of()), Set.of(number))).join();
        sure.add(number);
    }

    private Versioned<ChainChecker.Link> readStrict(ChainChecker chain) {
        return read(Guarantee.FRESH, chain, strict::get);
    }

    private Versioned<ChainChecker.Link> readStrong(ChainChecker chain) {
        return read(Guarantee.LINEARIZABLE, chain, strong::get);
    }

    private Versioned<ChainChecker.Link> read(
            Guarantee promise,
            ChainChecker chain,
            Function<String, CompletableFuture<Versioned<ChainChecker.Link>>> get) {
        long known = chain.known();
        Versioned<ChainChecker.Link> read = get.apply(chain.key()).join();
        findings.checked(promise, chain.read(known, read.value().orElse(ChainChecker.Link.NONE)));
        return read;
    }

    private void writeStrict(ChainChecker chain) {
        Versioned<ChainChecker.Link> read = readStrict(chain);
        long known = chain.known();
        ChainChecker.Link link = chain.beginNext();
        strict.put(read, link).join();
        findings.checked(Guarantee.FRESH, chain.written(known, link));
    }

    private void compareAndSet(ChainChecker chain) {
        Versioned<ChainChecker.Link> read = readStrong(chain);
        long known = chain.known();
        ChainChecker.Link link =
                chain.begin(read.value().orElse(ChainChecker.Link.NONE).place() + 1);
        CoterieException failure = failureOf(() -> strong.put(read, link).join());
        if (failure == null) {
            findings.checked(Guarantee.LINEARIZABLE, chain.written(known, link));
        } else if (!failure.mayHaveApplied()) {
            findings.checked(
                    Guarantee.LINEARIZABLE,
                    failure.status() == 412 ? chain.lost(link) : chain.rejected(link));
        }
    }

    /**
     * Reads every key once more, waiting so long for hints and absent replicas. The keys are
     * deleted if all is well.
     */
    public VerificationResults conclude(Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        Coterie ofAll = client.with("Coterie-Quorum", "strict").with("Coterie-R", "all");
        List<String> keys =
                Stream.of(
                                acknowledged.keySet().stream(),
                                strictKeys.stream().map(ChainChecker::key),
                                Stream.ofNullable(maps).flatMap(one -> one.keys().stream()))
                        .flatMap(Function.identity())
                        .toList();
        // Before any read, which would repair what the cluster has not.
        inParallel(keys, key -> eventually(Guarantee.CONVERGENT, deadline, () -> difference(key)));
        inParallel(
                acknowledged.entrySet(),
                set ->
                        eventually(
                                Guarantee.DURABLE,
                                deadline,
                                () -> {
                                    Set<Long> lost = new TreeSet<>(set.getValue());
                                    lost.removeAll(
                                            sets(ofAll)
                                                    .get(set.getKey())
                                                    .join()
                                                    .value()
                                                    .orElse(Set.of()));
                                    return lost.isEmpty() ? null : set.getKey() + " lacks " + lost;
                                }));
        inParallel(
                strictKeys,
                chain ->
                        eventually(
                                Guarantee.FRESH,
                                deadline,
                                () -> {
                                    readStrict(chain);
                                    return null;
                                }));
        inParallel(
                strongKeys,
                chain ->
                        eventually(
                                Guarantee.LINEARIZABLE,
                                deadline,
                                () -> {
                                    readStrong(chain);
                                    return null;
                                }));
        checkCopies(keys, deadline);
        checkMaps(deadline);
        if (acknowledged.values().stream().allMatch(Set::isEmpty)) {
            findings.unchecked(Guarantee.DURABLE, NO_WRITE);
        }
        requireWrites(Guarantee.FRESH, strictKeys);
        requireWrites(Guarantee.LINEARIZABLE, strongKeys);
        if (findings.areGood()) {
            inParallel(
                    keys,
                    key ->
                            failureOf(() ->
                                    client.send(Request.of("DELETE", path(key)))
                                            .join()
                                            .successful()));
            inParallel(strongKeys, chain -> failureOf(() -> strong.delete(chain.key()).join()));
        }
        return findings;
    }

    private void checkMaps(long deadline) {
        MapChecker checker = maps;
        if (checker != null) {
            inParallel(
                    checker.keys(),
                    key -> eventually(Guarantee.MERGED, deadline, () -> checker.violation(key)));
            if (!checker.hasWritten()) {
                findings.unchecked(Guarantee.MERGED, NO_WRITE);
            }
        }
    }

    private void checkCopies(List<String> ordinaryKeys, long deadline) {
        for (int i = 0; i < copies.size(); i++) {
            FeedCopy copy = copies.get(i);
            for (String key :
                    i == 0 ? ordinaryKeys : strongKeys.stream().map(ChainChecker::key).toList()) {
                eventually(Guarantee.COPIED, deadline, () -> copy.difference(key));
            }
        }
    }

    private void requireWrites(Guarantee promise, List<ChainChecker> chains) {
        if (!chains.isEmpty() && chains.stream().allMatch(chain -> chain.known() == 0)) {
            findings.unchecked(promise, NO_WRITE);
        }
    }

    private String path(String key) {
        return "/v1/kv/" + bucket + "/" + key;
    }

    /** What each primary holds, or null where all hold the same. */
    private @Nullable String difference(String key) {
        Map<String, List<String>> held = new TreeMap<>();
        JsonNode list =
                client.send(
                                Request.of(
                                        "GET",
                                        "/v1/cluster/preference-list?bucket="
                                                + bucket
                                                + "&key="
                                                + key))
                        .join()
                        .successful()
                        .json();
        for (JsonNode replica : list.path("primaries")) {
            Response own =
                    client.send(
                                    Request.of("GET", path(key) + "?replica=" + replica.asText())
                                            .with("Accept", "application/vnd.coterie.object+json"))
                            .join();
            held.put(
                    replica.asText(),
                    own.status() == 404 ? List.of() : versionsOf(own.successful().json()));
        }
        return Set.copyOf(held.values()).size() == 1
                ? null
                : key + " still has the versions " + held;
    }

    /** A map shows one dot for all its entries, so its value counts too. */
    private static List<String> versionsOf(JsonNode document) {
        return document.path("siblings")
                .valueStream()
                .map(sibling ->
                        sibling.path("dot").asText()
                                + (sibling.path("contentType")
                                                .asText()
                                                .equals(MapDocument.CONTENT_TYPE)
                                        ? sibling.path("json")
                                        : ""))
                .toList();
    }

    /** Checks until there is no breach or the time is up, and once in any case. */
    private void eventually(Guarantee promise, long deadline, Supplier<@Nullable String> check) {
        while (true) {
            boolean isLast = System.nanoTime() - deadline >= 0;
            AtomicReference<@Nullable String> breach = new AtomicReference<>();
            CoterieException failure = failureOf(() -> breach.set(check.get()));
            if (failure == null && (isLast || breach.get() == null)) {
                findings.checked(promise, breach.get());
                return;
            }
            if (failure != null && isLast) {
                findings.unchecked(promise, String.valueOf(failure.getMessage()));
                return;
            }
            pauseUntil(System.nanoTime() + 250_000_000L);
        }
    }

    private @Nullable CoterieException failureOf(Runnable requests) {
        try {
            requests.run();
            return null;
        } catch (CompletionException | CoterieException e) {
            if (!((e instanceof CompletionException ? e.getCause() : e)
                    instanceof CoterieException failure)) {
                throw e;
            }
            if (failure.status() != 412) {
                findings.failed(failure.code());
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
}
