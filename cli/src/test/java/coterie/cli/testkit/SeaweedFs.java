package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * A SeaweedFS process on loopback with one S3 bucket. Outside CI, the test is skipped if it is
 * missing.
 */
public final class SeaweedFs implements AutoCloseable {

    public static final String BUCKET = "backups";

    /** An access key that may only read. It has the same secret as the default one. */
    public static final String READER = "reader";

    private static final String IDENTITIES =
            """
            {"identities": [
              {"name": "admin", "actions": ["Admin", "Read", "Write", "List"],
               "credentials": [{"accessKey": "%1$s", "secretKey": "%3$s"}]},
              {"name": "reader", "actions": ["Read"],
               "credentials": [{"accessKey": "%2$s", "secretKey": "%3$s"}]}]}
            """
                    .formatted(S3Settings.ACCESS_KEY, READER, S3Settings.SECRET);

    private static final String ARGUMENTS =
            "weed server -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -dir=."
                    + " -master.peers=none -master.volumeSizeLimitMB=64 -volume.max=32"
                    + " -volume.minFreeSpace=0 -filer -filer.localSocket=filer.sock"
                    + " -s3 -s3.config=s3.json -s3.localSocket=s3.sock -s3.port.iceberg=0";

    private static final List<String> SERVICES = List.of("s3", "master", "volume", "filer");

    /** An HTTP port and a gRPC port for each service. */
    private final List<Integer> ports = NodeUnderTest.freePorts(2 * SERVICES.size());

    private final Process process;

    public SeaweedFs(Path directory) throws IOException {
        assumeTrue(
                System.getenv("CI") != null
                        || Stream.of(System.getenv("PATH").split(File.pathSeparator, 0))
                                .anyMatch(entry -> new File(entry, "weed").canExecute()),
                "weed is not installed");
        Files.writeString(directory.resolve("s3.json"), IDENTITIES);
        List<String> command = new ArrayList<>(List.of(ARGUMENTS.split(" ", 0)));
        Iterator<Integer> port = ports.iterator();
        for (String service : SERVICES) {
            command.add("-" + service + ".port=" + port.next());
            command.add("-" + service + ".port.grpc=" + port.next());
        }
        Path log = directory.resolve("log");
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        // It would read settings from variables and from the home directory.
        builder.environment().clear();
        builder.environment().put("HOME", directory.toString());
        process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try (S3Settings _ = settings();
                S3Client client = S3Client.builder().forcePathStyle(true).build()) {
            PartitionableCluster.await(
                    "SeaweedFS stores objects", () -> !process.isAlive() || isWritable(client));
            assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
        } catch (RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    private static boolean isWritable(S3Client client) {
        try {
            if (client.listBuckets().buckets().isEmpty()) {
                client.createBucket(request -> request.bucket(BUCKET));
            }
            client.putObject(
                    request -> request.bucket(BUCKET).key("ready"), RequestBody.fromString("yes"));
            return true;
        } catch (SdkException _) {
            return false;
        }
    }

    /** Directs the S3 clients of this JVM to this server, until the result is closed. */
    public S3Settings settings() {
        return new S3Settings(ports.getFirst());
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        // No option moves these sockets.
        for (int i = 0; i < SERVICES.size(); i++) {
            String name =
                    "seaweedfs-%s-grpc-%s.sock".formatted(SERVICES.get(i), ports.get(2 * i + 1));
            Files.deleteIfExists(Path.of("/tmp", name));
        }
    }
}
