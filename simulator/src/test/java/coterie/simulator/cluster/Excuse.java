package coterie.simulator.cluster;

/**
 * Why {@link PlainLosses} lets a destroyed key go unreported, or lets a report stand. Each follows
 * from the injected faults, the operator's actions and the responses, never from a node's markers.
 */
enum Excuse {
    /** An undamaged primary may never have received the key, or only replaced disks had it. */
    UNNOTICEABLE(45),

    /** Later damage has destroyed the last corrupt record that named the key. */
    NAME_DESTROYED(3),

    /** The operator accepted the losses while the key was destroyed. */
    ACCEPTED_MEANWHILE(50),

    /** A new replica began the map again while the only ones that knew of its loss were down. */
    NEW_MAP(2),

    /** A delayed message may have been a surviving copy. */
    DELAYED_MESSAGE(5),

    /** A safe verdict cannot know of a corrupt record that nothing has read. */
    LATENT_DAMAGE(100),

    /** A snapshot has brought back damage from before the last safe verdict. */
    REVIVED_DAMAGE(1),

    /** A node that was down or is rolled back reports a range until it learns of the acceptance. */
    MISSED_ACCEPTANCE(1);

    /** Room for chance, since any change of the schedule gives each seed another run. */
    private static final int SPARE_SEEDS = 5;

    /** About one and a half times the measured share. */
    private final int maxSeedsPerThousand;

    Excuse(int maxSeedsPerThousand) {
        this.maxSeedsPerThousand = maxSeedsPerThousand;
    }

    /** In how many of these seeds it may apply, so that a wider excuse shows. */
    long maxSeedsOf(long seeds) {
        return SPARE_SEEDS + seeds * maxSeedsPerThousand / 1_000;
    }
}
