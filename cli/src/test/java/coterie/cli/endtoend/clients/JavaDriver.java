package coterie.cli.endtoend.clients;

import coterie.client.Batch;
import coterie.client.Bucket;
import coterie.client.ChangeFeed;
import coterie.client.ChangeOptions;
import coterie.client.ChangePage;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.IncrementOptions;
import coterie.client.KeyParts;
import coterie.client.Lock;
import coterie.client.MapBucket;
import coterie.client.MapValue;
import coterie.client.Options;
import coterie.client.PropertyChanges;
import coterie.client.Range;
import coterie.client.RangePage;
import coterie.client.Request;
import coterie.client.StrongBucket;
import coterie.client.StrongKey;
import coterie.client.TransactionScope;
import coterie.client.Versioned;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;

/** Runs the steps of {@code clients/scenarios.txt} with the Java client. */
final class JavaDriver implements AutoCloseable {

    private static final Codec<List<String>> LIST = Codec.json(new TypeReference<>() {});
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String UNDECODABLE = "DecodeError undecodable";

    private final Coterie cartClient;
    private Coterie client;
    private Coterie view;
    private Bucket<List<String>> lists;
    private Bucket<String> texts;
    private StrongBucket<List<String>> strong;
    private MapBucket maps;
    private Bucket<Map<String, Object>> objects;
    private String bucket;
    private Lock lock;
    private Batch batch;
    private CompletableFuture<?> spawned;
    private CompletableFuture<CoterieException> loss;
    private Iterator<Versioned<List<String>>> watch;
    private ChangeFeed<List<String>> feed;
    private Iterator<Versioned<List<String>>> events;
    private Instant mark = Instant.EPOCH;

    /** The last entry that any step has read. */
    private Versioned<List<String>> seen;

    JavaDriver(String urls) {
        cartClient = Coterie.builder(urls.split(",", -1)).directRouting(false).build();
        client = Coterie.builder(urls.split(",", -1)).directRouting(false).build();
    }

    String run(String step) throws IOException, GeneralSecurityException {
        List<String> words = new ArrayList<>(List.of(step.split(" ", -1)));
        String verb = words.removeFirst();
        String key = words.isEmpty() ? "" : words.removeFirst();
        try {
            Object result =
                    switch (verb) {
                        case "connect", "use" -> configure(verb, key, settings(words));
                        default -> request(verb, key, words);
                    };
            return result instanceof String || result instanceof Boolean
                    ? result.toString()
                    : success(result);
        } catch (IllegalArgumentException e) {
            if (!e.getMessage().contains("Coterie-Fence")) {
                throw e;
            }
            return "invalid fence";
        } catch (CoterieException e) {
            return describe(e);
        } catch (CompletionException e) {
            System.err.println(step + " " + e.getCause());
            return switch (e.getCause()) {
                case CoterieException error -> describe(error);
                case UncheckedIOException _ -> UNDECODABLE;
                case TimeoutException _ -> "timeout";
                default -> throw e;
            };
        }
    }

    private static String success(@Nullable Object result) {
        return result instanceof Versioned<?> written && written.isPartial() ? "partial" : "ok";
    }

    /** Java has one exception type, so the status stands for the other clients' types. */
    private static String describe(CoterieException error) {
        String type =
                switch (error.status()) {
                    case 0, 429, 502, 503, 504 -> "Unavailable";
                    case 401, 403 -> "Access";
                    case 409 -> "Conflict";
                    case 412 -> error.code().equals("http-412") ? "Coterie" : "PreconditionFailed";
                    default -> "Coterie";
                };
        return type + "Error " + error.code() + (error.mayHaveApplied() ? " unknown" : "");
    }

