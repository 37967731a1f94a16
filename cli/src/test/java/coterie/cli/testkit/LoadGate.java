package coterie.cli.testkit;

import java.util.concurrent.CompletableFuture;

/** Pauses the clients of workloads, which would otherwise starve a starting JVM of CPU time. */
public final class LoadGate {

    private volatile CompletableFuture<Boolean> opened = CompletableFuture.completedFuture(true);

    /** Clients call this before each operation. */
    public void awaitOpen() {
        opened.join();
    }

    /** Operations in progress continue, including their retries. */
    public void closeDuring(Runnable action) {
        opened = new CompletableFuture<>();
        try {
            action.run();
        } finally {
            opened.complete(true);
        }
    }
}
