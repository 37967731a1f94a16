package coterie.replication.strong.register;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.strong.register.Linearizability.Ended;
import coterie.replication.strong.register.Linearizability.Request;
import coterie.replication.strong.register.Linearizability.Wanted;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Draws the requests of clients to one strong key, and judges their answers. For one thread. */
public final class StrongHistory {

    private final List<Asked> all = new ArrayList<>();
    private final Map<Version, Long> writers = new HashMap<>();
    private final List<String> contradictions = new ArrayList<>();
    private @Nullable Version lastSeen;

    /** One request, however often it is sent. A write's value is its name. */
    public static final class Asked {
        private final long name;
        private final @Nullable Change change;
        private final long began;
        private @Nullable StrongOutcome answer;
        private long ended;
        private int mayHaveEffect = 1;

        private Asked(long name, @Nullable Change change, long began) {
            this.name = name;
            this.change = change;
            this.began = began;
        }

        /** Null for a read. */
        public @Nullable Change change() {
            return change;
        }
    }

    /** Begins a read. */
    public Asked read(long now) {
        return begin(null, now);
    }

    private Asked begin(@Nullable Change change, long now) {
        all.add(new Asked(all.size() + 1L, change, now));
        return all.getLast();
    }

    /**
     * Begins a request of any kind, or sends a write again that has a request id.
     *
     * @param withIds whether some writes have a request id
     */
    public Asked draw(RandomGenerator random, long now, boolean withIds) {
        if (!all.isEmpty() && random.nextBoolean()) {
            int back = random.nextBoolean() ? Math.min(3, all.size()) : all.size();
            Asked old = all.get(all.size() - 1 - random.nextInt(back));
            if (old.change != null && old.change.requestId() != null) {
                old.mayHaveEffect++;
                return old;
            }
        }
        String name = Long.toString(all.size() + 1L);
        String id = withIds && random.nextBoolean() ? name : null;
        Content content = new Content("text/plain", name.getBytes(UTF_8));
        Condition unchanged =
                lastSeen == null ? Condition.Absent.ABSENT : new Condition.Unchanged(lastSeen);
        return switch (random.nextInt(8)) {
            case 0 -> begin(new Change(Condition.Always.ALWAYS, Tombstone.TOMBSTONE, id), now);
            case 1 -> begin(new Change(Condition.Always.ALWAYS, content, id), now);
            case 2 -> begin(new Change(Condition.Absent.ABSENT, content, id), now);
            case 3, 4 -> begin(new Change(unchanged, content, id), now);
            default -> read(now);
        };
    }

    /** One sending of the request has ended so. */
    public void heard(Asked asked, StrongOutcome outcome, long now) {
        if (outcome instanceof Failure) {
            boolean isUnknown =
                    outcome instanceof Failure.QuorumNotMet missed
                            && missed.outcome() == Failure.Outcome.UNKNOWN;
            asked.mayHaveEffect -= isUnknown ? 0 : 1;
        } else if (asked.answer == null) {
            asked.answer = outcome;
            asked.ended = now;
        } else if (!asked.answer.equals(outcome)) {
            contradictions.add(asked.name + " got " + asked.answer + ", then " + outcome);
        }
        if (outcome instanceof StrongOutcome.Found found) {
            seen(found.version(), Long.parseLong(new String(found.content().bytes(), UTF_8)));
        } else if (outcome instanceof StrongOutcome.Changed changed && changed.version() != null) {
            seen(changed.version(), asked.name);
        }
    }

    private void seen(Version version, long writer) {
        lastSeen = version;
        Long before = writers.get(version);
        if (before == null ? writers.containsValue(writer) : before != writer) {
            contradictions.add(writer + " and " + version + " are not each other's only ones");
        }
        writers.put(version, writer);
    }

    /** How many requests had an answer that says something. */
    public long answered() {
        return all.stream().filter(one -> one.answer != null).count();
    }

    /** What cannot be, in words; empty where an order explains all answers. */
    public List<String> violations() {
        List<Request> history = all.stream().flatMap(this::judged).toList();
        return Linearizability.holds(history)
                ? contradictions
                : List.of("no order explains " + history);
    }

    /** A failed condition is left out where nobody has seen the value of the version it names. */
    private Stream<Request> judged(Asked asked) {
        Long shown =
                switch (asked.answer) {
                    case null -> asked.mayHaveEffect > 0 ? Long.valueOf(0) : null;
                    case StrongOutcome.Found found -> writers.get(found.version());
                    case StrongOutcome.ConditionFailed failed ->
                            failed.present() == null
                                    ? Long.valueOf(0)
                                    : writers.get(failed.present());
                    case StrongOutcome.Absent _, StrongOutcome.Changed _ -> Long.valueOf(0);
                    case StrongOutcome.Unresolved _ ->
                            throw new AssertionError("the node returned an unresolved intent");
                    case StrongOutcome.Fenced _, StrongOutcome.IdInUse _, Failure _ ->
                            throw new AssertionError(asked.name + " got " + asked.answer);
                };
        if (shown == null) {
            return Stream.empty();
        }
        Ended ended =
                asked.answer == null
                        ? null
                        : new Ended(
                                asked.ended, asked.answer instanceof StrongOutcome.Changed, shown);
        return Stream.of(
                new Request(
                        asked.change == null ? 0 : asked.name,
                        wanted(asked.change),
                        0,
                        asked.began,
                        ended));
    }

    private Wanted wanted(@Nullable Change change) {
        if (change == null) {
            return Wanted.Read.READ;
        }
        return switch (change.condition()) {
            case Condition.Always _ ->
                    change.value() instanceof Tombstone ? Wanted.Delete.DELETE : Wanted.Put.PUT;
            case Condition.Absent _ -> Wanted.PutIfAbsent.PUT_IF_ABSENT;
            case Condition.Unchanged(Version since) ->
                    new Wanted.PutIfUnchanged(writers.getOrDefault(since, -1L));
        };
    }
}
