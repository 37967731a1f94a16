package coterie.cli.backup;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** Reads an S3 object, and resumes where the connection breaks. The SDK retries only requests. */
final class S3Download extends InputStream {

    private final S3Client client;
    private final GetObjectRequest request;
    private final GetObjectResponse object;
    private ResponseInputStream<GetObjectResponse> body;
    private long position;

    S3Download(S3Client client, GetObjectRequest request) {
        this.client = client;
        this.request = request;
        this.body = client.getObject(request);
        this.object = body.response();
    }

    GetObjectResponse object() {
        return object;
    }

    @Override
    public int read() throws IOException {
        byte[] buffer = new byte[1];
        return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                int read = body.read(bytes, from, length);
                if (read < 0 && isIncomplete()) {
                    throw new EOFException("the connection was closed");
                }
                position += Math.max(0, read);
                return read;
            } catch (IOException | SdkException e) {
                if (attempt == S3Clients.MAX_ATTEMPTS || !isIncomplete()) {
                    throw failure(e);
                }
                resume(e);
            }
        }
    }

    /** False if the server has not sent the length. */
    private boolean isIncomplete() {
        return object.contentLength() != null && position < object.contentLength();
    }

    private void resume(Exception cause) throws IOException {
        body.abort();
        try {
            body =
                    client.getObject(
                            request.toBuilder()
                                    .range("bytes=" + position + "-")
                                    .ifMatch(object.eTag())
                                    .build());
        } catch (SdkException e) {
            throw failure(e);
        }
        if (!String.valueOf(body.response().contentRange()).startsWith("bytes " + position + "-")) {
            body.abort();
            throw failure(cause);
        }
    }

    private IOException failure(Exception cause) {
        return new IOException(
                "the download of s3://%s/%s stopped after %s bytes: %s"
                        .formatted(
                                request.bucket(), request.key(), position, S3Problem.reason(cause)),
                cause);
    }

    @Override
    public void close() throws IOException {
        if (isIncomplete()) {
            body.abort();
        } else {
            body.close();
        }
    }
}
