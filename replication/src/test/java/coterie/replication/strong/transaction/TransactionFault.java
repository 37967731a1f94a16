package coterie.replication.strong.transaction;

/**
 * Mistakes that {@link TransactionFaultInjector} builds in, each of which the checker has to find.
 */
enum TransactionFault {
    NONE,
    /** An id is opened though its record is decided. */
    REOPENS_DECIDED_RECORD,
    /** Intents are put while the record is still being opened. */
    INTENTS_BEFORE_OPEN,
    /** An opening that got no answer is sent again, and the first copy comes later. */
    REPEATS_OPEN,
    /** A coordinator's clock does not count its sleep. */
    CLOCK_IGNORES_SUSPEND,
    /** A key that is only checked gets no intent. */
    CHECKS_WITHOUT_HOLDING,
    /** An intent is put a second time, on whatever is there by then. */
    REPEATS_INTENT,
    /** The commit does not wait for the intents. */
    COMMITS_EARLY,
    /** The commit does not look whether its try is still the open one. */
    COMMITS_UNCONDITIONALLY,
    /** A rejection is answered without being recorded. */
    REJECTION_NOT_RECORDED,
    /** An open try's intent is removed without aborting the try. */
    REMOVES_INTENT_WITHOUT_ABORT,
    /** A write of one key replaces value and intent alike. */
    OVERWRITES_INTENT,
    /** A clean-up takes whichever intent it finds. */
    RESOLVES_ANY_INTENT,
    /** A committed record is forgotten while its intents stand. */
    PURGES_RECORD_EARLY,
    /** A read shows the value of an open try. */
    READS_UNCOMMITTED,
    /** A read that finds no record does not look at the key again. */
    MISSING_RECORD_MEANS_ABORTED,
    /** A snapshot's second round repeats the first one's answers. */
    SNAPSHOT_READS_ONCE,
    /** A snapshot does not look at an open record again. */
    SNAPSHOT_CACHES_OPEN_RECORD,
    /** An opening that was answered takes effect again once its record is forgotten. */
    REOPENS_PURGED_RECORD,
    /** A key that was written, deleted and forgotten looks as it did before. */
    PURGED_KEY_LOOKS_UNCHANGED
}
