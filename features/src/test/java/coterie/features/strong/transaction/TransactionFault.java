package coterie.features.strong.transaction;

/** Bugs that {@link TransactionFaultInjector} injects, each of which the checker must detect. */
enum TransactionFault {
    NONE,
    /** A transaction's record is opened again although it is decided. */
    REOPENS_DECIDED_RECORD,
    /** Intents are placed while the record is still being opened. */
    INTENTS_BEFORE_OPEN,
    /**
     * The write that opens the record is resent after a timeout, and the original arrives later.
     */
    REPEATS_OPEN,
    /** A coordinator's clock stops while its machine is suspended. */
    CLOCK_IGNORES_SUSPEND,
    /** A key that is only checked gets no intent. */
    CHECKS_WITHOUT_HOLDING,
    /** An intent is placed a second time, after the key may have changed. */
    REPEATS_INTENT,
    /** The commit does not wait for the intents. */
    COMMITS_EARLY,
    /** The commit does not check that its attempt is still the open one. */
    COMMITS_UNCONDITIONALLY,
    /** A rejection is returned without being recorded. */
    REJECTION_NOT_RECORDED,
    /** An open attempt's intent is removed without aborting the attempt. */
    REMOVES_INTENT_WITHOUT_ABORT,
    /** A single-key write replaces the intent as well as the value. */
    OVERWRITES_INTENT,
    /** A cleanup resolves any intent that it finds, even that of another attempt. */
    RESOLVES_ANY_INTENT,
    /** A committed record is purged while its intents still exist. */
    PURGES_RECORD_EARLY,
    /** A read returns the value of an open attempt. */
    READS_UNCOMMITTED,
    /** A read that finds no record does not reread the key. */
    MISSING_RECORD_MEANS_ABORTED,
    /** A snapshot's second round reuses the responses of the first. */
    SNAPSHOT_READS_ONCE,
    /** A snapshot does not reread an open record. */
    SNAPSHOT_CACHES_OPEN_RECORD,
    /** The acknowledged write that opened a record is applied again after the record is purged. */
    REOPENS_PURGED_RECORD,
    /** A key that was written, deleted and purged is indistinguishable from an unwritten key. */
    PURGED_KEY_LOOKS_UNCHANGED
}
