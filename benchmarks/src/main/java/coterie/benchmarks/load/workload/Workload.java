package coterie.benchmarks.load.workload;

import org.jspecify.annotations.Nullable;

/** The source of one client's operations. Called only from the thread of the client's loop. */
public interface Workload {

    /** Returns the next operation, or null if the workload is exhausted. */
    @Nullable ClientOperation next();

    /** Called for every response, including errors. */
    void onResponse(ClientOperation operation, ServerResponse response);

    /** Called if the connection failed or the request timed out. */
    void onFailure(ClientOperation operation);
}
