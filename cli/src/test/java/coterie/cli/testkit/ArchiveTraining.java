package coterie.cli.testkit;

import coterie.cli.Main;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.List;

/** The program that {@link ArchivedClasses} records: a cluster, commands, and {@code serve}. */
final class ArchiveTraining {

    private ArchiveTraining() {}

    /** Takes an empty directory. */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        List<Integer> ports = NodeUnderTest.freePorts(2);
        String http = "127.0.0.1:" + ports.getFirst();
        String[] serve = {
            "serve",
            "--id=n1",
            "--data=" + directory.resolve("served"),
            "--http=" + http,
            "--cluster=n1=127.0.0.1:" + ports.getLast()
        };
        Thread.ofPlatform().daemon().start(() -> Main.run(serve));
        int status;
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, new SettingSources())) {
            cluster.awaitClusterId().awaitSafe();
            status = Main.run("prepare", "--train", cluster.url(0), cluster.url(1));
        }
        System.exit(status);
    }
}
