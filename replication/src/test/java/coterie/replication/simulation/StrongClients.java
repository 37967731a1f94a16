package coterie.replication.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.register.Condition;
import coterie.replication.register.Linearizability;
import coterie.replication.register.Linearizability.Ended;
import coterie.replication.register.Linearizability.Request;
import coterie.replication.register.Linearizability.Wanted;
import coterie.replication.register.Version;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Clients who read and change a few strong keys, each one request after the other. */
final class StrongClients {

    private static final int CLIENTS = 3;
    private static final int KEYS = 6;
    private static final long PATIENCE_NANOS = 8_000 * Scenario.MILLIS;

    /** Fewer than the judge can hold against each other. */
    private static final int MOST_REQUESTS = Linearizability.MOST - CLIENTS;

    private final Cluster cluster;
    private final SplittableRandom random;
    private final Map<Key, List<Asked>> histories = new TreeMap<>();
    private final Map<Version, Long> names = new TreeMap<>(StrongClients::compare);
    private long lastName;
    private int answered;

    StrongClients(Cluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        IntStream.range(0, KEYS)
                .mapToObj(i -> Key.of("strong", ("k" + i).getBytes(UTF_8)))
                .forEach(key -> histories.put(key, new ArrayList<>()));
    }

    private static int compare(Version one, Version other) {
        int byLife = Long.compare(one.life(), other.life());
        return byLife != 0 ? byLife : Long.compare(one.number(), other.number());
    }

    private static final class Asked {
        private final long name;
        private final Wanted wanted;
        private final long began;
        private @Nullable Ended ended;
        private boolean isNothingDone;

        Asked(long name, Wanted wanted, long began) {
            this.name = name;
            this.wanted = wanted;
            this.began = began;
        }
    }

    void start() {
        for (int i = 0; i < CLIENTS; i++) {
            think("s" + i);
        }
    }

    private void think(String client) {
        long pause = random.nextLong(1, 2 * cluster.scenario().thinkNanos());
        cluster.schedule().after(pause, client, () -> act(client));
    }

    private void act(String client) {
        List<Key> keys =
                histories.entrySet().stream()
                        .filter(one -> one.getValue().size() < MOST_REQUESTS)
                        .map(Map.Entry::getKey)
                        .toList();
        List<NodeProcess> running = cluster.servers();
        if (keys.isEmpty() || cluster.isHealing()) {
            return;
        }
        if (running.isEmpty()) {
            think(client);
            return;
        }
        ask(
                client,
                running.get(random.nextInt(running.size())),
                keys.get(random.nextInt(Math.min(2, keys.size()))));
    }

    private void ask(String client, NodeProcess process, Key key) {
        List<Asked> history = histories.getOrDefault(key, List.of());
        boolean isRead = random.nextInt(3) == 0;
        Version last = isRead ? null : lastOf(history);
        long name = isRead ? 0 : ++lastName;
        Condition condition = condition(last);
        Content content =
                random.nextInt(5) == 0
                        ? null
                        : new Content("text/plain", Long.toString(name).getBytes(UTF_8));
        if (content == null) {
            condition = Condition.Always.ALWAYS;
        }
        Asked asked =
                new Asked(name, isRead ? Wanted.Read.READ : wanted(condition, content), now());
        history.add(asked);
        long timeout = random.nextLong(20, 3_000) * Scenario.MILLIS;
        ClientRequest request =
                new ClientRequest(
                        cluster,
                        process,
                        client + (isRead ? " reads " : " writes " + name + " to ") + key,
                        timeout);
        Change change = isRead ? null : new Change(condition, content);
        boolean[] hasGoneOn = new boolean[1];
        Runnable next =
                () -> {
                    if (!hasGoneOn[0]) {
                        hasGoneOn[0] = true;
                        think(client);
                    }
                };
        process.node()
                .strong(
                        new StrongRequest(key, change, null, timeout),
                        request.answer(outcome -> {
                            heard(asked, outcome);
                            next.run();
                        }));
        cluster.schedule().after(PATIENCE_NANOS, client + " gives up", next);
        process.onDeath(next);
    }

    private long now() {
        return cluster.schedule().now();
    }

    private @Nullable Version lastOf(List<Asked> history) {
        List<Version> known =
                names.entrySet().stream()
                        .filter(one ->
                                history.stream().anyMatch(asked -> asked.name == one.getValue()))
                        .map(Map.Entry::getKey)
                        .toList();
        return known.isEmpty() ? null : known.get(random.nextInt(known.size()));
    }

    private Condition condition(@Nullable Version last) {
        return switch (random.nextInt(3)) {
            case 0 -> Condition.Always.ALWAYS;
            case 1 -> Condition.Absent.ABSENT;
            default -> last == null ? Condition.Absent.ABSENT : new Condition.Unchanged(last);
        };
    }

    private Wanted wanted(Condition condition, @Nullable Content content) {
        if (content == null) {
            return Wanted.Delete.DELETE;
        }
        return switch (condition) {
            case Condition.Always _ -> Wanted.Put.PUT;
            case Condition.Absent _ -> Wanted.PutIfAbsent.PUT_IF_ABSENT;
            case Condition.Unchanged(Version since) ->
                    new Wanted.PutIfUnchanged(names.getOrDefault(since, -1L));
        };
    }

    private void heard(Asked asked, StrongOutcome outcome) {
        switch (outcome) {
            case StrongOutcome.Found(Version version, Content content) -> {
                long shown = Long.parseLong(new String(content.bytes(), UTF_8));
                names.put(version, shown);
                asked.ended = new Ended(now(), false, shown);
            }
            case StrongOutcome.Absent _ -> asked.ended = new Ended(now(), false, 0);
            case StrongOutcome.Changed(Version version) -> {
                if (version != null && !(asked.wanted instanceof Wanted.Delete)) {
                    names.put(version, asked.name);
                }
                asked.ended = new Ended(now(), true, 0);
            }
            case StrongOutcome.ConditionFailed(Version present) -> {
                Long shown = present == null ? Long.valueOf(0) : names.get(present);
                // The write of a version that nobody has seen yet cannot be named.
                asked.isNothingDone = shown == null;
                asked.ended = shown == null ? null : new Ended(now(), false, shown);
            }
            case StrongOutcome.Fenced _ -> throw new AssertionError("nobody comes with a token");
            case Failure.QuorumNotMet(var _, var _, var _, Failure.Outcome left) ->
                    asked.isNothingDone = left == Failure.Outcome.NOTHING_DONE;
            case Failure _ -> asked.isNothingDone = true;
        }
        answered += asked.ended == null ? 0 : 1;
    }

    /** How many requests had an answer that says something. */
    int answered() {
        return answered;
    }

    /** The keys whose history no order explains. */
    List<Key> broken() {
        return histories.entrySet().stream()
                .filter(one -> !Linearizability.holds(history(one.getValue())))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static List<Request> history(List<Asked> all) {
        return all.stream()
                .filter(one -> !one.isNothingDone)
                .map(one -> new Request(one.name, one.wanted, 0, one.began, one.ended))
                .toList();
    }

    /** In words, for whoever looks for the mistake. */
    String describe(Key key) {
        StringBuilder text = new StringBuilder(key + ":");
        for (Request one : history(histories.getOrDefault(key, List.of()))) {
            text.append("\n  ").append(one);
        }
        return text.toString();
    }
}
