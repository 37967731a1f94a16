package coterie.replication.strong.register;

/** Mistakes that are built in to see them found, each with the kind of schedule that finds it. */
enum RegisterFault {
    FORGET_PROMISE("a restart forgets promises", Profile.CRASH, 132),
    VOLATILE_NO_BOUND(
            "a restart does not refuse ballots up to the stored bound", Profile.CRASH, 3049),
    VOLATILE_ABOVE_BOUND("a promise above the stored bound is not stored", Profile.CRASH, 132),
    FORGET_VOTE("a vote is answered before it is on disk", Profile.CRASH, 104),
    REUSE_BALLOT(
            "a restarted proposer counts its rounds from the start again", Profile.CRASH, 1551),
    FAIL_AT_ONCE(
            "a failed condition is answered from a state not known as chosen", Profile.PLAIN, 23),
    FAIL_FROM_CACHE("a failed condition is answered from the last state chosen", Profile.PLAIN, 2),
    READ_HIGHEST("a read answers the highest ballot of a majority", Profile.PLAIN, 2),
    READ_CACHE("a read is answered from the last state chosen here", Profile.PLAIN, 5),
    READ_JOINS("a read takes answers to questions asked before it came", Profile.READS, 9),
    OWN_ID_UNSETTLED("a retry that finds its own write answers too soon", Profile.PLAIN, 206),
    FAIL_AFTER_ACCEPT("a retry whose condition fails now answers so", Profile.PLAIN, 45013),
    NO_IDS("writes are not remembered", Profile.PLAIN, 1),
    IDS_EVICTED("a write that is not remembered counts as never applied", Profile.BUSY, 104),
    TWO_PROPOSERS("a write is handed to a second proposer", Profile.PLAIN, 55),
    SURE_FAILURE("giving up after a vote was asked for is told as nothing done", Profile.PLAIN, 3),
    ACK_AS_NEXT("a repeated vote tells of a promise that was not made", Profile.COPIES, 4967),
    COPY_VOTES("a copy counts as a vote", Profile.COPIES, 1663),
    SKIP_PHASE_1("a proposer keeps its promises over a change of the ring", Profile.RING, 194),
    DRAFT_RING("a replica serves the epoch before its own, too", Profile.RING, 2011),
    NEW_LIST_ALONE("majorities of the new list alone", Profile.RING, 93),
    NEWCOMERS_ONLY("newcomers alone learn, also where the list gets shorter", Profile.SIZES, 128),
    EARLY_FINISH("the change goes on before the newcomers hold everything", Profile.RING, 21),
    NEWCOMER_FEWER("a newcomer learns from one replica fewer than it should", Profile.RING, 7802),
    OLD_SOURCE("a replica tells before it has come to the epoch", Profile.RING, 82),
    FORGET_EPOCH("a replica goes by a ring that is not on its disk yet", Profile.RING_CRASH, 4061),
    STALE_RETURN("a replica that comes back still has what it had when it left", Profile.BACK, 380),
    AMNESIAC_VOTES("a replica that lost its disk votes at once", Profile.WIPE, 0),
    AMNESIAC_FEWER("it learns from one replica fewer than it should", Profile.WIPE, 85),
    AMNESIAC_EPOCH("no new epoch makes void what it had promised", Profile.WIPE, 1227),
    ROLLBACK("an older copy of the folder is put back", Profile.WIPE, 0),
    ROT_ABSENT("a damaged register counts as absent", Profile.WIPE, 12),
    ROT_PROMISE("a damaged register has promised nothing", Profile.WIPE, 2019),
    GC_ALONE("a tombstone is removed by one replica alone", Profile.GC, 13),
    GC_MAJORITY("a tombstone is removed when a majority holds it", Profile.GC, 13),
    GC_COPIES("copies count in the proof for a tombstone", Profile.GC, 32555),
    GC_NO_FLOOR("a removed tombstone takes its promises with it", Profile.GC, 6),
    GC_IN_CHANGE("a tombstone is removed while the ring changes", Profile.BACK, 2636),
    DEPARTED_SOURCE("a replica that has left goes on sending copies", Profile.MESS, 0),
    COPY_BELOW_FLOOR("a late copy is taken where a tombstone was removed", Profile.GC, 93),
    GC_IDS("after a removal a write not remembered counts as never applied", Profile.GC, 452),
    COPY_REFUSED("a copy is refused where more was promised", Profile.RING, 1150),
    VERSION_COUNTS("versions count from 1 again after a removal", Profile.GC, 2),
    READ_NO_RECORD("a read with a token does not record it", Profile.PLAIN, 4),
    GC_TOKENS("a tombstone is removed that keeps a token", Profile.GC, 9),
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
        SIZES,
        BACK,
        WIPE,
        GC,
        MESS
    }

    private final String mistake;
    private final Profile profile;
    private final long seed;

    RegisterFault(String mistake, Profile profile, long seed) {
        this.mistake = mistake;
        this.profile = profile;
        this.seed = seed;
    }

    /** One that finds it, with 3 copies. */
    long seed() {
        return seed;
    }

    boolean isOfVolatilePromises() {
        return this == VOLATILE_NO_BOUND || this == VOLATILE_ABOVE_BOUND;
    }

    Profile profile() {
        return profile;
    }

    @Override
    public String toString() {
        return name() + ": " + mistake;
    }
}
