package coterie.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A view of a {@link Coterie} whose methods wait for their result, and throw a {@link
 * CoterieException} directly. It is thread-safe. Closing it closes the client.
 */
public final class BlockingCoterie implements AutoCloseable {

    private final Coterie client;

    BlockingCoterie(Coterie client) {
        this.client = client;
    }

    /**
     * Waits for any future of the client, such as that of a lock.
     *
     * @throws CoterieException if the request fails, or with the code {@code interrupted}; an
     *     exception of the application's own function is thrown as it is
     */
    public static <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        return CallingThread.await(future);
    }

    /** See {@link Coterie#with(Options)}. */
    public BlockingCoterie with(Options options) {
        return client.with(options).blocking();
    }

    /** See {@link Coterie#bucket(String, Codec, BinaryOperator)}. */
    public <T> BlockingBucket<T> bucket(String name, Codec<T> codec, BinaryOperator<T> merge) {
        return client.bucket(name, codec, merge).blocking();
    }

    /** See {@link Coterie#bucket(String, Codec)}. */
    public <T> BlockingBucket<T> bucket(String name, Codec<T> codec) {
        return client.bucket(name, codec).blocking();
    }

    /** See {@link Coterie#maps}. */
    public BlockingMapBucket maps(String bucket) {
        return client.maps(bucket).blocking();
    }

    /** See {@link Coterie#strongBucket}. */
    public <T> BlockingStrongBucket<T> strongBucket(String name, Codec<T> codec) {
        return client.strongBucket(name, codec).blocking();
    }

    /** See {@link Coterie#batch}. Its methods take the {@code async()} of a blocking bucket. */
    public Batch batch() {
        return client.batch();
    }

    /** See {@link Batch#flush}. */
    public List<Batch.Result> flush(Batch batch) {
        return await(batch.flush());
    }

    /** See {@link Coterie#transact(Function)}. */
    public <R extends @Nullable Object> R transact(Function<TransactionScope, R> body) {
        return transactAndGet(List.of(), body);
    }

    /** See {@link Coterie#transact(List, Consumer)}. */
    public void transact(List<? extends StrongKey<?>> keys, Consumer<TransactionScope> body) {
        transactAndGet(keys, Transactions.withoutResult(body));
    }

    /** See {@link Coterie#transactAndGet}. */
    public <R extends @Nullable Object> R transactAndGet(
            List<? extends StrongKey<?>> keys, Function<TransactionScope, R> body) {
        return await(
                CallingThread.<R>run(
                        executor -> Transactions.run(client.view(), keys, body, executor)));
    }

    /** See {@link Coterie#transact(String, Class, Function)}. */
    public <R extends @Nullable Object> R transact(
            String once, Class<R> resultType, Function<TransactionScope, R> body) {
        return transact(once, "", resultType, body);
    }

    /** See {@link Coterie#transact(String, String, Class, Function)}. */
    public <R extends @Nullable Object> R transact(
            String once, String request, Class<R> resultType, Function<TransactionScope, R> body) {
        return transact(List.of(), once, request, Codec.json(resultType), body);
    }

    /** See {@link Coterie#transact(String, Codec, Function)}. */
    public <R extends @Nullable Object> R transact(
            String once, Codec<R> resultCodec, Function<TransactionScope, R> body) {
        return transact(once, "", resultCodec, body);
    }

    /** See {@link Coterie#transact(String, String, Codec, Function)}. */
    public <R extends @Nullable Object> R transact(
            String once, String request, Codec<R> resultCodec, Function<TransactionScope, R> body) {
        return transact(List.of(), once, request, resultCodec, body);
    }

    /** See {@link Coterie#transact(List, String, Codec, Function)}. */
    public <R extends @Nullable Object> R transact(
            List<? extends StrongKey<?>> keys,
            String once,
            Codec<R> resultCodec,
            Function<TransactionScope, R> body) {
        return transact(keys, once, "", resultCodec, body);
    }

    /** See {@link Coterie#transact(List, String, String, Codec, Function)}. */
    public <R extends @Nullable Object> R transact(
            List<? extends StrongKey<?>> keys,
            String once,
            String request,
            Codec<R> resultCodec,
            Function<TransactionScope, R> body) {
        return await(
                CallingThread.<R>run(executor ->
                        Transactions.runOnce(
                                client.view(), keys, once, request, resultCodec, body, executor)));
    }

    /** See {@link Coterie#properties}. */
    public JsonNode properties(String bucket) {
        return await(client.properties(bucket));
    }

    /** See {@link Coterie#updateProperties}. */
    public JsonNode updateProperties(String bucket, PropertyChanges changes) {
        return await(client.updateProperties(bucket, changes));
    }

    /** See {@link Coterie#deleteProperties}. */
    public void deleteProperties(String bucket) {
        await(client.deleteProperties(bucket));
    }

    /** The asynchronous client. */
    public Coterie async() {
        return client;
    }

    @Override
    public void close() {
        client.close();
    }
}
