package coterie.cli.backup;

import coterie.config.FileProblem;
import coterie.security.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Configures the AWS SDK from the standard variables and profiles, for any S3-compatible server.
 */
final class S3Clients {

    static final int MAX_ATTEMPTS = 6;

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private S3Clients() {}

    /**
     * @param timeout the longest wait for the next bytes of a response
     */
    static S3Client create(Duration timeout) throws IOException {
        S3ClientBuilder builder =
                S3Client.builder()
                        .httpClientBuilder(http(timeout))
                        .region(region())
                        // Many servers reject trailing checksums. Uploads carry Content-MD5, and
                        // the manifest has a digest of each file.
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                        .overrideConfiguration(client -> client.retryStrategy(retries()));
        // Only a client knows whether one of the SDK's many sources sets an endpoint.
        boolean isCustom;
        try (S3Client defaults = builder.build()) {
            isCustom = defaults.serviceClientConfiguration().endpointOverride().isPresent();
        }
        return builder.forcePathStyle(isCustom).crossRegionAccessEnabled(!isCustom).build();
    }

    private static UrlConnectionHttpClient.Builder http(Duration timeout) throws IOException {
        UrlConnectionHttpClient.Builder http =
                UrlConnectionHttpClient.builder()
                        .connectionTimeout(CONNECT_TIMEOUT)
                        .socketTimeout(timeout);
        // The AWS CLI reads this variable, but the SDK for Java does not.
        String bundle = System.getenv("AWS_CA_BUNDLE");
        if (bundle == null || bundle.isEmpty()) {
            return http;
        }
        try {
            TrustManager[] trust = Pem.trustManagers(Path.of(bundle)).getTrustManagers();
            return http.tlsTrustManagersProvider(() -> trust);
        } catch (IOException e) {
            throw new IOException("AWS_CA_BUNDLE " + bundle + ": " + FileProblem.reason(e), e);
        }
    }

    /** No region is required: AWS redirects to the bucket's, and most other servers ignore it. */
    private static Region region() {
        try {
            return new AwsRegionProviderChain(
                            new SystemSettingsRegionProvider(),
                            () ->
                                    Optional.ofNullable(System.getenv("AWS_DEFAULT_REGION"))
                                            .map(Region::of)
                                            .orElse(null),
                            new AwsProfileRegionProvider())
                    .getRegion();
        } catch (SdkClientException _) {
            return Region.US_EAST_1;
        }
    }

    /** S3 returns 409 while another conditional write of the key is in progress. */
    private static RetryStrategy retries() {
        return AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(MAX_ATTEMPTS)
                .retryOnException(e -> e instanceof S3Exception s3 && s3.statusCode() == 409)
                .build();
    }
}
