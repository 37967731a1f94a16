package coterie.cli.backup.store;

import coterie.config.InvalidSettingException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A cluster backup under a prefix of an S3 bucket. It needs the permissions {@code PutObject} and
 * {@code GetObject}; {@code DeleteObject} and {@code ListBucket} only serve to clean up and to
 * list. Thread-safe.
 */
final class S3Store implements BackupStore {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** A socket has no write timeout, so each upload gets the time that it takes at this rate. */
    private static final int MIN_UPLOAD_BYTES_PER_SECOND = 128 * 1024;

    /** The metadata by which an upload recognizes its object after a lost response. */
    private static final String UPLOAD_ID = "coterie-upload";

    private final String bucket;
    private final String prefix;
    private final Duration timeout;
    private final S3Encryption encryption;
    private final S3Retries retries;
    private @Nullable S3Client client;

    /**
     * @param prefix empty, or ending with a slash
     */
    S3Store(
            String bucket,
            String prefix,
            Duration timeout,
            S3Encryption encryption,
            S3Retries retries) {
        this.bucket = bucket;
        this.prefix = prefix;
        this.timeout = timeout;
        this.encryption = encryption;
        this.retries = retries;
    }

    static BackupStore at(String url, S3Encryption encryption) {
        String path = url.substring("s3://".length()).replaceFirst("/$", "");
        String bucket = path.split("/", 2)[0];
        if (!bucket.matches("[\\w.-]+") || !BackupStore.isValidName(path)) {
            throw new InvalidSettingException(
                    url.contains("@")
                            ? "an S3 URL is s3://BUCKET/PREFIX, without credentials"
                            : "'" + url + "' is not s3://BUCKET/PREFIX");
        }
        return new S3Store(
                bucket,
                (path + "/").substring(bucket.length() + 1),
                TIMEOUT,
                encryption,
                new S3Retries());
    }

    @Override
    public BackupStore child(String name) throws IOException {
        S3Store child = new S3Store(bucket, key(name) + "/", timeout, encryption, retries);
        try {
            child.client = client();
        } catch (IOException | RuntimeException e) {
            throw failure("use", name, e);
        }
        return child;
    }

    @Override
    public List<String> list() throws IOException {
        ListObjectsV2Request request =
                ListObjectsV2Request.builder().bucket(bucket).prefix(prefix).delimiter("/").build();
        try {
            return send(
                    "",
                    s3 ->
                            s3.listObjectsV2Paginator(request).stream()
                                    .flatMap(S3Store::keysOf)
                                    .map(key -> key.substring(prefix.length()))
                                    .filter(name -> !name.isEmpty())
                                    .sorted()
                                    .toList());
        } catch (IOException | RuntimeException e) {
            throw failure("list", "", e);
        }
    }

    private static Stream<String> keysOf(ListObjectsV2Response page) {
        return Stream.concat(
                page.commonPrefixes().stream().map(directory -> directory.prefix()),
                page.contents().stream().map(file -> file.key()));
    }

    private <T> T send(String name, Function<S3Client, T> request) throws IOException {
        S3Client s3 = client();
        return retries.run(describe(name), () -> request.apply(s3));
    }

    @Override
    public void prepareForBackup() throws IOException {
        // Reading the probe also proves that a denied read of the manifest means that it is absent.
        String probe = ".write-check-" + UUID.randomUUID();
        try {
            if (uploadIdOf(BackupManifest.NAME).isPresent()) {
                throw new IOException("it " + ALREADY_USED);
            }
            upload(probe, RequestBody.empty());
            try (S3Download stored = download(probe)) {
                if (encryption.algorithm() != null
                        && stored.object().serverSideEncryption() == null) {
                    System.err.println(
                            "coterie: warning: the server does not confirm the encryption of "
                                    + describe(""));
                }
            }
        } catch (IOException | RuntimeException e) {
            throw failure("write a backup to", "", e);
        }
        try {
            delete(probe);
        } catch (IOException _) {
            // The permission to delete is optional.
        }
    }

    @Override
    public void put(String name, Path file) throws IOException {
        try {
            // Some servers ignore If-None-Match.
            if (uploadIdOf(name).isPresent()) {
                throw new IOException("it already exists");
            }
            upload(name, RequestBody.fromFile(file));
        } catch (IOException | RuntimeException e) {
            throw failure("write", name, e);
        }
        Files.delete(file);
    }

