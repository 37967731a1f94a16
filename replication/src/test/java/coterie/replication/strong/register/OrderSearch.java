package coterie.replication.strong.register;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Searches for an order of requests that explains all answers, each between its beginning and its
 * end (Wing and Gong 1993, with Lowe's memory of what was tried).
 *
 * <p>A request of unknown outcome may stand anywhere after its beginning, or nowhere. The search is
 * exponential in how many requests overlap, and fails after {@value #MAX_TRIED} states.
 */
public final class OrderSearch {

    /** The end of a request whose outcome nobody knows. */
    public static final long NEVER = Long.MAX_VALUE;

    private static final int MAX_TRIED = 2_000_000;

    /**
     * One request.
     *
     * @param effect the state after it, or null where its answer is impossible in the state before
     * @param likeness of requests that have the same, only the oldest is tried; or null
     */
    public record Step<S>(
            long began, long ended, Function<S, @Nullable S> effect, @Nullable Object likeness) {}

    private record Tried<S>(BitSet done, S state) {}

    private OrderSearch() {}

    /** Whether there is such an order. */
    public static <S> boolean finds(List<Step<S>> history, S first) {
        List<Step<S>> steps =
                history.stream().sorted(Comparator.comparingLong(Step::began)).toList();
        Set<Tried<S>> tried = new HashSet<>();
        Deque<Tried<S>> open = new ArrayDeque<>();
        open.push(new Tried<>(new BitSet(), first));
        while (!open.isEmpty()) {
            Tried<S> next = open.pop();
            long firstEnd = firstEnd(steps, next.done());
            if (firstEnd == NEVER) {
                return true;
            }
            if (tried.size() == MAX_TRIED) {
                throw new IllegalArgumentException(
                        "too many of " + steps.size() + " requests overlap");
            }
            if (tried.add(next)) {
                proceed(steps, next, firstEnd, open);
            }
        }
        return false;
    }

    /** When the first of the requests ended that have no place yet. */
    private static <S> long firstEnd(List<Step<S>> steps, BitSet done) {
        long first = NEVER;
        for (int i = done.nextClearBit(0);
                i < steps.size() && steps.get(i).began() <= first;
                i = done.nextClearBit(i + 1)) {
            first = Math.min(first, steps.get(i).ended());
        }
        return first;
    }

    private static <S> void proceed(
            List<Step<S>> steps, Tried<S> tried, long firstEnd, Deque<Tried<S>> open) {
        Set<Object> met = new HashSet<>();
        for (int i = tried.done().nextClearBit(0);
                i < steps.size() && steps.get(i).began() <= firstEnd;
                i = tried.done().nextClearBit(i + 1)) {
            Step<S> step = steps.get(i);
            S after =
                    step.likeness() == null || met.add(step.likeness())
                            ? step.effect().apply(tried.state())
                            : null;
            if (after != null) {
                BitSet done = (BitSet) tried.done().clone();
                done.set(i);
                open.push(new Tried<>(done, after));
            }
        }
    }
}
