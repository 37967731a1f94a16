package coterie.simulator.cluster;

/** Receives each traced event of a run. */
@FunctionalInterface
public interface TraceListener {

    /**
     * Something happens.
     *
     * @param nanos when, since the run began
     * @param event in a word or two
     * @param details with what, empty where there is nothing to say
     */
    void onEvent(long nanos, String event, String details);
}
