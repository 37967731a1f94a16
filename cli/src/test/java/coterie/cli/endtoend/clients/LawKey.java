package coterie.cli.endtoend.clients;

import coterie.cli.api.ApiClient;
import coterie.cli.endtoend.clients.PlainHttp.Message;
import coterie.cli.endtoend.clients.PlainHttp.Reply;
import coterie.ring.await.Await;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The key of one case of a law, which the test reads and writes over plain HTTP.
 *
 * @param isNumber whether the key holds the length of each word, so that it can be incremented
 */
record LawKey(
        Kind kind, boolean isNumber, String bucket, String key, Function<Message, Reply> node) {

    LawKey(Kind kind, String bucket, String key, Function<Message, Reply> node) {
        this(kind, false, bucket, key, node);
    }

    enum Kind {
        VALUE,
        MAP,
        STRONG
    }

    static final String CONTEXT = "Coterie-Context";
    static final String TTL = "Coterie-TTL";

    private static final String OLD_MAP =
            "{'increment':{'n':5},'add':{'s':['old']},'assign':{'r':'old'},'enable':['f']}";

    private static final Map<String, String> MAP_UPDATES =
            Map.of(
                    "increment", "{'increment':{'n':100}}",
                    "add", "{'add':{'s':['other']}}",
                    "add again", "{'add':{'s':['old','new']},'enable':['f','g']}",
                    "remove", "{'remove':{'s':['old','new']},'disable':['f','g']}",
                    "assign", "{'assign':{'r':'other'}}",
                    "clear", "{'clear':['n','s','r','f','g']}");

    /** Every way in which another caller can change a key of this kind, by name. */
    static Map<String, Consumer<LawKey>> changes(Kind kind) {
        Map<String, Consumer<LawKey>> changes = new TreeMap<>();
        changes.put("nothing", _ -> {});
        changes.put("delete", LawKey::delete);
        changes.put("touch for longer", key -> key.touch("30d"));
        changes.put("touch for shorter", key -> key.touch("5d"));
        if (kind == Kind.MAP) {
            MAP_UPDATES.forEach(
                    (name, json) -> changes.put(name, key -> key.send(key.mapUpdate(json))));
            return changes;
        }
        changes.put("update", key -> key.replace(key.version(), "updated").requireSuccess());
        changes.put("overwrite", key -> key.overwrite("other"));
        if (kind == Kind.VALUE) {
            changes.put(
                    "add",
                    key -> {
                        key.awaitDelete();
                        key.addOther();
                    });
        } else {
            changes.put("restore the old value", key -> key.overwrite("old"));
        }
        return changes;
    }

    String path() {
        return (kind == Kind.STRONG ? "/v1/strong/" : "/v1/kv/") + bucket + "/" + key;
    }

    /** Stores "old", or a map with a field of each type, for 10 days. Returns the version. */
    String create(Map<String, String> headers) {
        Message write = kind == Kind.MAP ? mapUpdate(OLD_MAP) : put("old");
        send(write.with(TTL, "10d").with(headers));
        return Objects.requireNonNull(version());
    }

    void delete() {
        send(Message.of("DELETE", path()));
    }

    /** Adds "other" as a sibling or an element. It replaces a strong key's value. */
    void addOther() {
        send(kind == Kind.MAP ? mapUpdate(MAP_UPDATES.get("add")) : put("other"));
    }

    /**
     * A write without a context replaces a tombstone only if its coordinator has it. So the result
     * would vary while a delete is still on its way to the last replica.
     */
    private void awaitDelete() {
        Await.until(
                "the replicas agree whether the key exists",
                () ->
                        Stream.of("n1", "n2", "n3")
                                        .map(id -> Message.of("GET", path() + "?replica=" + id))
                                        .map(read -> node.apply(read).status() == 404)
                                        .distinct()
                                        .count()
                                == 1);
    }

    /** Replaces what the version covers. A failed condition is not an error. */
    Reply replace(@Nullable String version, String value) {
        Message write = put(value);
        if (kind != Kind.STRONG) {
            return node.apply(version == null ? write : write.with(CONTEXT, version));
        }
        return node.apply(
                version == null
                        ? write.with("If-None-Match", "*")
                        : write.with("If-Match", '"' + version + '"'));
    }

    @Nullable String version() {
        return read().headers().get(kind == Kind.STRONG ? "Coterie-Version" : CONTEXT);
    }

    /** Describes the siblings, map contents and expiries, without anything that names the key. */
    String state() {
        Reply read = read();
        if (read.status() == 404) {
            return "missing";
        }
        if (kind == Kind.STRONG) {
            return read.body() + expiry(read.headers().get("Coterie-Expires"));
        }
        List<String> siblings = new ArrayList<>();
        for (JsonNode sibling : read.json().required("siblings")) {
            siblings.add(
                    sibling.has("deleted")
                            ? "deleted"
                            : sibling.required("json")
                                    + expiry(sibling.path("expiresAt").stringValue(null)));
        }
        return String.join(" and ", siblings.stream().sorted().toList());
    }

    static String expiry(@Nullable String time) {
        if (time == null) {
            return " forever";
        }
        return " for "
                + Duration.between(Instant.now(), Instant.parse(time)).plusHours(12).toDays()
                + "d";
    }

    private Reply read() {
        Message get = Message.of("GET", path());
        return send(
                kind == Kind.STRONG
                        ? get
                        : get.with("Coterie-R", "all")
                                .with("Accept", ApiClient.OBJECT_DOCUMENT_TYPE));
    }

    private void overwrite(String value) {
        send(kind == Kind.STRONG ? put(value) : put(value).with("Coterie-Overwrite", "true"));
    }

    private void touch(String ttl) {
        Message touch =
                kind == Kind.MAP ? mapUpdate("{'disable':['none']}") : Message.of("PATCH", path());
        send(touch.with(TTL, ttl));
    }

    private Message put(String value) {
        return Message.of("PUT", path(), isNumber ? "" + value.length() : '"' + value + '"');
    }

    private Message mapUpdate(String json) {
        return Message.of("POST", path(), json.replace('\'', '"'));
    }

    private Reply send(Message request) {
        Reply reply = node.apply(request);
        return reply.status() == 404 ? reply : reply.requireSuccess();
    }
}
