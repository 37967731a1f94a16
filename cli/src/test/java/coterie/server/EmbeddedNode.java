package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.SmallReserve;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.server.directory.StartException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A node in the test's JVM, whose peers may be processes. Its restart needs no warm-up. */
public final class EmbeddedNode implements AutoCloseable {

    private final Queue<Throwable> fatalErrors = new ConcurrentLinkedQueue<>();
    private final SettingSources sources = new SettingSources();
    private Supervisor supervisor;

    /** Starts the node, without waiting until it is ready. */
    public EmbeddedNode(Map<Setting, String> settings) throws StartException {
        settings.forEach(sources::flag);
        supervisor = start();
    }

    private Supervisor start() throws StartException {
        return Supervisor.start(
                NodeIdentity.from(sources),
                SmallReserve.settings(sources),
                new HostContext(1, "test", fatalErrors::add));
    }

    public void kill() {
        supervisor.kill();
    }

    /** Starts the node after {@link #kill}, and waits until it is ready. */
    public void restart() throws StartException, InterruptedException {
        supervisor = start();
        awaitReady();
    }

    public void awaitReady() throws InterruptedException {
        assertThat(supervisor.awaitReady()).isTrue();
    }

    @Override
    public void close() {
        kill();
        assertThat(fatalErrors).isEmpty();
    }
}
