package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.type.TypeReference;

/** What {@code transact} and {@code update} make of each response. Every value has version 1. */
class TransactTest {

    private static final String ABSENT = "404 {'type':'urn:coterie:problem:not-found','key':'k'}";
    private static final String CONFLICT = "412 {'type':'urn:coterie:problem:precondition-failed'}";
    private static final String UNCHANGED = "200 {'keys':[{'version':'1'},{'version':'1'}]}";
    private static final String CHANGED = "200 {'keys':[{'version':'2'},{'version':'1'}]}";

    @AutoClose private final MockNode node = new MockNode();

    @AutoClose
    private final BlockingCoterie client =
            node.builder().attempts(1).timeout(Duration.ofDays(1)).build().blocking();

    private final BlockingStrongBucket<Integer> bank =
            client.strongBucket("b", Codec.json(Integer.class));

    TransactTest() throws IOException {
        node.headers.put("ETag", "\"1\"");
    }

    private String methods() {
        return node.received.stream()
                .map(MockNode.Received::line)
                .filter(line -> line.contains("/v1/"))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .collect(Collectors.joining(" "));
    }

    private int add(TransactionScope tx) {
        int number = tx.get(bank.key("a")).orElse(0) + 1;
        tx.put(bank.key("a"), number);
        return number;
    }

    private int sum(TransactionScope tx) {
        return tx.get(bank.key("a")).orElseThrow() + tx.get(bank.key("b")).orElseThrow();
    }

