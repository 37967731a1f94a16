package coterie.node.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The workloads of simulated transaction clients. A value consists of its writer's id and a number,
 * and an absent key counts as 0.
 */
public enum TransactionWorkload {
    /**
     * Transfers between accounts, whose sum stays 0. An account whose balance reaches 0 is deleted.
     */
    BANK,
    /**
     * The classic write skew test: each of two keys may be set only while the other is absent, so
     * both must never exist together.
     */
    WRITE_SKEW,
    /** Random conditions and writes, interleaved with single-key requests. */
    MIXED;

    /**
     * Only a few keys, so that clients conflict. The bucket's name, "several", stands for requests
     * on several keys. It determines where the keys are placed, so changing it changes the run of
     * every seed.
     */
    public static final List<Key> KEYS =
            Stream.of("a", "b", "c")
                    .map(keyName -> Key.of("several", keyName.getBytes(UTF_8)))
                    .toList();

    /** Cycles through the workloads as the number increases. */
    public static TransactionWorkload of(long number) {
        return List.of(values()).get(Math.floorMod(number, values().length));
    }

    /** Generates a random transaction from the client's last snapshot. */
    public List<Part> nextTransaction(
            RandomGenerator random, long writerId, Map<Key, Found> snapshot) {
        List<Key> keys = new ArrayList<>(this == WRITE_SKEW ? KEYS.subList(0, 2) : KEYS);
        Collections.shuffle(keys, random);
        Key first = keys.get(0);
        Key second = keys.get(1);
        return switch (this) {
            case BANK ->
                    List.of(add(first, -1, writerId, snapshot), add(second, 1, writerId, snapshot));
            case WRITE_SKEW ->
                    snapshot.containsKey(first)
                            ? List.of(add(first, -1, writerId, snapshot))
                            : List.of(
                                    add(first, 1, writerId, snapshot),
                                    new Part(second, Condition.Absent.ABSENT, null));
            case MIXED ->
                    keys.stream()
                            .limit(random.nextInt(1, 4))
                            .map(key ->
                                    new Part(
                                            key,
                                            random.nextInt(3) == 0
                                                    ? unchangedSince(snapshot.get(key))
                                                    : Condition.Always.ALWAYS,
                                            random.nextInt(5) == 0
                                                    ? null
                                                    : value(writerId, random.nextInt(4))))
                            .toList();
        };
    }

    private static Part add(Key key, int amount, long writerId, Map<Key, Found> snapshot) {
        return new Part(
                key,
                unchangedSince(snapshot.get(key)),
                value(writerId, numberAt(snapshot.get(key), 1) + amount));
    }

    private static Condition unchangedSince(@Nullable Found found) {
        return found == null ? Condition.Absent.ABSENT : new Condition.Unchanged(found.version());
    }

    private static Value value(long writerId, long number) {
        return number == 0
                ? Tombstone.TOMBSTONE
                : new Content("text/plain", (writerId + " " + number).getBytes(UTF_8));
    }

    /** The id of a value's writer, or 0 for no value. */
    public static long writerOf(@Nullable Found found) {
        return numberAt(found, 0);
    }

    private static long numberAt(@Nullable Found found, int index) {
        return found == null
                ? 0
                : Long.parseLong(new String(found.content().bytes(), UTF_8).split(" ", -1)[index]);
    }

    /** Whether a snapshot of all keys satisfies the workload's invariant. */
    public boolean satisfiesInvariant(Map<Key, Found> values) {
        long sum = values.values().stream().mapToLong(found -> numberAt(found, 1)).sum();
        return switch (this) {
            case BANK -> sum == 0;
            case WRITE_SKEW -> sum <= 1;
            case MIXED -> true;
        };
    }
}
