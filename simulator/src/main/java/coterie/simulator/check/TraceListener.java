package coterie.simulator.check;

/** Receives each traced event of a run. */
@FunctionalInterface
public interface TraceListener {

    /**
     * Receives one event.
     *
     * @param nanos the time since the run began
     * @param event a short name
     * @param details further information, possibly empty
     */
    void onEvent(long nanos, String event, String details);
}