    private static Map<String, String> settings(List<String> words) {
        return words.stream()
                .map(word -> word.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }

    private String configure(String verb, String key, Map<String, String> settings)
            throws IOException, GeneralSecurityException {
        try {
            return verb.equals("connect") ? connect(key, settings) : use(key, settings);
        } catch (IllegalArgumentException e) {
            return "invalid "
                    + Stream.of("attempts", "timeout", "token", "url")
                            .filter(e.getMessage().toLowerCase(Locale.ROOT)::contains)
                            .findFirst()
                            .orElse(e.getMessage());
        }
    }

    private String connect(String urls, Map<String, String> settings)
            throws IOException, GeneralSecurityException {
        Coterie.Builder builder =
                Coterie.builder(urls.split(",", -1))
                        .directRouting(false)
                        .timeout(Duration.ofSeconds(60));
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            String value = setting.getValue();
            builder =
                    switch (setting.getKey()) {
                        case "token" -> builder.token(value);
                        case "ca" -> builder.trust(Path.of(value));
                        case "timeout" ->
                                builder.timeout(Duration.ofSeconds(Long.parseLong(value)));
                        case "attempts" -> builder.attempts(Integer.parseInt(value));
                        case "region" -> builder.region(value);
                        case "header" -> builder;
                        case "failover" -> builder.failOverToOtherRegions();
                        default -> throw new IllegalArgumentException(setting.getKey());
                    };
        }
        Coterie built = builder.build();
        client.close();
        client = built;
        if (settings.containsKey("header")) {
            String[] header = settings.get("header").split(":", 2);
            client = client.with(header[0], header[1]);
        }
        return "ok";
    }

