package coterie.cluster.register;

/** The precondition of a write to a register. */
public sealed interface Condition {

    boolean isMetBy(RegisterState state);

    /** No precondition. */
    enum Always implements Condition {
        ALWAYS;

        @Override
        public boolean isMetBy(RegisterState state) {
            return true;
        }
    }

    /** The key has no value. */
    enum Absent implements Condition {
        ABSENT;

        @Override
        public boolean isMetBy(RegisterState state) {
            return !state.isPresent();
        }
    }

    /** The key still has this version. */
    record Unchanged(Version version) implements Condition {

        /** Matches any existing value. Messages encode it as this reserved version. */
        public static final Unchanged ANY =
                new Unchanged(new Version(0x6b1d_93c4_57e0_a28fL, Long.MIN_VALUE));

        @Override
        public boolean isMetBy(RegisterState state) {
            return state.isPresent() && (equals(ANY) || version.equals(state.version()));
        }
    }
}
