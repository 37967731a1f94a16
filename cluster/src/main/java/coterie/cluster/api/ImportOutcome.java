package coterie.cluster.api;

/** The result of an {@link ImportRequest}. */
public sealed interface ImportOutcome {

    /** The key differed, or could not be read. */
    record Attempted(WriteOutcome outcome) implements ImportOutcome {}

    /** The key already has the values. */
    record Unchanged(ReadOutcome.Read read) implements ImportOutcome {}

    /** The key has other values, which the request has asked to keep. */
    record Kept() implements ImportOutcome {}

    /** Other writes have changed the key after each read. */
    record Contended() implements ImportOutcome {}
}
