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
 * exponential in how many requests overlap, and fails after {@value #MAX_STATES} states.
 */
public final class SequentialOrderSearch {

    /** The end of a request whose outcome nobody knows. */
    public static final long NEVER = Long.MAX_VALUE;

    private static final int MAX_STATES = 2_000_000;

    /**
     * One request.
     *
     * @param effect the state after it, or null where its answer is impossible in the state before
     * @param equivalenceKey of requests that have the same, only the oldest is tried; or null
     */
    public record Step<S>(
            long startTime,
            long endTime,
            Function<S, @Nullable S> effect,
            @Nullable Object equivalenceKey) {}

    private record SearchState<S>(BitSet ordered, S state) {}

    private SequentialOrderSearch() {}

    /** Whether there is such an order. */
    public static <S> boolean hasValidOrder(List<Step<S>> history, S initialState) {
        List<Step<S>> steps =
                history.stream().sorted(Comparator.comparingLong(Step::startTime)).toList();
        Set<SearchState<S>> visited = new HashSet<>();
        Deque<SearchState<S>> stack = new ArrayDeque<>();
        stack.push(new SearchState<>(new BitSet(), initialState));
        while (!stack.isEmpty()) {
            SearchState<S> next = stack.pop();
            long earliestEnd = earliestEnd(steps, next.ordered());
            if (earliestEnd == NEVER) {
                return true;
            }
            if (visited.size() == MAX_STATES) {
                throw new IllegalArgumentException(
                        "too many of " + steps.size() + " requests overlap");
            }
            if (visited.add(next)) {
                pushSuccessors(steps, next, earliestEnd, stack);
            }
        }
        return false;
    }

    /** When the first of the requests ended that have no place yet. */
    private static <S> long earliestEnd(List<Step<S>> steps, BitSet ordered) {
        long earliest = NEVER;
        for (int i = ordered.nextClearBit(0);
                i < steps.size() && steps.get(i).startTime() <= earliest;
                i = ordered.nextClearBit(i + 1)) {
            earliest = Math.min(earliest, steps.get(i).endTime());
        }
        return earliest;
    }

    private static <S> void pushSuccessors(
            List<Step<S>> steps,
            SearchState<S> current,
            long earliestEnd,
            Deque<SearchState<S>> stack) {
        Set<Object> triedKeys = new HashSet<>();
        for (int i = current.ordered().nextClearBit(0);
                i < steps.size() && steps.get(i).startTime() <= earliestEnd;
                i = current.ordered().nextClearBit(i + 1)) {
            Step<S> step = steps.get(i);
            S after =
                    step.equivalenceKey() == null || triedKeys.add(step.equivalenceKey())
                            ? step.effect().apply(current.state())
                            : null;
            if (after != null) {
                BitSet ordered = (BitSet) current.ordered().clone();
                ordered.set(i);
                stack.push(new SearchState<>(ordered, after));
            }
        }
    }
}
