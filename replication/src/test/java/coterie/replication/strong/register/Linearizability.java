package coterie.replication.strong.register;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Whether {@link OrderSearch} finds an order that explains the answers of one register. */
public final class Linearizability {

    /** What a request was shown that was rejected for its token. */
    public static final long FENCED = -1;

    /**
     * One request.
     *
     * @param write the name of the write, or 0 for a read
     * @param token of the lock with which it came, or 0
     * @param ended null where nobody heard of an answer
     */
    public record Request(
            long write, Wanted wanted, long token, long began, @Nullable Ended ended) {}

    /** What it asks for. */
    public sealed interface Wanted {
        enum Read implements Wanted {
            READ
        }

        enum Put implements Wanted {
            PUT
        }

        enum Delete implements Wanted {
            DELETE
        }

        enum PutIfAbsent implements Wanted {
            PUT_IF_ABSENT
        }

        record PutIfUnchanged(long since) implements Wanted {}

        /**
         * Nothing but to record a token. A request with one does so some time before it takes
         * effect, and maybe where it never does; of all with the same token the first is enough.
         */
        enum Touch implements Wanted {
            TOUCH
        }
    }

    /**
     * How it ended.
     *
     * @param succeeded whether a write took effect
     * @param shown the write whose value a read or a rejection showed, 0 for none, or {@link
     *     #FENCED}
     */
    public record Ended(long at, boolean succeeded, long shown) {}

    private record Holding(long value, long token) {}

    private Linearizability() {}

    public static boolean holds(List<Request> history) {
        Set<Long> seen = new HashSet<>();
        long fenced = Long.MAX_VALUE;
        for (Request one : history) {
            Ended ended = one.ended();
            seen.add(ended == null ? 0 : ended.shown());
            fenced = isFenced(one) ? Math.min(fenced, one.token()) : fenced;
            if (one.wanted() instanceof Wanted.PutIfUnchanged(long since)) {
                seen.add(since);
            }
        }
        long minFenced = fenced;
        List<OrderSearch.Step<Holding>> steps =
                history.stream()
                        .filter(one ->
                                one.wanted() instanceof Wanted.Touch
                                        ? one.token() > minFenced
                                        : mayMatter(one, seen))
                        .map(Linearizability::step)
                        .toList();
        return OrderSearch.finds(steps, new Holding(0, 0));
    }

    private static boolean isFenced(Request request) {
        Ended ended = request.ended();
        return ended != null && ended.shown() == FENCED;
    }

    /**
     * Whether it may explain an answer. A value that nobody saw, by a write of which nobody knows
     * how it ended, makes possible nothing that is not so without it.
     */
    private static boolean mayMatter(Request request, Set<Long> seen) {
        return request.ended() != null
                || request.wanted() instanceof Wanted.Delete
                || (request.write() != 0 && seen.contains(request.write()));
    }

    private static OrderSearch.Step<Holding> step(Request request) {
        Ended ended = request.ended();
        // Deletes of unknown outcome with one token are alike.
        boolean hasLikes = ended == null && request.wanted() instanceof Wanted.Delete;
        return new OrderSearch.Step<>(
                request.began(),
                ended == null ? OrderSearch.NEVER : ended.at(),
                before -> effect(request, before),
                hasLikes ? request.token() : null);
    }

    private static @Nullable Holding effect(Request request, Holding before) {
        boolean isLower = request.token() != 0 && request.token() < before.token();
        long after = isLower ? before.value() : after(request, before.value());
        return after >= 0 && isLower == isFenced(request)
                ? new Holding(after, Math.max(before.token(), request.token()))
                : null;
    }

    /**
     * The write whose value stands afterwards, 0 for none, or -1 where the answer is impossible.
     */
    private static long after(Request request, long value) {
        boolean holds =
                switch (request.wanted()) {
                    case Wanted.Read _ -> false;
                    case Wanted.Put _, Wanted.Delete _, Wanted.Touch _ -> true;
                    case Wanted.PutIfAbsent _ -> value == 0;
                    case Wanted.PutIfUnchanged(long since) -> value != 0 && value == since;
                };
        Ended ended = request.ended();
        boolean succeeds = ended == null || ended.succeeded();
        if (succeeds) {
            long written =
                    switch (request.wanted()) {
                        case Wanted.Delete _ -> 0;
                        case Wanted.Touch _ -> value;
                        case Wanted.Read _,
                                Wanted.Put _,
                                Wanted.PutIfAbsent _,
                                Wanted.PutIfUnchanged _ ->
                                request.write();
                    };
            return holds ? written : -1;
        }
        return !holds && ended != null && ended.shown() == value ? value : -1;
    }
}
