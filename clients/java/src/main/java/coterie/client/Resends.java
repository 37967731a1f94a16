package coterie.client;

import java.util.List;
import java.util.stream.Stream;

/**
 * What a view of the client does about resending a write after an unknown outcome.
 *
 * @param listeners run before each such attempt
 */
record Resends(boolean areAllowed, List<Runnable> listeners) {
    static final Resends DEFAULT = new Resends(true, List.of());

    Resends forbidden() {
        return new Resends(false, listeners);
    }

    Resends reportedTo(Runnable listener) {
        return including(new Resends(true, List.of(listener)));
    }

    Resends including(Resends other) {
        return new Resends(
                areAllowed && other.areAllowed,
                Stream.concat(listeners.stream(), other.listeners.stream()).distinct().toList());
    }

    void report() {
        listeners.forEach(Runnable::run);
    }
}
