package coterie.benchmarks.quorums;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;

/**
 * A JMH fork that runs one iteration for each case that it is sent. The cases are not known in
 * advance, because the warm-up may be extended and rounds may be repeated.
 */
final class QuorumFork implements AutoCloseable {
    /** Holds an empty element once the fork has ended. */
    private final BlockingQueue<Optional<IterationResult>> results = new LinkedBlockingQueue<>();

    private final ForkOutput output;
    private final CompletableFuture<Void> ended;
    private final DataOutputStream feed;

    QuorumFork(ChainedOptionsBuilder options, PrintWriter err) throws IOException {
        output = new ForkOutput(result -> results.add(Optional.of(result)), err);
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String port = "-D" + CaseFeed.PORT_PROPERTY + "=" + server.getLocalPort();
            Runner runner =
                    new Runner(
                            options.jvmArgsAppend(port)
                                    .warmupIterations(0)
                                    .measurementIterations(Integer.MAX_VALUE)
                                    .shouldFailOnError(true)
                                    .build(),
                            output);
            ended =
                    CompletableFuture.runAsync(
                            () -> runJmh(runner, server), Thread.ofPlatform().daemon()::start);
            feed = new DataOutputStream(server.accept().getOutputStream());
        }
    }

    private void runJmh(Runner runner, ServerSocket server) {
        // Closing the server releases the constructor if the fork never connects.
        try (server) {
            try {
                var _ = runner.run();
            } catch (RunnerException | RuntimeException e) {
                output.println(e.toString());
            }
        } catch (IOException e) {
            output.println(e.toString());
        } finally {
            results.add(Optional.empty());
        }
    }

    List<QuorumRun> run(List<QuorumCase> cases) throws IOException, InterruptedException {
        List<QuorumRun> runs = new ArrayList<>();
        for (QuorumCase next : cases) {
            feed.writeUTF(next.encode());
            IterationResult result =
                    results.take()
                            .orElseThrow(() -> new IOException("JMH ended in " + next.encode()));
            runs.add(QuorumRun.of(next, result));
        }
        return runs;
    }

    @Override
    public void close() throws IOException {
        // JMH reports the end of the feed as a failure.
        output.mute();
        feed.close();
        ended.join();
    }
}
