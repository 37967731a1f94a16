package coterie.replication.register;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Whether the requests to one register can be put in an order that explains all answers, each
 * between its beginning and its end (Wing and Gong 1993, with Lowe's memory of what was tried).
 *
 * <p>A write of unknown outcome may stand anywhere after its beginning, or nowhere. The search is
 * exponential in how many requests overlap, and fails after {@value #MOST_TRIED} states.
 */
public final class Linearizability {

    private static final int MOST_TRIED = 2_000_000;

    /** What a request was shown that was refused for its token. */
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
     * @param shown the write whose value a read or a refusal showed, 0 for none, or {@link #FENCED}
     */
    public record Ended(long at, boolean succeeded, long shown) {}

    private record Tried(BitSet done, long value, long token) {}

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
        long leastFenced = fenced;
        List<Request> requests =
                history.stream()
                        .filter(one ->
                                one.wanted() instanceof Wanted.Touch
                                        ? one.token() > leastFenced
                                        : mayMatter(one, seen))
                        .sorted(Comparator.comparingLong(Request::began))
                        .toList();
        Set<Tried> tried = new HashSet<>();
        Deque<Tried> open = new ArrayDeque<>();
        open.push(new Tried(new BitSet(), 0, 0));
        while (!open.isEmpty()) {
            Tried next = open.pop();
            long firstEnd = firstEnd(requests, next.done());
            if (firstEnd == Long.MAX_VALUE) {
                return true;
            }
            if (tried.size() == MOST_TRIED) {
                throw new IllegalArgumentException(
                        "too many of " + requests.size() + " requests overlap");
            }
            if (tried.add(next)) {
                goOn(requests, next, firstEnd, open);
            }
        }
        return false;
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

    /** When the first of the answered requests that have no place yet ended. */
    private static long firstEnd(List<Request> requests, BitSet done) {
        long first = Long.MAX_VALUE;
        for (int i = done.nextClearBit(0);
                i < requests.size() && requests.get(i).began() <= first;
                i = done.nextClearBit(i + 1)) {
            Ended ended = requests.get(i).ended();
            first = ended == null ? first : Math.min(first, ended.at());
        }
        return first;
    }

    private static void goOn(
            List<Request> requests, Tried tried, long firstEnd, Deque<Tried> open) {
        // Deletes of unknown outcome with one token are alike, so only the oldest is tried.
        Set<Long> deletes = new HashSet<>();
        for (int i = tried.done().nextClearBit(0);
                i < requests.size() && requests.get(i).began() <= firstEnd;
                i = tried.done().nextClearBit(i + 1)) {
            Request request = requests.get(i);
            boolean isAlike =
                    request.ended() == null
                            && request.wanted() instanceof Wanted.Delete
                            && !deletes.add(request.token());
            boolean isLower = request.token() != 0 && request.token() < tried.token();
            long after = isLower ? tried.value() : after(request, tried.value());
            if (!isAlike && after >= 0 && isLower == isFenced(request)) {
                BitSet done = (BitSet) tried.done().clone();
                done.set(i);
                open.push(new Tried(done, after, Math.max(tried.token(), request.token())));
            }
        }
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
