package coterie.cli.backup.store;

import coterie.config.FileProblem;
import java.io.IOException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Describes why a request to S3 failed. The SDK's messages are long, and name its classes. */
final class S3Problem {

    private S3Problem() {}

    static boolean hasCode(Exception failure, String code) {
        return failure instanceof S3Exception s3 && code.equals(s3.awsErrorDetails().errorCode());
    }

    /** Whether the same request may succeed later, without a change of settings. */
    static boolean isTransient(Exception failure) {
        if (failure instanceof S3Exception s3) {
            return switch (s3.statusCode()) {
                // S3 returns 409 while another conditional write of the key is in progress.
                case 408, 409, 429 -> true;
                // Not implemented, and out of space.
                case 501, 507 -> false;
                // The SDK corrects its clock from the response.
                default ->
                        s3.statusCode() >= 500
                                || hasCode(s3, "RequestTimeout")
                                || hasCode(s3, "RequestTimeTooSkewed");
            };
        }
        return failure instanceof ApiCallAttemptTimeoutException
                || (hasCause(failure, IOException.class)
                        && !hasCause(failure, CertificateException.class));
    }

    private static boolean hasCause(@Nullable Throwable failure, Class<?> type) {
        return failure != null && (type.isInstance(failure) || hasCause(failure.getCause(), type));
    }

    static String reason(Exception failure) {
        return switch (failure) {
            case S3Exception s3 when s3.awsErrorDetails().errorCode() == null ->
                    "the server returned HTTP status " + s3.statusCode();
            case S3Exception s3 ->
                    s3.awsErrorDetails().errorCode()
                            + ": "
                            + Objects.requireNonNullElse(
                                    s3.awsErrorDetails().errorMessage(),
                                    "HTTP status " + s3.statusCode());
            case UnknownHostException host -> "unknown host " + host.getMessage();
            case IOException io -> FileProblem.reason(io);
            case RuntimeException e when e.getCause() instanceof IOException io -> reason(io);
            case SdkException sdk ->
                    String.valueOf(sdk.rawMessage())
                            .replaceFirst(
                                    "^Unable to load credentials from any .*? : ",
                                    "no credentials were found; set AWS_ACCESS_KEY_ID and"
                                            + " AWS_SECRET_ACCESS_KEY, or AWS_PROFILE.\nTried: ");
            default -> Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        };
    }
}
