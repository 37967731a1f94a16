package coterie.features.strong.register;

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
 * Searches for a sequential order of requests that explains all responses, with each request taking
 * effect between its start and its end (Wing and Gong 1993, with Lowe's memoization).
 *
 * <p>A request with an unknown outcome may take effect at any time after its start, or never. The
 * search is exponential in the number of overlapping requests, and fails after {@value #MAX_STATES}
 * states.
 */
public final class SequentialOrderSearch {

    /** The end time of a request whose outcome is unknown. */
    public static final long NEVER = Long.MAX_VALUE;

    private static final int MAX_STATES = 2_000_000;

    /**
     * One request.
     *
     * @param effect maps the state before the request to the state after it, or to null if its
     *     response is impossible in that state
     * @param equivalenceKey equal for interchangeable requests, of which only the oldest is tried;
     *     or null
     */
    public record Step<S>(
            long startTime,
            long endTime,
            Function<S, @Nullable S> effect,
            @Nullable Object equivalenceKey) {}

    private record SearchState<S>(BitSet ordered, S state) {}

    private SequentialOrderSearch() {}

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

    /** The earliest end time of the requests that are not yet ordered. */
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
