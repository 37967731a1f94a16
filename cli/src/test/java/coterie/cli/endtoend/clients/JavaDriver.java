package coterie.cli.endtoend.clients;

import com.fasterxml.jackson.core.type.TypeReference;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.MapBucket;
import coterie.client.MapValue;
import coterie.client.Options;
import coterie.client.StrongBucket;
import coterie.client.Versioned;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the steps of {@code clients/scenarios.txt} with the Java client. */
final class JavaDriver implements AutoCloseable {

    private static final Codec<List<String>> LIST = Codec.json(new TypeReference<>() {});
    private static final Duration HOUR = Duration.ofHours(1);

    private final Coterie cartClient;
    private Coterie client;
    private Bucket<List<String>> lists;
    private Bucket<String> texts;
    private StrongBucket<List<String>> strong;
    private MapBucket maps;
    private Versioned<List<String>> seen;

    JavaDriver(String urls) {
        cartClient = Coterie.builder(urls.split(",", -1)).build();
        client = Coterie.builder(urls.split(",", -1)).build();
    }

    String run(String step) throws IOException, GeneralSecurityException {
        List<String> words = new ArrayList<>(List.of(step.split(" ", -1)));
        String verb = words.removeFirst();
        String key = words.isEmpty() ? "" : words.removeFirst();
        try {
            Object result =
                    switch (verb) {
                        case "connect" -> connect(key, settings(words));
                        case "use" -> use(key, settings(words));
                        default -> request(verb, key, words);
                    };
            return result instanceof String || result instanceof Boolean ? result.toString() : "ok";
        } catch (CompletionException e) {
            System.err.println(step + " " + e.getCause());
            return switch (e.getCause()) {
                case CoterieException error -> describe(error);
                case UncheckedIOException _ -> "DecodeError undecodable";
                default -> throw e;
            };
        }
    }

    /** Java has one exception type, so the status stands for the other clients' types. */
    private static String describe(CoterieException error) {
        String type =
                switch (error.status()) {
                    case 0, 429, 503 -> "Unavailable";
                    case 401, 403 -> "Access";
                    case 409 -> "Conflict";
                    case 412 -> "PreconditionFailed";
                    default -> "Coterie";
                };
        return type + "Error " + error.code() + (error.mayHaveApplied() ? " unknown" : "");
    }

    private static Map<String, String> settings(List<String> words) {
        return words.stream()
                .map(word -> word.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }

    private String connect(String urls, Map<String, String> settings)
            throws IOException, GeneralSecurityException {
        Coterie.Builder builder =
                Coterie.builder(urls.split(",", -1)).timeout(Duration.ofSeconds(60));
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            String value = setting.getValue();
            builder =
                    switch (setting.getKey()) {
                        case "token" -> builder.token(value);
                        case "ca" -> builder.trust(Path.of(value));
                        case "timeout" ->
                                builder.timeout(Duration.ofSeconds(Long.parseLong(value)));
                        case "region" -> builder.region(value);
                        case "failover" -> builder.failOverToOtherRegions();
                        default -> throw new IllegalArgumentException(setting.getKey());
                    };
        }
        client.close();
        client = builder.build();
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
                        case "session" -> options.session();
                        case "resend" -> options.withoutResends();
                        default -> options;
                    };
        }
        Coterie view = client.with(options);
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
            case "strong-keys" -> String.join(" ", strong.blocking().keys(key).toList());
            case "strong-expires" -> strong.expiresAt(key).join().isPresent();
            case "count" ->
                    maps.update(key, map -> (words.isEmpty() ? map : map.once()).increment("n", 1))
                            .join();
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
            default -> throw new IllegalArgumentException(verb);
        };
    }

    private String see(Versioned<List<String>> read) {
        seen = read;
        return read.value().map(JavaDriver::sorted).orElse("missing");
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
