package coterie.features.strong.register;

/**
 * Bugs that are injected into the register simulation, to verify that it detects them. Each has a
 * profile that exposes it.
 */
enum RegisterFault {
    RESTART_LOSES_PROMISES("a restart loses promises", Profile.CRASH),
    RESTART_IGNORES_CEILING(
            "a restart does not reject ballots up to the stored ceiling", Profile.CRASH),
    VOLATILE_PROMISE_ABOVE_CEILING(
            "a promise above the stored ceiling is not stored", Profile.CRASH),
    VOTE_NOT_SYNCED("a vote is sent before it is on disk", Profile.CRASH),
    REUSE_BALLOT("a restarted proposer counts its rounds from the start again", Profile.CRASH),
    CONDITION_FAILS_ON_UNCHOSEN_STATE(
            "a condition fails on a state that may not be chosen", Profile.PLAIN),
    CONDITION_FAILS_ON_CACHED_STATE(
            "a condition fails on the proposer's cached state", Profile.PLAIN),
    READ_TRUSTS_HIGHEST_BALLOT(
            "a read returns the highest-ballot state, chosen or not", Profile.PLAIN),
    READ_FROM_CACHE("a read returns the proposer's cached state", Profile.PLAIN),
    READ_SHARES_EARLIER_REPLIES(
            "a read uses replies to requests sent before it started", Profile.READS),
    RETRY_SUCCEEDS_BEFORE_CHOSEN(
            "a retry that finds its own write succeeds before that is chosen", Profile.PLAIN),
    RETRY_FAILS_WITHOUT_VOTE("a retry reports a failed condition without a vote", Profile.PLAIN),
    NO_RECENT_WRITES("recent writes are not recorded", Profile.PLAIN),
    EVICTED_WRITE_REAPPLIED("an evicted write counts as never applied", Profile.BUSY),
    TWO_PROPOSERS("a write is handed to a second proposer", Profile.PLAIN),
    UNKNOWN_REPORTED_AS_NOT_DONE(
            "a write abandoned in phase 2 is reported as not done", Profile.PLAIN),
    REPEATED_VOTE_CLAIMS_PROMISE(
            "a repeated vote reports a promise that was not made", Profile.COPIES),
    COPY_COUNTS_AS_VOTE("a copy counts as a vote", Profile.COPIES),
    SKIP_PHASE_1("a proposer keeps its cached state across a ring change", Profile.RING),
    SERVES_PREVIOUS_EPOCH("a replica also serves the previous epoch", Profile.RING),
    QUORUM_IGNORES_OLD_RING("a majority of the new primaries counts as a quorum", Profile.RING),
    ONLY_NEW_REPLICAS_CATCH_UP(
            "only new replicas catch up, even if the replica set shrinks", Profile.RESIZE),
    RING_CHANGE_FINISHES_EARLY(
            "a ring change advances before new replicas have caught up", Profile.RING),
    NEW_REPLICA_SKIPS_A_SOURCE("a new replica fetches from one source too few", Profile.RING),
    FETCH_SERVED_IN_OLD_EPOCH(
            "a replica serves a fetch before it has reached the epoch", Profile.RING),
    EPOCH_NOT_SYNCED("a replica uses a ring that is not on its disk yet", Profile.RING_CRASH),
    REJOIN_KEEPS_OLD_REGISTERS(
            "a node that becomes a replica again keeps its old registers", Profile.REJOIN),
    WIPED_REPLICA_VOTES("a replica that lost its disk votes at once", Profile.WIPE),
    WIPED_REPLICA_SKIPS_A_SOURCE("a wiped replica fetches from one source too few", Profile.WIPE),
    WIPE_WITHOUT_NEW_EPOCH("no new epoch invalidates a wiped replica's promises", Profile.WIPE),
    ROLLBACK("an older copy of the data directory is restored", Profile.WIPE),
    CORRUPTION_COUNTS_AS_ABSENT("a corrupt register counts as absent", Profile.WIPE),
    CORRUPTION_LOSES_PROMISE("a corrupt register loses its promise", Profile.WIPE),
    PURGE_ON_ONE_REPLICA("a tombstone is purged without consulting other replicas", Profile.PURGE),
    PURGE_WITH_MAJORITY("a tombstone is purged when only a majority holds it", Profile.PURGE),
    PURGE_COUNTS_COPIES("copies count as votes in the check before a purge", Profile.PURGE),
    PURGE_LOSES_PROMISES("a purge does not raise the partition's floor", Profile.PURGE),
    PURGE_DURING_RING_CHANGE("a tombstone is purged while the ring changes", Profile.REJOIN),
    DEPARTED_SOURCE("a replica that has left keeps sending copies", Profile.ALL_FAILURES),
    COPY_BELOW_FLOOR("a late copy is stored after the tombstone was purged", Profile.PURGE),
    PURGED_WRITE_REAPPLIED("a write from before a purge counts as never applied", Profile.PURGE),
    COPY_REJECTED_BY_PROMISE("a copy is rejected if a higher ballot was promised", Profile.RING),
    VERSIONS_RESTART_AFTER_PURGE("versions count from 1 again after a purge", Profile.PURGE),
    READ_DOES_NOT_RECORD_TOKEN("a read with a token does not record it", Profile.PLAIN),
    PURGE_LOSES_TOKEN("a tombstone with a fencing token is purged", Profile.PURGE),
    NO_TOKENS("registers do not store fencing tokens", Profile.PLAIN);

    /**
     * Selects which events a schedule has besides messages, requests and timeouts, and how often.
     */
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

    RegisterFault(String description, Profile profile) {
        this.description = description;
        this.profile = profile;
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
