package coterie.benchmarks.endtoend;

import coterie.benchmarks.peers.Cassandra;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** Where the commands that compare with Cassandra find it. */
final class CassandraOptions {
    @Option(
            names = "--cassandra",
            paramLabel = "DIR",
            description = "The directory with Cassandra's jars. Default: ${DEFAULT-VALUE}.")
    private Path jars = Path.of("benchmarks/target/cassandra");

    @Option(
            names = "--cassandra-java",
            paramLabel = "PROGRAM",
            description =
                    "The java program of a JDK 11 or 17, for Cassandra. Default: ${DEFAULT-VALUE}.")
    private String java = "java";

    Cassandra create() {
        return new Cassandra(jars, java);
    }
}
