package coterie.benchmarks.load;

import org.jspecify.annotations.Nullable;

/** The source of one client's operations. Called only from the thread of the client's loop. */
public interface Workload {

    /** The next operation; null once there is nothing left to do. */
    @Nullable ClientOperation next();

    /** The answer came, whatever it says. */
    void onResponse(ClientOperation operation, ServerResponse response);

    /** The connection failed, or no answer came. */
    void onFailure(ClientOperation operation);
}
