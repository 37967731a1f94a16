package coterie.cli.backup;

import coterie.config.FileProblem;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.Objects;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Describes why a request to S3 failed. The SDK's messages are long, and name its classes. */
final class S3Problem {

    private S3Problem() {}

    static boolean hasCode(Exception failure, String code) {
        return failure instanceof S3Exception s3 && code.equals(s3.awsErrorDetails().errorCode());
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
