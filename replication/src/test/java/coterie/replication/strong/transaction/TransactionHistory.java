package coterie.replication.strong.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongOutcome.Found;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.OrderSearch;
import coterie.replication.strong.register.Version;
import coterie.replication.testkit.TransactionWorkload;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Draws the requests of a {@link TransactionWorkload}, and judges whether their answers are
 * strictly serializable. For one thread.
 */
public final class TransactionHistory {

    private final TransactionWorkload workload;
    private final List<Asked> all = new ArrayList<>();
    private final Map<Version, Long> writers = new HashMap<>();
    private final List<String> contradictions = new ArrayList<>();
    private Map<Key, Found> lastSeen = Map.of();
    private long clock;

    enum Kind {
        SNAPSHOT,
        TRANSACTION,
        READ,
        WRITE
    }

    /** One request, however often it is sent. */
    public final class Asked {
        private final long name = all.size() + 1L;
        private final long began = ++clock;
        private final Kind kind;
        private final List<Part> parts;
        private long ended = OrderSearch.NEVER;
        private @Nullable Object answer;

        private Asked(Kind kind, List<Part> parts) {
            this.kind = kind;
            this.parts = parts;
            all.add(this);
        }

        Kind kind() {
            return kind;
        }

        /** Whether its client sends it again. */
        public boolean isToRepeat() {
            return kind == Kind.TRANSACTION && answer == null;
        }

        /** Sends it, and notes the answer before the listener hears it. */
        public void send(StrongKeys keys, long timeoutNanos, Consumer<Object> listener) {
            Consumer<Object> heard =
                    outcome -> {
                        heard(this, outcome);
                        listener.accept(outcome);
                    };
            Part first = parts.getFirst();
            StrongRequest.Action action =
                    kind == Kind.WRITE
                            ? new StrongRequest.Change(
                                    first.condition(),
                                    Objects.requireNonNullElse(first.next(), Tombstone.TOMBSTONE))
                            : StrongRequest.Read.READ;
            switch (kind) {
                case SNAPSHOT ->
                        keys.snapshot(TransactionWorkload.KEYS, timeoutNanos, heard::accept);
                case TRANSACTION ->
                        keys.transact(
                                new TransactionRequest("t" + name, parts, null, timeoutNanos),
                                heard::accept);
                case READ, WRITE ->
                        keys.strong(
                                new StrongRequest(first.key(), action, null, timeoutNanos),
                                heard::accept);
            }
        }

        @Override
        public String toString() {
            return kind + " " + name + " " + parts;
        }
    }

    public TransactionHistory(TransactionWorkload workload) {
        this.workload = workload;
    }

    /** Begins a snapshot of all keys. */
    public Asked snapshot() {
        return new Asked(
                Kind.SNAPSHOT,
                TransactionWorkload.KEYS.stream()
                        .map(key -> new Part(key, Condition.Always.ALWAYS, null))
                        .toList());
    }

    /** Begins a request of any kind. */
    public Asked draw(RandomGenerator random) {
        List<Part> parts = workload.draw(random, all.size() + 1L, lastSeen);
        boolean mayWrite = workload == TransactionWorkload.MIXED && parts.getFirst().next() != null;
        return switch (random.nextInt(8)) {
            case 0, 1, 2 -> snapshot();
            case 3 -> new Asked(Kind.READ, parts.subList(0, 1));
            case 4 -> new Asked(mayWrite ? Kind.WRITE : Kind.READ, parts.subList(0, 1));
            default -> new Asked(Kind.TRANSACTION, parts);
        };
    }

    private void heard(Asked asked, Object outcome) {
        if (outcome instanceof Failure) {
            boolean isVoid =
                    outcome instanceof Failure.QuorumNotMet missed
                            && missed.outcome() == Failure.Outcome.NOTHING_DONE;
            asked.answer = isVoid && asked.kind == Kind.WRITE ? outcome : asked.answer;
            return;
        }
        if (asked.answer != null && !asked.answer.equals(outcome)) {
            contradictions.add(asked + " got " + asked.answer + ", then " + outcome);
        }
        asked.answer = outcome;
        asked.ended = Math.min(asked.ended, ++clock);
        if (outcome instanceof SnapshotOutcome.Taken taken) {
            lastSeen = taken.values();
            lastSeen.values()
                    .forEach(found -> wrote(found.version(), TransactionWorkload.writerOf(found)));
            if (!workload.allows(lastSeen)) {
                contradictions.add(workload + " does not allow " + lastSeen);
            }
        } else if (outcome instanceof TransactionOutcome.Committed committed) {
            wrote(committed.version(), asked.name);
        }
    }

