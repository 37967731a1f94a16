package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.http.keys.body.EntityTag;
import coterie.ring.Key;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The parameters and documents of range reads, over a fake store. */
class RangeRoutesTest {

    private final ApiServer api = new ApiServer(3, new FakeStrongKeys());

    @AfterEach
    void stop() {
        api.close();
    }

    @Test
    void invalidParameterIsRejectedAndNamedInTheError() {
        String range = "b@?values=true&prefix=c/&";
        String[][] cases = {
            {"b@?values=true", "values requires"},
            {"b@?values=true&prefix=c", "values requires"},
            {"b?values=true&prefix=c/", "values requires"},
            {"b@?values=yes", "values is 'yes'"},
            {"b@?from=a", "from requires"},
            {"b@?before=a", "before requires"},
            {"b@?partition=0", "partition requires"},
            {"b@?values=false&reverse=true", "reverse requires"},
            {range + "from=c/a&after=c/a", "from cannot"},
            {range + "partition=" + api.store.ring().partitioner().partitions(), "partition is"},
            {range + "partition=-1", "partition is"},
            {range + "reverse=1", "reverse is"},
            {range + "limit=0", "limit is"},
            {range + "limit=1001", "limit is"},
            {range + "before=" + "k".repeat(401), "before has"},
            {range + "after=t", "after is 't', but with the prefix 'c/'"},
            {range + "from=c", "from is 'c'"},
            {range + "before=cd/a&reverse=true", "before is 'cd/a'"},
            {range + "before=", "before is ''"},
            {"b@?prefix=c/a&after=b", "after is 'b', but with the prefix 'c/a'"},
            {"a@b", "bucket 'a@b'"},
            {"~b@?values=true&partition=0", "bucket '~b@'"}
        };
        for (String keySpace : List.of("/v1/kv/", "/v1/strong/")) {
            for (String[] testCase : cases) {
                RawClient.Response response = api.request("GET", keySpace + testCase[0]);
                assertThat(response.status()).as(testCase[0]).isEqualTo(400);
                assertThat(response.text()).contains(testCase[1]);
            }
        }
    }

    @Test
    void rangeEntryEqualsObjectDocumentReturnedByGet() {
        api.put("/v1/kv/b@/c/k", "one");
        api.put("/v1/kv/b@/c/k", "two");

        RawClient.Response page =
                api.request(
                        "GET",
                        "/v1/kv/b@?values=true&prefix=c/&limit=1000&after=c/" + "a".repeat(398));

        assertThat(page.json().path("keys"))
                .containsExactly(api.request("GET", "/v1/kv/b@/c/k").json());
    }

    @Test
    void boundMayLieOutsideThePrefixWithinItsCollection() {
        api.put("/v1/kv/b@/c/k1", "one");

        for (String bounds : List.of("from=c/", "after=", "after=c/a&before=c/z/%25FF")) {
            assertThat(
                            api.request("GET", "/v1/kv/b@?values=true&prefix=c/k&" + bounds)
                                    .json()
                                    .findValuesAsString("key"))
                    .as(bounds)
                    .containsExactly("c/k1");
        }
    }

    @Test
    void theKeysOfACollectionHaveDifferentEntityTags() {
        assertThat(
                        Stream.of("c/1", "c/2")
                                .map(name ->
                                        EntityTag.of(
                                                Key.of("b@", name.getBytes(UTF_8)),
                                                Siblings.NONE,
                                                false)))
                .doesNotHaveDuplicates();
    }
}
