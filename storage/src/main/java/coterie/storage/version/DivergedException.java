package coterie.storage.version;

/**
 * Signals that two replicas have the same context but different siblings, or different values for
 * one dot. No correct history causes this, so it is reported as corruption instead of being
 * resolved arbitrarily.
 */
public final class DivergedException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    DivergedException(Siblings first, Siblings second) {
        super("equal contexts or dots with different siblings: " + first + " and " + second);
    }
}
