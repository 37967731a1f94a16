package coterie.replication.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.StrongOutcome.Found;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.strong.register.Condition;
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
 * The workloads of simulated transaction clients. A value consists of its writer's name and a
 * number, and an absent key counts as 0.
 */
public enum TransactionWorkload {
    /** Transfers between accounts, whose sum stays 0. An account that comes to 0 is deleted. */
    BANK,
    /** Each of two doctors signs off only while the other is on call, so never both are off. */
    WRITE_SKEW,
    /** Any condition and any change, and requests to single keys in between. */
    MIXED;

    /** Few, so that clients meet. */
    public static final List<Key> KEYS =
            Stream.of("a", "b", "c").map(name -> Key.of("several", name.getBytes(UTF_8))).toList();

    /** Each in turn. */
    public static TransactionWorkload of(long number) {
        return List.of(values()).get(Math.floorMod(number, values().length));
    }

    /** The parts of the next transaction, by the last snapshot. */
    public List<Part> draw(RandomGenerator random, long name, Map<Key, Found> seen) {
        List<Key> keys = new ArrayList<>(this == WRITE_SKEW ? KEYS.subList(0, 2) : KEYS);
        Collections.shuffle(keys, random);
        Key one = keys.get(0);
        Key other = keys.get(1);
        return switch (this) {
            case BANK -> List.of(add(one, -1, name, seen), add(other, 1, name, seen));
            case WRITE_SKEW ->
                    seen.containsKey(one)
                            ? List.of(add(one, -1, name, seen))
                            : List.of(
                                    add(one, 1, name, seen),
                                    new Part(other, Condition.Absent.ABSENT, null));
            case MIXED ->
                    keys.stream()
                            .limit(random.nextInt(1, 4))
                            .map(key ->
                                    new Part(
                                            key,
                                            random.nextInt(3) == 0
                                                    ? asSeen(seen.get(key))
                                                    : Condition.Always.ALWAYS,
                                            random.nextInt(5) == 0
                                                    ? null
                                                    : value(name, random.nextInt(4))))
                            .toList();
        };
    }

    private static Part add(Key key, int amount, long name, Map<Key, Found> seen) {
        return new Part(key, asSeen(seen.get(key)), value(name, word(seen.get(key), 1) + amount));
    }

    private static Condition asSeen(@Nullable Found found) {
        return found == null ? Condition.Absent.ABSENT : new Condition.Unchanged(found.version());
    }

    private static Value value(long name, long number) {
        return number == 0
                ? Tombstone.TOMBSTONE
                : new Content("text/plain", (name + " " + number).getBytes(UTF_8));
    }

    /** The name of a value's writer, or 0 for no value. */
    public static long writerOf(@Nullable Found found) {
        return word(found, 0);
    }

    private static long word(@Nullable Found found, int index) {
        return found == null
                ? 0
                : Long.parseLong(new String(found.content().bytes(), UTF_8).split(" ", -1)[index]);
    }

    /** Whether a snapshot of all keys may show this. */
    public boolean allows(Map<Key, Found> values) {
        long sum = values.values().stream().mapToLong(found -> word(found, 1)).sum();
        return switch (this) {
            case BANK -> sum == 0;
            case WRITE_SKEW -> sum <= 1;
            case MIXED -> true;
        };
    }
}
