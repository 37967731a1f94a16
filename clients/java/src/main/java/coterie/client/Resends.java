package coterie.client;

/**
 * What a view of the client does about resending a write after an unknown outcome.
 *
 * @param listener runs before each such attempt
 */
record Resends(boolean areAllowed, Runnable listener) {
    static final Resends DEFAULT = new Resends(true, () -> {});

    Resends forbidden() {
        return new Resends(false, listener);
    }

    Resends reportedTo(Runnable another) {
        return new Resends(
                areAllowed,
                () -> {
                    listener.run();
                    another.run();
                });
    }
}
