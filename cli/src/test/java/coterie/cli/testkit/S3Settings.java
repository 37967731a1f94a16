package coterie.cli.testkit;

import java.util.HashMap;
import java.util.Map;

/**
 * Directs the S3 clients of this JVM to a loopback port with dummy credentials, until it is closed.
 * System properties take precedence over the {@code AWS_*} variables, and the module's POM removes
 * those that have no property.
 */
public final class S3Settings implements AutoCloseable {

    public static final String ACCESS_KEY = "dummy";
    public static final String SECRET = "dummy-secret";

    private final Map<String, String> previous = new HashMap<>();

    public S3Settings(int port) {
        // With an IP address, the SDK would choose path-style addressing by itself.
        set("aws.endpointUrlS3", "http://localhost:" + port);
        set("aws.ignoreConfiguredEndpointUrls", "false");
        set("aws.region", "us-east-1");
        set("aws.accessKeyId", ACCESS_KEY);
        set("aws.secretAccessKey", SECRET);
        set("aws.disableEc2Metadata", "true");
        set("aws.configFile", "/dev/null");
        set("aws.sharedCredentialsFile", "/dev/null");
    }

    public void set(String property, String value) {
        String old = System.setProperty(property, value);
        if (!previous.containsKey(property)) {
            previous.put(property, old);
        }
    }

    @Override
    public void close() {
        previous.forEach((property, value) -> {
            if (value == null) {
                System.clearProperty(property);
            } else {
                System.setProperty(property, value);
            }
        });
    }
}
