package coterie.replication.strong.transaction;

/** Mistakes that {@link FaultyLine} builds in, each of which the checker has to find. */
enum TransactionFault {
    NONE,
    /** An id is opened though its record is decided. */
    RUNS_AGAIN,
    /** Intents are put while the record is still being opened. */
    OPENS_ALONG,
    /** An opening that got no answer is sent again, and the first copy comes later. */
    REPEATS_OPEN,
    /** A coordinator's clock does not count its sleep. */
    BEGINS_LATE,
    /** A key that is only checked gets no intent. */
    CHECKS_WITHOUT_HOLDING,
    /** An intent is put a second time, on whatever is there by then. */
    INSTALLS_BLINDLY,
    /** The commit does not wait for the intents. */
    COMMITS_EARLY,
    /** The commit does not look whether its try is still the open one. */
    COMMITS_UNASKED,
    /** A rejection is answered without being recorded. */
    REFUSES_LIGHTLY,
    /** An open try's intent is removed without aborting the try. */
    STEALS_UNDECIDED,
    /** A write of one key replaces value and intent alike. */
    OVERWRITES_INTENT,
    /** A clean-up takes whichever intent it finds. */
    RESOLVES_BLINDLY,
    /** A committed record is forgotten while its intents stand. */
    FORGETS_EARLY,
    /** A read shows the value of an open try. */
    SHOWS_UNDECIDED,
    /** A read that finds no record does not look at the key again. */
    GONE_MEANS_ABORTED,
    /** A snapshot's second round repeats the first one's answers. */
    READS_ONCE,
    /** A snapshot does not look at an open record again. */
    TRUSTS_PENDING,
    /** An opening that was answered takes effect again once its record is forgotten. */
    FORGOTTEN_RETURNS,
    /** A key that was written, deleted and forgotten looks as it did before. */
    BLANK_IS_UNCHANGED
}
