package coterie.replication.register;

/** What a replica of a strong key says. */
public sealed interface Answer {

    /**
     * What it holds, and to a {@link Question.Prepare} its promise as well.
     *
     * @param ballot of the state
     * @param voted whether it has voted for the state in that ballot, and not only heard of it
     * @param whole whether it knows all that it ever voted for; if not, it counts in no quorum of
     *     those who are asked what was chosen
     */
    record Known(Ballot ballot, boolean voted, boolean whole, State state) implements Answer {

        Known outline() {
            return new Known(ballot, voted, whole, state.outline());
        }
    }

    /**
     * It has voted.
     *
     * @param nextPromised whether the next ballot is promised, too
     */
    record Voted(boolean nextPromised) implements Answer {}

    /** It has promised more. */
    record Refused(Ballot promised) implements Answer {}

    /** Whether it does hold, or has done, what was asked. */
    record Holds(boolean isSo) implements Answer {}
}
