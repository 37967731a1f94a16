package coterie.replication.strong.register;

/** Mistakes that are built in to see them found, each with the kind of schedule that finds it. */
enum RegisterFault {
    RESTART_LOSES_PROMISES("a restart forgets promises", Profile.CRASH, 132),
    RESTART_IGNORES_CEILING(
            "a restart does not refuse ballots up to the stored bound", Profile.CRASH, 3049),
    VOLATILE_PROMISE_ABOVE_CEILING(
            "a promise above the stored bound is not stored", Profile.CRASH, 132),
    VOTE_NOT_SYNCED("a vote is answered before it is on disk", Profile.CRASH, 104),
    REUSE_BALLOT(
            "a restarted proposer counts its rounds from the start again", Profile.CRASH, 1551),
    CONDITION_FAILS_ON_UNCHOSEN_STATE(
            "a failed condition is answered from a state not known as chosen", Profile.PLAIN, 23),
    CONDITION_FAILS_ON_CACHED_STATE(
            "a failed condition is answered from the last state chosen", Profile.PLAIN, 2),
    READ_TRUSTS_HIGHEST_BALLOT("a read answers the highest ballot of a majority", Profile.PLAIN, 2),
    READ_FROM_CACHE("a read is answered from the last state chosen here", Profile.PLAIN, 5),
    READ_SHARES_EARLIER_REPLIES(
            "a read takes answers to questions asked before it came", Profile.READS, 9),
    RETRY_SUCCEEDS_BEFORE_CHOSEN(
            "a retry that finds its own write answers too soon", Profile.PLAIN, 206),
    RETRY_FAILS_WITHOUT_VOTE("a retry whose condition fails now answers so", Profile.PLAIN, 45013),
    NO_RECENT_WRITES("writes are not remembered", Profile.PLAIN, 1),
    EVICTED_WRITE_REAPPLIED(
            "a write that is not remembered counts as never applied", Profile.BUSY, 104),
    TWO_PROPOSERS("a write is handed to a second proposer", Profile.PLAIN, 55),
    UNKNOWN_REPORTED_AS_NOT_DONE(
            "giving up after a vote was asked for is told as nothing done", Profile.PLAIN, 3),
    REPEATED_VOTE_CLAIMS_PROMISE(
            "a repeated vote tells of a promise that was not made", Profile.COPIES, 4967),
    COPY_COUNTS_AS_VOTE("a copy counts as a vote", Profile.COPIES, 1663),
    SKIP_PHASE_1("a proposer keeps its promises over a change of the ring", Profile.RING, 194),
    SERVES_PREVIOUS_EPOCH("a replica serves the epoch before its own, too", Profile.RING, 2011),
    QUORUM_IGNORES_OLD_RING("majorities of the new list alone", Profile.RING, 93),
    ONLY_NEW_REPLICAS_CATCH_UP(
            "newcomers alone learn, also where the list gets shorter", Profile.RESIZE, 128),
    RING_CHANGE_FINISHES_EARLY(
            "the change goes on before the newcomers hold everything", Profile.RING, 21),
    NEW_REPLICA_SKIPS_A_SOURCE(
            "a newcomer learns from one replica fewer than it should", Profile.RING, 7802),
    FETCH_SERVED_IN_OLD_EPOCH("a replica tells before it has come to the epoch", Profile.RING, 82),
    EPOCH_NOT_SYNCED(
            "a replica goes by a ring that is not on its disk yet", Profile.RING_CRASH, 4061),
    REJOIN_KEEPS_OLD_REGISTERS(
            "a replica that comes back still has what it had when it left", Profile.REJOIN, 380),
    WIPED_REPLICA_VOTES("a replica that lost its disk votes at once", Profile.WIPE, 0),
    WIPED_REPLICA_SKIPS_A_SOURCE(
            "it learns from one replica fewer than it should", Profile.WIPE, 85),
    WIPE_WITHOUT_NEW_EPOCH("no new epoch makes void what it had promised", Profile.WIPE, 1227),
    ROLLBACK("an older copy of the folder is put back", Profile.WIPE, 0),
    CORRUPTION_COUNTS_AS_ABSENT("a damaged register counts as absent", Profile.WIPE, 12),
    CORRUPTION_LOSES_PROMISE("a damaged register has promised nothing", Profile.WIPE, 2019),
    PURGE_ON_ONE_REPLICA("a tombstone is removed by one replica alone", Profile.PURGE, 13),
    PURGE_WITH_MAJORITY("a tombstone is removed when a majority holds it", Profile.PURGE, 13),
    PURGE_COUNTS_COPIES("copies count in the proof for a tombstone", Profile.PURGE, 32555),
    PURGE_LOSES_PROMISES("a removed tombstone takes its promises with it", Profile.PURGE, 6),
    PURGE_DURING_RING_CHANGE("a tombstone is removed while the ring changes", Profile.REJOIN, 2636),
    DEPARTED_SOURCE("a replica that has left goes on sending copies", Profile.ALL_FAILURES, 0),
    COPY_BELOW_FLOOR("a late copy is taken where a tombstone was removed", Profile.PURGE, 93),
    PURGED_WRITE_REAPPLIED(
            "after a removal a write not remembered counts as never applied", Profile.PURGE, 452),
    COPY_REJECTED_BY_PROMISE("a copy is refused where more was promised", Profile.RING, 1150),
    VERSIONS_RESTART_AFTER_PURGE("versions count from 1 again after a removal", Profile.PURGE, 2),
    READ_DOES_NOT_RECORD_TOKEN("a read with a token does not record it", Profile.PLAIN, 4),
    PURGE_LOSES_TOKEN("a tombstone is removed that keeps a token", Profile.PURGE, 9),
    NO_TOKENS("registers keep no token to compare others with", Profile.PLAIN, 4);

    /** What may happen beside messages, requests and time-outs, with its weight. */
    enum Profile {
        PLAIN,
        BUSY,
        READS,
        COPIES,
        CRASH,
        RING,
        RING_CRASH,
        RESIZE,
        REJOIN,
        WIPE,
        PURGE,
        ALL_FAILURES
    }

    private final String description;
    private final Profile profile;
    private final long seed;

    RegisterFault(String description, Profile profile, long seed) {
        this.description = description;
        this.profile = profile;
        this.seed = seed;
    }

    /** One that finds it, with 3 copies. */
    long seed() {
        return seed;
    }

    boolean needsVolatilePromises() {
        return this == RESTART_IGNORES_CEILING || this == VOLATILE_PROMISE_ABOVE_CEILING;
    }

    Profile profile() {
        return profile;
    }

    @Override
    public String toString() {
        return name() + ": " + description;
    }
}
