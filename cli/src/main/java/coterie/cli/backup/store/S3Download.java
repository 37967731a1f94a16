package coterie.cli.backup.store;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** Reads an S3 object, and resumes where the connection breaks. */
final class S3Download extends InputStream {

    private final S3Client client;
    private final S3Retries retries;
    private final String url;
    private final GetObjectRequest request;
    private final GetObjectResponse object;
    private ResponseInputStream<GetObjectResponse> body;
    private long position;
    private boolean isBroken;

    /** Every later read fails too, so that no reader mistakes the failure for a truncated file. */
    private @Nullable IOException failure;

    S3Download(S3Client client, S3Retries retries, GetObjectRequest request) throws IOException {
        this.client = client;
        this.retries = retries;
        this.url = "s3://" + request.bucket() + "/" + request.key();
        this.request = request;
        this.body = retries.run(url, () -> client.getObject(request));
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
        if (failure == null) {
            try {
                return retries.run(url, () -> readOnce(bytes, from, length));
            } catch (IOException | SdkException e) {
                failure =
                        new IOException(
                                "the download of %s stopped after %s bytes: %s"
                                        .formatted(url, position, S3Problem.reason(e)),
                                e);
            }
        }
        throw failure;
    }

    private int readOnce(byte[] bytes, int from, int length) throws IOException {
        if (isBroken) {
            resume();
        }
        isBroken = true;
        int read = body.read(bytes, from, length);
        if (read < 0 && isIncomplete()) {
            throw new EOFException("the connection was closed");
        }
        isBroken = false;
        position += Math.max(0, read);
        return read;
    }

    /** False if the server has not sent the length. */
    private boolean isIncomplete() {
        return object.contentLength() != null && position < object.contentLength();
    }

    private void resume() {
        body.abort();
        body =
                client.getObject(
                        request.toBuilder()
                                .range("bytes=" + position + "-")
                                .ifMatch(object.eTag())
                                .build());
        if (!String.valueOf(body.response().contentRange()).startsWith("bytes " + position + "-")) {
            body.abort();
            throw SdkClientException.create("the server cannot resume a download");
        }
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