    private String use(String name, Map<String, String> settings) {
        Options options = Options.DEFAULT;
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            options =
                    switch (setting.getKey()) {
                        case "n" -> options.n(Integer.parseInt(setting.getValue()));
                        case "r" -> options.r(Integer.parseInt(setting.getValue()));
                        case "w" -> options.w(Integer.parseInt(setting.getValue()));
                        case "quorum" -> options.strict();
                        case "session" -> options.session();
                        case "resend" -> options.withoutResends();
                        case "partial" -> options.failOnPartial();
                        default -> options;
                    };
        }
        if (settings.containsKey("once")) {
            client = client.withOnceBucket(settings.get("once"));
        }
        view = client.with(options);
        if (settings.containsKey("fence")) {
            view = view.with("Coterie-Fence", settings.get("fence"));
        }
        lists =
                view.bucket(
                        name,
                        LIST,
                        (a, b) -> Stream.concat(a.stream(), b.stream()).distinct().toList());
        texts =
                view.bucket(
                        name, Codec.TEXT, (a, b) -> a.compareTo(b) < 0 ? a + "|" + b : b + "|" + a);
        strong = view.strongBucket(name, LIST);
        maps = view.maps(name);
        objects = view.bucket(name, Codec.json(new TypeReference<>() {}), (a, _) -> a);
        bucket = name;
        if (settings.containsKey("ttl")) {
            Duration ttl = Duration.ofSeconds(Long.parseLong(settings.get("ttl")));
            lists = lists.expiring(ttl);
            strong = strong.expiring(ttl);
            maps = maps.expiring(ttl);
        }
        return "ok";
    }

    private @Nullable Object request(String verb, String key, List<String> words) {
        MapBucket carts = cartClient.maps("carts");
        return switch (verb) {
            case "get" -> see(lists.get(key).join());

            case "edit" -> objects.update(key, old -> edit(old.orElseThrow())).join();
            case "counter" -> Long.toString(maps.get(key).join().counter("n"));
            case "text" -> texts.get(key).join().value().orElseThrow();
            case "put-seen" -> lists.put(seen, List.of(key)).join();
            case "delete-seen" -> lists.delete(seen).join();
            case "add" -> lists.add(key, words).join();
            case "overwrite" -> lists.overwrite(key, words).join();
            case "update" -> each(words, item -> lists.update(key, old -> append(old, item)));
            case "delete" -> lists.delete(key).join();
            case "keys" -> String.join(" ", lists.blocking().keys(key).toList());
            case "touch" -> lists.touch(key, HOUR).join().isPresent();
            case "expires" -> lists.expiresAt(key).join().isPresent();
            case "strong-get" -> see(strong.get(key).join());
            case "strong-put-seen" -> strong.put(seen, List.of(key)).join();
            case "strong-delete-seen" -> strong.delete(seen).join();
            case "strong-overwrite" -> strong.put(key, words).join();
            case "strong-update" ->
                    each(words, item -> strong.update(key, old -> append(old, item)));
            case "strong-delete" -> strong.delete(key).join();
            case "strong-recreate" -> {
                strong.put(strong.delete(strong.get(key).join()).join(), words).join();
                yield strong.put(strong.delete(key).join(), words).join();
            }
            case "strong-keys" -> String.join(" ", strong.blocking().keys(key).toList());
            case "strong-expires" -> strong.expiresAt(key).join().isPresent();
            case "count" ->
                    maps.update(key, map -> (words.isEmpty() ? map : map.once()).increment("n", 1))
                            .join();
            case "flag" -> maps.update(key, map -> map.enable("c").once(words.getFirst())).join();
            case "map-fill" ->
                    maps.update(key, map -> map.assign("title", "Home").enable("a").enable("b"))
                            .join();
            case "map-trim" -> {
                Versioned<MapValue> read = maps.getVersioned(key).join();
                yield maps.update(key, map -> map.clear("n").disable("a").seen(read)).join();
            }
            case "map-swap" -> maps.update(key, map -> map.disable("a").enable("c").once()).join();
            case "tracked-add" -> lists.tracked(view -> view.add(key, words)).join().resent();
            case "tracked-count" ->
                    maps.blocking()
                            .tracked(view -> view.update(key, map -> map.increment("n", 1).once()))
                            .resent();
            case "map" -> fields(maps.get(key).join());
            case "cart-add" ->
                    carts.update(key, cart -> cart.add("items", words.getFirst()).once()).join();
            case "cart-remove" ->
                    carts.update(key, cart -> cart.remove("items", words.getFirst()).once()).join();
            case "cart" -> sorted(carts.get(key).join().set("items"));
            default -> requestForManyKeys(verb, key, words);
        };
    }

    private @Nullable Object requestForManyKeys(String verb, String key, List<String> words) {
        return switch (verb) {
            case "batch" -> batch(Stream.concat(Stream.of(key), words.stream()).toList());
            case "batch-again" -> outcomes(batch.send().join(), result -> outcome("", result));
            case "new-batch" -> {
                batch = client.batch();
                yield batch;
            }
            case "queue" -> queue(Stream.concat(Stream.of(key), words.stream()).toList());
            case "flush" -> outcomes(view.blocking().flush(batch), JavaDriver::outcomeOfFlush);
            case "send-or-fail" -> batch.sendOrFail().join();
            case "page" -> String.join(" ", lists.keys("", key).join().keys());
            case "unmerged" -> see(view.bucket(bucket, LIST).get(key).join());
            case "map-nothing" -> maps.update(key, map -> map.add("tags").once()).join();
            case "map-expires" -> maps.expiresAt(key).join().isPresent();
            case "get-listed" ->
                    commas(lists.blocking().keys("").map(name -> see(lists.get(name).join())));
            case "range" -> range(lists::range, key, words);
            case "strong-range" -> range(strong::range, key, words);
            case "delete-prefix" -> lists.deleteByPrefix(key).join().toString();
            case "strong-delete-prefix" -> strong.deleteByPrefix(key).join().toString();
            case "delete-all" -> lists.deleteAll().join().toString();
            case "strong-delete-all" -> strong.deleteAll().join().toString();
            case "snapshot" -> entries(strong.snapshot(key, words.getFirst()).join());
            case "transact" -> {
                var keys = List.of(strong.key(key), strong.key(words.removeFirst()));
                yield each(words, item -> appendToAll(keys, item));
            }
            case "transact-get" ->
                    client.transact(tx -> tx.get(strong.key(key)).map(JavaDriver::sorted))
                            .join()
                            .orElse("missing");
            case "transact-put" ->
                    client.transact(List.of(), tx -> tx.put(strong.key(key), words)).join();
            // ID DESCRIPTION RESULT KEY…, where "-" is no description
            case "transact-once" ->
                    client.transact(
                                    words.stream().skip(2).map(strong::key).toList(),
                                    key,
                                    words.getFirst().replace("-", ""),
                                    Codec.json(String.class),
                                    _ -> words.get(1))
                            .thenApply(result -> result == null ? "nothing" : result)
                            .join();
            case "update-once" -> see(strong.update(key, words.removeFirst(), _ -> words).join());
            case "properties" -> retention(client.properties(key));
            case "enable-feed" ->
                    retention(client.updateProperties(key, PropertyChanges.NONE.changeFeed(HOUR)));
            case "copy-properties" -> {
                PropertyChanges all = PropertyChanges.of(client.properties(key).join());
                yield retention(client.updateProperties(words.getFirst(), all));
            }
            case "delete-properties" -> client.deleteProperties(key).join();
            case "send" ->
                    Integer.toString(
                            client.send(Request.of(key, words.getFirst())).join().status());
            default -> requestForNumbersAndParts(verb, key, words);
        };
    }

    private @Nullable Object requestForNumbersAndParts(
            String verb, String key, List<String> words) {
        List<String> parts = Stream.concat(Stream.of(key), words.stream()).toList();
        return switch (verb) {
            // KEY AMOUNT SETTING…
            case "increment" -> {
                long amount = Long.parseLong(words.removeFirst());
                yield number(strong.increment(key, amount, incrementOptions(words)).join());
            }
            // KEY AMOUNT,… SETTING…, with all increments in one transaction
            case "transact-increment" -> incrementAll(strong.key(key), words.removeFirst(), words);
            // KEY WORD…, which first writes the words, if there are any
            case "transact-expires" ->
                    client.transact(
                                    tx -> {
                                        if (!words.isEmpty()) {
                                            tx.put(strong.key(key), words);
                                        }
                                        return tx.expiresAt(strong.key(key));
                                    })
                            .join()
                            .map(JavaDriver::roundedHoursUntil)
                            .orElse("none");
            case "count-and-get" ->
                    fields(maps.updateAndGet(key, map -> map.increment("n", 1).once()).join());
            case "clear-and-get" -> fields(maps.updateAndGet(key, map -> map.clear("n")).join());
            case "join-key" -> KeyParts.join(parts);
            case "key-prefix" -> KeyParts.prefix(parts);
            case "split-key" -> split(key, Integer.parseInt(words.getFirst()));
            // KIND CALLS KEY…
            case "contend" -> contend(key, Integer.parseInt(words.removeFirst()), words);
            default -> lastingRequest(verb, key, words);
        };
    }

    private static IncrementOptions incrementOptions(List<String> words) {
        IncrementOptions options = IncrementOptions.DEFAULT;
        for (Map.Entry<String, String> setting : settings(words).entrySet()) {
            String value = setting.getValue();
            options =
                    switch (setting.getKey()) {
                        case "minimum" -> options.minimum(Long.parseLong(value));
                        case "maximum" -> options.maximum(Long.parseLong(value));
                        case "ttl" -> options.ttlIfNew(Duration.ofSeconds(Long.parseLong(value)));
                        case "once" -> options.once(value);
                        default -> throw new IllegalArgumentException(setting.getKey());
                    };
        }
        return options;
    }

    private String incrementAll(StrongKey<?> key, String amounts, List<String> settings) {
        IncrementOptions options = incrementOptions(settings);
        return client.transact(tx ->
                        commas(
                                Stream.of(amounts.split(",", -1))
                                        .map(by -> tx.increment(key, Long.parseLong(by), options))
                                        .map(JavaDriver::number)))
                .join();
    }

    private static String number(OptionalLong value) {
        return value.isPresent() ? Long.toString(value.getAsLong()) : "refused";
    }

    private static String roundedHoursUntil(Instant time) {
        return Duration.between(Instant.now(), time).plusMinutes(30).toHours() + "h";
    }

    private static String split(String key, int parts) {
        try {
            return commas(KeyParts.split(key, parts).stream());
        } catch (IllegalArgumentException e) {
            return "invalid key";
        }
    }

    /**
     * Makes concurrent calls that each append a word to every key, and every second one in the
     * opposite order. Returns the lengths of the lists, unless the calls average over three runs.
     */
    private String contend(String kind, int calls, List<String> names) {
        AtomicInteger runs = new AtomicInteger();
        List<StrongKey<List<String>>> keys = names.stream().map(strong::key).toList();
        List<CompletableFuture<?>> results = new ArrayList<>();
        for (int call = 0; call < calls; call++) {
            List<StrongKey<List<String>>> ordered = call % 2 == 0 ? keys : keys.reversed();
            Function<Optional<List<String>>, List<String>> change =
                    old -> {
                        runs.incrementAndGet();
                        return append(old, "x");
                    };
            Consumer<TransactionScope> body =
                    tx -> {
                        runs.incrementAndGet();
                        ordered.forEach(key -> tx.put(key, append(tx.get(key), "x")));
                    };
            results.add(
                    kind.equals("update")
                            ? strong.update(names.getFirst(), change)
                            : client.transact(kind.equals("declared") ? ordered : List.of(), body));
        }
        results.forEach(CompletableFuture::join);
        return runs.get() > 3 * calls
                ? runs + " runs"
                : names.stream()
                        .map(name -> "" + strong.get(name).join().value().orElseThrow().size())
                        .collect(Collectors.joining(" "));
    }

    /** The lock, the watch and the feed stay open for later steps. */
    private @Nullable Object lastingRequest(String verb, String key, List<String> words) {
        return switch (verb) {
            case "lock" -> {
                loss = new CompletableFuture<>();
                Duration ttl = Duration.ofSeconds(Long.parseLong(words.getFirst()));
                Duration wait =
                        Duration.ofSeconds(words.size() > 1 ? Long.parseLong(words.get(1)) : 0);
                lock =
                        client.lock(key)
                                .ttl(ttl)
                                .waitUpTo(wait)
                                .onLoss(loss::complete)
                                .acquire()
                                .join();
                yield Long.toString(lock.token());
            }
            case "within" ->
                    start(words.getFirst(), words.get(1))
                            .orTimeout(Long.parseLong(key), TimeUnit.MILLISECONDS)
                            .join();
            case "spawn" -> {
                spawned = start(key, words.getFirst());
                yield "ok";
            }
            case "cancel" -> spawned.cancel(false) ? "ok" : "already ended";
            case "held" -> lock.isHeld();
            case "lost" -> loss.join();
            case "unlock" -> lock.release().join();
            case "fenced-overwrite" ->
                    lock.fenced().strongBucket(bucket, LIST).put(key, words).join();
            case "watch" -> openWatch(lists.get(key).join(), lists::watch);
            case "strong-watch" -> openWatch(strong.get(key).join(), strong::watch);
            case "watched" -> find(watch, read -> List.of(see(read).split(" ", -1)).contains(key));
            case "changes" -> openFeed(lists::feed);
            case "strong-changes" -> openFeed(strong::feed);
            case "changed" -> changed(key);
            case "changed-once-current" -> changedOnceCurrent(key);
            case "mark" -> {
                mark = Instant.now();
                yield "ok";
            }
            case "caught-up" ->
                    feed.caughtUpAt()
                            .map(time -> time.isAfter(mark) ? "after the mark" : "before the mark")
                            .orElse("never");
            default -> throw new IllegalArgumentException(verb);
        };
    }

    private CompletableFuture<?> start(String call, String key) {
        ChangeOptions waiting = ChangeOptions.DEFAULT.waiting(HOUR);
        return switch (call) {
            case "get" -> lists.get(key);
            case "strong-get" -> strong.get(key);
            case "watch" -> lists.watch(seen);
            case "strong-watch" -> strong.watch(seen);
            case "changes" -> lists.changes(ChangePage.START, waiting);
            case "strong-changes" -> strong.changes(ChangePage.START, waiting);
            case "lock" -> client.lock(key).ttl(Duration.ofMinutes(1)).waitUpTo(HOUR).acquire();
            case "batch" -> {
                batch = client.batch().update(maps, key, map -> map.increment("n", 1).once());
                yield batch.sendOrFail();
            }
            case "flush" -> batch.flush();
            default -> throw new IllegalArgumentException(call);
        };
    }

    private String batch(List<String> requests) {
        batch = client.batch();
        Iterator<Batch.Result> results = queue(requests).send().join().iterator();
        return commas(requests.stream().map(request -> outcome(request, results.next())));
    }

    /** Each request is "VERB:KEY" or "VERB:KEY:WORD". */
    private Batch queue(List<String> requests) {
        for (String request : requests) {
            String[] parts = request.split(":", -1);
            batch =
                    switch (parts[0]) {
                        case "get" -> batch.get(lists, parts[1]);
                        case "add" -> batch.add(lists, parts[1], List.of(parts[2]));
                        case "overwrite" -> batch.overwrite(lists, parts[1], List.of(parts[2]));
                        case "delete" -> batch.delete(lists, parts[1]);
                        case "count" ->
                                batch.update(
                                        maps,
                                        parts[1],
                                        map ->
                                                (parts.length > 2 ? map.once() : map)
                                                        .increment("n", 1));
                        case "nothing" -> batch.update(maps, parts[1], _ -> {});
                        case "put" -> batch.put(lists, seen, List.of(parts[2]));
                        default -> throw new IllegalArgumentException(request);
                    };
        }
        return batch;
    }

    private static String outcomes(
            List<Batch.Result> results, Function<Batch.Result, String> describe) {
        return results.isEmpty() ? "empty" : commas(results.stream().map(describe));
    }

    private static String outcomeOfFlush(Batch.Result result) {
        String success = result.resent() ? "resent" : "ok";
        return result.failure()
                .map(error ->
                        (result.isPending() ? "pending" : error.code())
                                + (error.mayHaveApplied() ? " unknown" : ""))
                .orElse(success);
    }

    private String outcome(String request, Batch.Result result) {
        try {
            return result.failure()
                    .map(JavaDriver::describe)
                    .orElseGet(() ->
                            request.startsWith("get:")
                                    ? see(result.get(lists))
                                    : success(result.get(lists)));
        } catch (UncheckedIOException e) {
            return UNDECODABLE;
        }
    }

    private String range(
            Function<Range, CompletableFuture<RangePage<List<String>>>> read,
            String prefix,
            List<String> words) {
        List<Versioned<List<String>>> all = new ArrayList<>();
        Range forward = Range.prefix(prefix).limit(2);
        Range next = words.contains("reverse") ? forward.reverse() : forward;
        while (next != null) {
            RangePage<List<String>> page = read.apply(next).join();
            all.addAll(page.entries());
            next = page.next();
        }
        return entries(all);
    }

    private CompletableFuture<Void> appendToAll(List<StrongKey<List<String>>> keys, String item) {
        return client.transact(
                keys, tx -> keys.forEach(key -> tx.put(key, append(tx.get(key), item))));
    }

    private String openWatch(
            Versioned<List<String>> first,
            Function<Versioned<List<String>>, CompletableFuture<Versioned<List<String>>>> next) {
        watch = Stream.iterate(first, read -> next.apply(read).join()).skip(1).iterator();
        return "ok";
    }

    private String openFeed(BiFunction<String, ChangeOptions, ChangeFeed<List<String>>> open) {
        feed = open.apply(ChangePage.START, ChangeOptions.DEFAULT.onUndecodable((_, _) -> {}));
        events =
                Stream.generate(() -> feed.next().join())
                        .flatMap(page -> page.events().stream())
                        .iterator();
        return "ok";
    }

    private String changed(String key) {
        return see(find(events, read -> read.key().equals(key)));
    }

    /** Waits for the key's change, but makes it only once the idle feed has caught up again. */
    private String changedOnceCurrent(String key) {
        Instant start = Instant.now();
        CompletableFuture<String> change =
                CompletableFuture.supplyAsync(() -> changed(key), Thread::startVirtualThread);
        Await.until(
                "the feed is current", () -> feed.caughtUpAt().filter(start::isBefore).isPresent());
        lists.add(key, List.of("x")).join();
        return change.join();
    }

    private static <T> T find(Iterator<T> events, Predicate<T> isWanted) {
        return Stream.generate(events::next).filter(isWanted).findFirst().orElseThrow();
    }

    private static String retention(CompletableFuture<JsonNode> properties) {
        return properties.join().path("changes").asString("none");
    }

    private static Map<String, Object> edit(Map<String, Object> object) {
        object.put("edited", true);
        return object;
    }

    private String entries(List<Versioned<List<String>>> reads) {
        return commas(reads.stream().map(read -> read.key() + "=" + see(read)));
    }

    private static String commas(Stream<String> parts) {
        return parts.collect(Collectors.joining(", "));
    }

    private String see(Versioned<List<String>> read) {
        seen = read;
        return read.value().map(JavaDriver::sorted).orElse("missing")
                + (read.isPartial() ? " partial" : "");
    }

    private static String fields(MapValue map) {
        String title = map.register("title", String.class).orElse("");
        return (map.counter("n") + " " + title + " " + sorted(map.flags()))
                .replace("  ", " ")
                .strip();
    }

    static String sorted(Collection<String> words) {
        return words.stream().sorted().collect(Collectors.joining(" "));
    }

    private static List<String> append(Optional<List<String>> old, String item) {
        return Stream.concat(old.orElse(List.of()).stream(), Stream.of(item)).toList();
    }

    private static String each(List<String> items, Function<String, CompletableFuture<?>> update) {
        CompletableFuture.allOf(items.stream().map(update).toArray(CompletableFuture<?>[]::new))
                .join();
        return "ok";
    }

    @Override
    public void close() {
        client.close();
        cartClient.close();
    }
}