    private void upload(String name, RequestBody body) throws IOException {
        String id = UUID.randomUUID().toString();
        Duration limit =
                timeout.plusSeconds(
                        body.optionalContentLength().orElseThrow() / MIN_UPLOAD_BYTES_PER_SECOND);
        PutObjectRequest.Builder request =
                PutObjectRequest.builder()
                        .bucket(bucket)
                        .key(key(name))
                        .metadata(Map.of(UPLOAD_ID, id))
                        .serverSideEncryption(encryption.algorithm())
                        .ssekmsKeyId(encryption.kmsKey())
                        .overrideConfiguration(call -> call.apiCallAttemptTimeout(limit));
        try (InputStream in = body.contentStreamProvider().newStream()) {
            request.contentMD5(Md5Utils.md5AsBase64(in));
        }
        try {
            var _ = send(name, s3 -> putIfAbsent(s3, request, body));
        } catch (SdkException e) {
            Optional<String> stored = uploadIdOf(name);
            if (stored.isEmpty()) {
                throw e;
            }
            if (!stored.get().equals(id)) {
                throw new IOException("it already exists", e);
            }
        }
    }

    private static PutObjectResponse putIfAbsent(
            S3Client s3, PutObjectRequest.Builder request, RequestBody body) {
        try {
            return s3.putObject(request.ifNoneMatch("*").build(), body);
        } catch (S3Exception e) {
            if (e.statusCode() != 501) {
                throw e;
            }
            // The server does not implement conditional writes.
            return s3.putObject(request.ifNoneMatch(null).build(), body);
        }
    }

    /** Empty if the object is absent. It uses GET, because an error of HEAD has no reason. */
    private Optional<String> uploadIdOf(String name) throws IOException {
        try (S3Download download = download(name)) {
            // Servers differ in the case of metadata names.
            return Optional.of(
                    download.object()
                            .sdkHttpResponse()
                            .firstMatchingHeader("x-amz-meta-" + UPLOAD_ID)
                            .orElse(""));
        } catch (S3Exception e) {
            if (S3Problem.hasCode(e, "NoSuchKey") || S3Problem.hasCode(e, "AccessDenied")) {
                return Optional.empty();
            }
            throw e;
        }
    }

    @Override
    public InputStream open(String name) throws IOException {
        try {
            return download(name);
        } catch (IOException | RuntimeException e) {
            if (S3Problem.hasCode(e, "NoSuchKey")) {
                throw new NoSuchFileException(describe(name), null, "there is no such file");
            }
            IOException failure = failure("read", name, e);
            String hint = "; without the permission ListBucket, a missing file also causes this";
            throw S3Problem.hasCode(e, "AccessDenied")
                    ? new IOException(failure.getMessage() + hint, e)
                    : failure;
        }
    }

    private S3Download download(String name) throws IOException {
        return new S3Download(
                client(),
                retries,
                GetObjectRequest.builder().bucket(bucket).key(key(name)).build());
    }

    @Override
    public void delete(String name) throws IOException {
        try {
            String key = key(name);
            var _ = send(name, s3 -> s3.deleteObject(request -> request.bucket(bucket).key(key)));
        } catch (IOException | RuntimeException e) {
            throw failure("delete", name, e);
        }
    }

    @Override
    public String describe(String name) {
        return ("s3://" + bucket + "/" + prefix + name).replaceFirst("/$", "");
    }

    @Override
    public synchronized void close() {
        if (client != null) {
            client.close();
        }
    }

    private synchronized S3Client client() throws IOException {
        if (client == null) {
            client = S3Clients.create(timeout);
        }
        return client;
    }

    private String key(String name) throws IOException {
        if (!BackupStore.isValidName(name)) {
            throw new IOException("'" + name + "' is not the name of a file in " + describe(""));
        }
        return prefix + name;
    }

    /** The cause may be any unchecked exception: the SDK has no type for invalid settings. */
    private synchronized IOException failure(String action, String name, Exception cause) {
        String endpoint =
                Optional.ofNullable(client)
                        .flatMap(s3 -> s3.serviceClientConfiguration().endpointOverride())
                        .map(url -> " at " + url.toString().replaceFirst("//.*@", "//"))
                        .orElse("");
        return new IOException(
                "cannot "
                        + action
                        + " "
                        + describe(name)
                        + endpoint
                        + ": "
                        + S3Problem.reason(cause),
                cause);
    }
}