    private static CoterieException failureOf(ThrowingCallable call) {
        return catchThrowableOfType(CoterieException.class, call);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noOutcomeOfAnInconsistentViewReachesTheCaller(boolean isThrown) {
        node.respondWith("200 0", "200 0", CHANGED, "200 4", "200 6", UNCHANGED);

        int result = client.transact(tx -> isThrown ? 100 / sum(tx) : sum(tx));

        assertThat(result).isEqualTo(10);
        assertThat(methods()).isEqualTo("GET GET POST GET GET POST");
    }

    @Test
    void anExceptionIsThrownOnlyAfterItsCheck() {
        node.respondWith("200 0", "200 0", "403", "200 0", "200 0", UNCHANGED);

        assertThat(failureOf(() -> client.transact(tx -> 1 / sum(tx))).status()).isEqualTo(403);
        assertThatThrownBy(() -> client.transact(tx -> 1 / sum(tx)))
                .isInstanceOf(ArithmeticException.class);
    }

    @Test
    void declaredKeysTakeOneRequest() {
        node.respondWith("200 {'keys':[{'version':'1','json':4},{'version':'1','json':6}]}");

        assertThat(client.transactAndGet(List.of(bank.key("a"), bank.key("b")), this::sum))
                .isEqualTo(10);
        assertThat(methods()).isEqualTo("POST");
    }

    @Test
    void concurrentReadsOfAKeySeeOneVersion() throws InterruptedException {
        node.respondWith("200 1", "200 2", "200 1");
        node.holds = line -> true;
        Function<TransactionScope, Boolean> body =
                tx -> {
                    var first =
                            CompletableFuture.supplyAsync(
                                    () -> tx.get(bank.key("a")), Threads::runCallback);
                    Optional<Integer> second = tx.get(bank.key("a"));
                    return first.join().equals(second);
                };
        CompletableFuture<Boolean> isSame = client.async().transact(body);
        node.awaitCount("/v1/strong", 2);
        node.resumed.complete(null);

        assertThat(isSame.join()).isTrue();
    }

    @Test
    void aFunctionThatLeavesAReadBehindWritesNothing() {
        node.respondWith("hold");

        assertThatThrownBy(() ->
                        client.transact(
                                List.of(),
                                tx -> {
                                    var _ =
                                            CompletableFuture.runAsync(
                                                    () -> add(tx), Threads::runCallback);
                                    assertThatCode(() -> node.awaitCount("/b/a", 1))
                                            .doesNotThrowAnyException();
                                    tx.put(bank.key("order"), 1);
                                }))
                .hasMessageContaining("must wait for all its reads");
        assertThat(methods()).isEqualTo("GET");
    }

    private StrongBucket<String> bucketWith(String header, String value) {
        return client.async().with(header, value).strongBucket("b", Codec.TEXT);
    }

    @Test
    void aTransactionHasTheOptionsOfItsBuckets() {
        node.respondWith("200 {'version':'2'}", "200 a", "200 {'version':'2'}");
        StrongBucket<String> fenced = bucketWith("Coterie-Fence", "audit=1");

        client.async()
                .transaction()
                .check(fenced, new Versioned<>("k", Optional.empty(), null))
                .commit()
                .join();
        // The two are equal keys.
        client.transact(List.of(bank.key("k"), fenced.key("k")), _ -> {});

        assertThat(node.valuesOf("Coterie-Fence")).containsExactly("audit=1", "audit=1");
    }

    @Test
    void optionsThatCannotAllActFailTheCall() {
        StrongBucket<String> first = bucketWith("X-Tenant", "a");
        StrongBucket<String> second = bucketWith("x-tenant", "b");

        assertThatThrownBy(() ->
                        client.transact(
                                List.of(),
                                tx -> {
                                    tx.put(first.key("k"), "");
                                    var _ = catchThrowable(() -> tx.delete(second.key("other")));
                                }))
                .hasMessageContaining("different values of x-tenant");
        try (Coterie other = node.builder().build()) {
            assertThatThrownBy(() -> other.transact(List.of(first.key("k")), _ -> {}))
                    .hasMessageContaining("another client");
            assertThatThrownBy(() -> client.batch().get(other.maps("b"), "k"))
                    .hasMessageContaining("another client");
        }
        assertThat(node.received).isEmpty();
    }

    @Test
    void aBatchSendsEachRequestWithTheOptionsOfItsBucket() {
        node.documents.put("/v1/batch", "{'status':204}\n".repeat(2));
        try (Coterie base = node.builder().token("base").build()) {
            Batch batch = base.with(Options.DEFAULT.r(1)).batch();
            for (String key : List.of("a", "b")) {
                batch.add(base.bucket("b", Codec.TEXT), key, "")
                        .add(
                                base.with("Authorization", "Bearer view").bucket("c", Codec.TEXT),
                                key,
                                "");
            }
            batch.sendOrFail().join();
        }

        assertThat(node.valuesOf("Authorization"))
                .containsExactlyInAnyOrder("Bearer base", "Bearer view");
        assertThat(node.valuesOf("Coterie-R")).containsExactly("1", "1");
    }

    private Function<TransactionScope, Integer> fillingQuietly(int keys) {
        return tx -> {
            try {
                tx.put(bank.key("b"), 1);
                int number = add(tx);
                for (int i = 2; i < keys; i++) {
                    tx.put(bank.key("" + i), number);
                }
                return number;
            } catch (RuntimeException swallowed) {
                return 0;
            }
        };
    }

    @Test
    void aSwallowedFailureOrLimitPreventsTheCommit() {
        node.respondWith("503", "200 1");

        assertThat(failureOf(() -> client.transact(fillingQuietly(2))).mayHaveApplied()).isFalse();
        assertThatThrownBy(() -> client.transact(fillingQuietly(129)))
                .hasMessageContaining("128 keys");
        assertThat(methods()).isEqualTo("GET GET");
    }

    @Test
    void onceHoldsThroughALostRaceAndUnknownOutcomes() {
        node.respondWith(ABSENT, "200 1", CONFLICT, ABSENT, "200 10", "drop", "503", "200 11");

        assertThat(client.transact("id", Integer.class, this::add)).isEqualTo(11);
        assertThat(methods()).isEqualTo("GET GET PUT GET GET PUT GET GET");
    }

    record Order(String item) {}

    @Test
    void onceRecordsAResultOfAGenericType() {
        Codec<List<Order>> orders = Codec.json(new TypeReference<>() {});
        node.respondWith(ABSENT, "200 {'version':'2'}", "200 [{'item':'tea'}]");

        assertThat(client.transact("id", orders, _ -> List.of(new Order("tea"))))
                .containsExactly(new Order("tea"));
        assertThat(client.transact("id", orders, _ -> List.of())).containsExactly(new Order("tea"));
    }

    @Test
    void anUnknownOutcomeMarksEveryLaterFailure() {
        node.respondWith(ABSENT, "504", ABSENT, ABSENT, "504", "403");

        CoterieException thrown =
                failureOf(
                        () -> client.transact("id", Long.class, tx -> 1 / (1 - node.count("PUT"))));
        assertThat(thrown)
                .hasCauseInstanceOf(ArithmeticException.class)
                .matches(CoterieException::mayHaveApplied);
        CoterieException rejected = failureOf(() -> client.transact("id", Long.class, tx -> 1L));
        assertThat(rejected.status()).isEqualTo(403);
        assertThat(rejected.mayHaveApplied()).isTrue();
    }

    @Test
    void wrongIdsAndResultsFailBeforeAnyWrite() {
        node.respondWith(ABSENT);
        BlockingCoterie view = client.async().with("coterie-request-id", "pay-1").blocking();
        BlockingStrongBucket<String> texts = view.strongBucket("b", Codec.TEXT);

        assertThat(
                        List.<ThrowingCallable>of(
                                () -> client.transact("id", Object.class, tx -> 1L),
                                () -> client.transact("", Integer.class, this::add),
                                () -> view.transact(this::add),
                                () ->
                                        view.bucket("b", Codec.TEXT, String::concat)
                                                .update("k", old -> ""),
                                () -> texts.update("k", old -> ""),
                                () -> client.transact(List.of(), tx -> tx.put(texts.key("k"), ""))))
                .allSatisfy(call ->
                        assertThatThrownBy(call)
                                .isInstanceOf(IllegalArgumentException.class)
                                .hasMessageContaining("once"));
        assertThat(
                        List.<ThrowingCallable>of(
                                () -> client.transact(null, Integer.class, this::add),
                                () -> bank.update("k", null, old -> 1),
                                () -> client.maps("b").update("k", map -> map.once(null))))
                .allSatisfy(call -> assertThatThrownBy(call).hasMessage("once is null"));
        assertThatThrownBy(() -> bank.update("k", "\ud800", old -> 1))
                .hasMessageContaining("surrogate");
        assertThatThrownBy(() -> client.async().withOnceTtl(Duration.ofMinutes(59)))
                .hasMessageContaining("one hour");
        assertThat(methods()).isEqualTo("GET");
    }
}