    private void wrote(Version version, long writer) {
        Long before = writers.get(version);
        if (before == null ? writers.containsValue(writer) : before != writer) {
            contradictions.add(writer + " and " + version + " are not each other's only ones");
        }
        writers.put(version, writer);
    }

    /** How many transactions are known to have committed. */
    public long committed() {
        return all.stream()
                .filter(one -> one.answer instanceof TransactionOutcome.Committed)
                .count();
    }

    /** What cannot be, in words; empty where one order explains all answers. */
    public List<String> violations() {
        List<OrderSearch.Step<Map<Key, Long>>> steps = new ArrayList<>();
        for (Asked one : all) {
            boolean isChange = one.kind == Kind.TRANSACTION || one.kind == Kind.WRITE;
            if (one.answer == null ? isChange : !(one.answer instanceof Failure)) {
                steps.add(
                        new OrderSearch.Step<>(
                                one.began, one.ended, before -> effect(one, before), null));
            }
        }
        return !contradictions.isEmpty() || OrderSearch.finds(steps, Map.of())
                ? contradictions
                : List.of(
                        "no order explains "
                                + all.stream()
                                        .map(one ->
                                                "\n"
                                                        + one.began
                                                        + ".."
                                                        + one.ended
                                                        + " "
                                                        + one
                                                        + ": "
                                                        + one.answer)
                                        .toList());
    }

    /** A state says of each key with a value who wrote it. */
    private @Nullable Map<Key, Long> effect(Asked asked, Map<Key, Long> state) {
        Key first = asked.parts.getFirst().key();
        Object answer = asked.answer;
        if (answer == null
                || answer instanceof TransactionOutcome.Committed
                || answer instanceof StrongOutcome.Changed) {
            return applied(asked, state);
        }
        boolean isPossible =
                switch (answer) {
                    case SnapshotOutcome.Taken taken ->
                            TransactionWorkload.KEYS.stream()
                                    .allMatch(key ->
                                            state.getOrDefault(key, 0L)
                                                    == TransactionWorkload.writerOf(
                                                            taken.values().get(key)));
                    case Found found ->
                            state.getOrDefault(first, 0L) == TransactionWorkload.writerOf(found);
                    case StrongOutcome.Absent _ -> !state.containsKey(first);
                    case StrongOutcome.ConditionFailed failed -> fails(asked, first, failed, state);
                    case TransactionOutcome.Refused(
                                    Key key,
                                    StrongOutcome.ConditionFailed failed) ->
                            fails(asked, key, failed, state);
                    default -> false;
                };
        return isPossible ? state : null;
    }

    private @Nullable Map<Key, Long> applied(Asked asked, Map<Key, Long> state) {
        Map<Key, Long> after = new HashMap<>(state);
        for (Part part : asked.parts) {
            if (!holds(part, state)) {
                return null;
            }
            if (part.next() instanceof Content) {
                after.put(part.key(), asked.name);
            } else if (part.next() != null) {
                after.remove(part.key());
            }
        }
        return after;
    }

    private boolean holds(Part part, Map<Key, Long> state) {
        return switch (part.condition()) {
            case Condition.Always _ -> true;
            case Condition.Absent _ -> !state.containsKey(part.key());
            case Condition.Unchanged(Version since) ->
                    Objects.equals(writers.get(since), state.get(part.key()));
        };
    }

    /** A version whose value nobody saw may be any writer's. */
    private boolean fails(
            Asked asked, Key key, StrongOutcome.ConditionFailed failed, Map<Key, Long> state) {
        Long writer = state.get(key);
        boolean isShown =
                failed.present() == null
                        ? writer == null
                        : writer != null
                                && writer.equals(writers.getOrDefault(failed.present(), writer));
        return isShown
                && asked.parts.stream()
                        .anyMatch(part -> part.key().equals(key) && !holds(part, state));
    }
}
