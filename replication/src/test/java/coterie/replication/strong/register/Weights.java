package coterie.replication.strong.register;

import coterie.replication.strong.register.RegisterFault.Profile;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;

/** How often each thing happens in a kind of schedule. */
final class Weights {

    /** What may happen next. */
    enum Happening {
        LETTER,
        REQUEST,
        REQUEST_AT_ONCE,
        REQUEST_BY_HALF,
        TIME_OUT,
        SLOW_READ,
        COPY,
        CRASH,
        RESTART,
        SNAPSHOT,
        BEGIN,
        STEP,
        CANCEL,
        LEARN,
        FETCH,
        LOSE_DISK,
        RENEW_DISK,
        ROT,
        COLLECT,
        EMPTY
    }

    private final Map<Happening, Double> weights = new EnumMap<>(Happening.class);

    Weights(Profile profile) {
        with(Happening.LETTER, 60).with(Happening.REQUEST, 7).with(Happening.REQUEST_AT_ONCE, 5);
        with(Happening.REQUEST_BY_HALF, 3).with(Happening.TIME_OUT, 3).with(Happening.SLOW_READ, 1);
        switch (profile) {
            case PLAIN, BUSY, READS -> {}
            case COPIES -> with(Happening.COPY, 6);
            case CRASH -> crash(4, 8).with(Happening.SNAPSHOT, 1).with(Happening.COPY, 1);
            case RING -> ring(2, 6, 8).with(Happening.CANCEL, .3).with(Happening.COPY, 1);
            case RING_CRASH -> ring(2, 6, 8).crash(4, 8).with(Happening.COPY, 1);
            case SIZES -> ring(3, 8, 10).with(Happening.CANCEL, .3).with(Happening.COPY, 1);
            case BACK ->
                    ring(4, 10, 12)
                            .with(Happening.CANCEL, .3)
                            .with(Happening.COPY, 1)
                            .with(Happening.COLLECT, 4);
            case WIPE ->
                    with(Happening.LOSE_DISK, 2)
                            .with(Happening.RENEW_DISK, 6)
                            .with(Happening.FETCH, 8)
                            .with(Happening.ROT, 1)
                            .with(Happening.COPY, 1)
                            .with(Happening.SNAPSHOT, 1.5)
                            .with(Happening.LEARN, 1);
            case GC -> with(Happening.COLLECT, 6).with(Happening.COPY, 2).with(Happening.EMPTY, 1);
            case MESS ->
                    ring(2, 7, 12)
                            .crash(1, 4)
                            .with(Happening.CANCEL, .3)
                            .with(Happening.COPY, 2)
                            .with(Happening.LOSE_DISK, 1.5)
                            .with(Happening.RENEW_DISK, 6)
                            .with(Happening.ROT, .5)
                            .with(Happening.COLLECT, 4)
                            .with(Happening.EMPTY, .5);
        }
    }

    private Weights with(Happening happening, double weight) {
        weights.put(happening, weight);
        return this;
    }

    private Weights crash(double crash, double restart) {
        return with(Happening.CRASH, crash).with(Happening.RESTART, restart);
    }

    private Weights ring(double begin, double step, double fetch) {
        return with(Happening.BEGIN, begin)
                .with(Happening.STEP, step)
                .with(Happening.FETCH, fetch)
                .with(Happening.LEARN, 3);
    }

    boolean has(Happening happening) {
        return weights.containsKey(happening);
    }

    Happening choose(SplittableRandom random) {
        double all = weights.values().stream().mapToDouble(weight -> weight).sum();
        double at = random.nextDouble(all);
        for (Map.Entry<Happening, Double> one : weights.entrySet()) {
            at -= one.getValue();
            if (at < 0) {
                return one.getKey();
            }
        }
        return Happening.LETTER;
    }
}
