package coterie.cli.backup.store;

import coterie.config.FileProblem;
import coterie.security.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.InstanceProfileRegionProvider;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Configures the AWS SDK from the standard variables and profiles, for any S3-compatible server.
 */
final class S3Clients {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private S3Clients() {}

    /**
     * @param timeout the longest wait for the next bytes of a response
     */
    static S3Client create(Duration timeout) throws IOException {
        // An invalid value must not go unnoticed until an outage.
        var _ = maxAttempts();
        S3ClientBuilder builder =
                S3Client.builder()
                        .httpClientBuilder(http(timeout))
                        .region(Region.US_EAST_1)
                        // Many servers reject trailing checksums. Uploads carry Content-MD5, and
                        // the manifest has a digest of each file.
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false));
        // Only a client knows whether one of the SDK's many sources sets an endpoint.
        boolean isCustom;
        try (S3Client defaults = builder.build()) {
            isCustom = defaults.serviceClientConfiguration().endpointOverride().isPresent();
        }
        return builder.region(region(isCustom))
                .forcePathStyle(isPathStyle(isCustom))
                .crossRegionAccessEnabled(!isCustom)
                // Set only now, because a client closes its strategy.
                .overrideConfiguration(client -> client.retryStrategy(retries()))
                .build();
    }

    /** The AWS CLI reads this setting, but the SDK for Java does not. */
    private static boolean isPathStyle(boolean hasCustomEndpoint) {
        String style = profileSetting("s3.addressing_style").orElse("auto");
        return switch (style) {
            case "path" -> true;
            case "virtual" -> false;
            case "auto" -> hasCustomEndpoint;
            default ->
                    throw new IllegalArgumentException(
                            "the AWS profile's addressing_style '"
                                    + style
                                    + "' is not path, virtual or auto");
        };
    }

    /** The number of attempts for each request, if the user has set one. */
    static Optional<Integer> maxAttempts() {
        Optional<String> text =
                SdkSystemSetting.AWS_MAX_ATTEMPTS
                        .getStringValue()
                        .or(() -> profileSetting("max_attempts"));
        if (text.isPresent() && !text.get().matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(
                    "AWS_MAX_ATTEMPTS or max_attempts is '%s', but must be 1 to 999999999"
                            .formatted(text.get()));
        }
        return text.map(Integer::valueOf);
    }

    private static Optional<String> profileSetting(String name) {
        return ProfileFile.defaultProfileFile()
                .profile(ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow())
                .flatMap(profile -> profile.property(name));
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
    private static Region region(boolean hasCustomEndpoint) {
        try {
            return new AwsRegionProviderChain(
                            new SystemSettingsRegionProvider(),
                            () ->
                                    Optional.ofNullable(System.getenv("AWS_DEFAULT_REGION"))
                                            .map(Region::of)
                                            .orElse(null),
                            new AwsProfileRegionProvider(),
                            // No redirect leads to China or GovCloud.
                            hasCustomEndpoint
                                    ? () -> Region.US_EAST_1
                                    : new InstanceProfileRegionProvider())
                    .getRegion();
        } catch (SdkClientException _) {
            return Region.US_EAST_1;
        }
    }

    /** {@link S3Retries} repeats requests. The retry mode {@code adaptive} still paces them. */
    private static RetryStrategy retries() {
        return AwsRetryStrategy.defaultRetryStrategy().toBuilder().maxAttempts(1).build();
    }
}
