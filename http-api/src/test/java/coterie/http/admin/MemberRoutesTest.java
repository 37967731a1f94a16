package coterie.http.admin;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** The endpoints that change the ring. In the fake cluster, n3 is unreachable. */
class MemberRoutesTest {

    private static final String N2_PATH = "/v1/cluster/members/n2";
    private static final String N3_PATH = "/v1/cluster/members/n3";

    @AutoClose private final ApiServer api = new ApiServer(4);

    private RawClient.Response post(String target) {
        return api.request("POST", target);
    }

    private JsonNode cluster() {
        return api.request("GET", "/v1/cluster").json();
    }

    private long epoch() {
        return cluster().get("epoch").asLong();
    }

    private static void join(ApiServer api, String id, int weight) {
        RingChange join = new RingChange.Join(new Member(new NodeId(id), "default", weight));
        api.store.commit(
                new Command.Begin(join, new MemberAddress(new HostPort("127.0.0.1", 7105), null)));
    }

    @Test
    void leaveReturnsPlanAndMarksMemberAsLeaving() {
        RawClient.Response response = post(N2_PATH + "/leave");
        assertThat(response.status()).isEqualTo(202);
        JsonNode plan = response.json();
        assertThat(plan.get("epoch").asLong()).isEqualTo(2);
        assertThat(plan.at("/change/kind").asString()).isEqualTo("leave");
        assertThat(plan.at("/change/member").asString()).isEqualTo("n2");
        assertThat(plan.get("step").asString()).isEqualTo("begin");
        assertThat(plan.get("partitionsMoved").asInt()).isEqualTo(2);
        assertThat(plan.get("partitionsMovedAtLeast").asInt()).isEqualTo(2);
        assertThat(plan.get("copies").asInt()).isEqualTo(plan.get("moves").size()).isPositive();
        // This node has 4096 flushed and 1024 unflushed bytes, in 6 of the 8 partitions.
        assertThat(plan.get("estimatedBytes").asLong())
                .isEqualTo(plan.get("copies").asInt() * (4096L + 1024) / 6);
        assertThat(plan.at("/moves/0/from").asString()).isEqualTo("n2");
        JsonNode cluster = cluster();
        assertThat(cluster.at("/members/1/state").asString()).isEqualTo("leaving");
        assertThat(cluster.at("/change/kind").asString()).isEqualTo("leave");
        assertThat(cluster.at("/change/step").asString()).isEqualTo("begin");
        assertThat(cluster.at("/change/cancelled").asBoolean()).isFalse();
    }

    @Test
    void dryRunSaysThatTheChangeWouldWait() {
        api.store.postponesChanges = true;

        JsonNode plan = post(N2_PATH + "/leave?dryRun=true").json();

        assertThat(plan.get("step").asString()).isEqualTo("waiting");
        assertThat(plan.get("copies").asInt()).isPositive();
    }

    @Test
    void changeThatWouldWaitIsRejectedInsteadOfForgettingWhomToSkip() {
        api.store.postponesChanges = true;

        RawClient.Response response = post(N2_PATH + "/leave?without=n3");

        assertThat(response.status()).isEqualTo(409);
        assertThat(response.json().get("detail").asString()).contains("omit --without");
        assertThat(epoch()).isEqualTo(1);
    }

    @Test
    void dryRunReturnsTheSamePlanAndChangesNothing() {
        RawClient.Response dryRun = post(N2_PATH + "/leave?dryRun=true");
        assertThat(dryRun.status()).isEqualTo(200);
        assertThat(epoch()).isEqualTo(1);
        assertThat(cluster().get("change").isNull()).isTrue();
        RawClient.Response realRun = post(N2_PATH + "/leave?dryRun=false");
        assertThat(realRun.status()).isEqualTo(202);
        assertThat(realRun.text()).isEqualTo(dryRun.text());
        assertThat(post("/v1/cluster/cancel?dryRun=true").status()).isEqualTo(200);
        assertThat(cluster().get("change").isNull()).isFalse();
        post("/v1/cluster/cancel");
        assertProblem(post("/v1/cluster/cancel?dryRun=true"), 409, "conflict", "no ring change");
        assertProblem(post("/v1/cluster/members/n9/leave?dryRun=true"), 404, "not-found", "n9");
    }

    /** Returns the removal of a member whose keys the unreachable n3 does not store. */
    private static String removalUnrelatedToN3(ApiServer large) {
        for (int i = 4; ; i++) {
            String path = "/v1/cluster/members/n" + i + "/remove?force=true";
            if (large.request("POST", path + "&without=n3&dryRun=true").status() != 409) {
                return path;
            }
        }
    }

    @Test
    void changeBeginsWithoutAMemberThatStoresNoMovedKey() {
        try (ApiServer large = new ApiServer(8)) {
            large.store.commit(new Command.Upgrade(ClusterVersion.LATEST, Epoch.FIRST));
            String removal = removalUnrelatedToN3(large);

            assertThat(large.request("POST", removal + "&without=n3").status()).isEqualTo(202);

            JsonNode cluster = large.request("GET", "/v1/cluster").json();
            assertThat(cluster.at("/change/waitsFor")).isEmpty();
            assertThat(cluster.get("behind")).hasToString("{\"members\":[\"n3\"],\"maxN\":3}");
        }
    }

    @Test
    void waitingChangeNamesTheMembersThatItCanContinueWithout() {
        try (ApiServer large = new ApiServer(8)) {
            large.store.commit(new Command.Upgrade(ClusterVersion.LATEST, Epoch.FIRST));
            String resume = "/v1/cluster/continue?without=n3";
            assertProblem(large.request("POST", resume), 409, "conflict", "no ring change");
            large.request("POST", removalUnrelatedToN3(large));
            JsonNode cluster = large.request("GET", "/v1/cluster").json();
            assertThat(cluster.at("/change/waitsFor/0/optional").asBoolean()).isTrue();
            assertThat(cluster.has("behind")).isFalse();

            assertThat(large.request("POST", resume).status()).isEqualTo(202);

            assertThat(large.request("GET", "/v1/cluster").json().at("/change/waitsFor")).isEmpty();
        }
    }

    @Test
    void nothingBeginsWithoutAMemberThatIsNeeded() {
        api.store.commit(new Command.Upgrade(ClusterVersion.LATEST, Epoch.FIRST));

        assertProblem(post(N2_PATH + "/leave?without=n3"), 409, "conflict", "without n3");
        assertProblem(post(N2_PATH + "/leave?without=n99"), 404, "not-found", "n99");
        assertProblem(post("/v1/cluster/continue"), 400, "bad-request", "without");
        assertThat(epoch()).isEqualTo(1);

        post(N2_PATH + "/leave");
        assertThat(cluster().at("/change/waitsFor/0").has("optional")).isFalse();
        assertProblem(post("/v1/cluster/continue?without=n3"), 409, "conflict", "without n3");
    }

    @Test
    void removeRequiresForceOnlyForReachableMember() {
        assertProblem(post(N2_PATH + "/remove"), 409, "conflict", "n2", "leave");
        assertProblem(post(N2_PATH + "/remove?dryRun=true"), 409, "conflict", "n2");
        assertThat(epoch()).isEqualTo(1);
        JsonNode plan = post(N3_PATH + "/remove").json();
        assertThat(plan.at("/change/kind").asString()).isEqualTo("remove");
        assertThat(cluster().at("/members/2/state").asString()).isEqualTo("removed");
        post("/v1/cluster/cancel");
        assertThat(post(N2_PATH + "/remove?force=true").status()).isEqualTo(202);
    }

    @Test
    void optionThatAllowsFewerReplicasDoesNotRemoveAReachableMember() {
        try (ApiServer three = new ApiServer(3)) {
            String allowed = "/remove?allowFewerReplicas=true";
            RawClient.Response rejection = three.request("POST", N3_PATH + "/remove");
            assertProblem(rejection, 409, "conflict", "--allow-fewer-replicas");
            assertThat(rejection.text()).doesNotContain("force");

            assertProblem(
                    three.request("POST", N2_PATH + allowed), 409, "conflict", "n2 is reachable");
            String leave = N2_PATH + "/leave?allowFewerReplicas=true&dryRun=true";
            assertThat(three.request("POST", leave).status()).isEqualTo(200);
            assertThat(three.request("POST", N3_PATH + allowed).status()).isEqualTo(202);
        }
    }

    @Test
    void removalThatAnotherUnreachableMemberWouldBlockDoesNotBegin() {
        try (ApiServer five = new ApiServer(5)) {
            five.store.unreachableMembers = List.of(new NodeId("n2"), new NodeId("n3"));
            String removal = N2_PATH + "/remove";

            for (String query : List.of("", "?dryRun=true", "?allowFewerReplicas=true")) {
                RawClient.Response rejection = five.request("POST", removal + query);
                assertProblem(rejection, 409, "conflict", "wait for n3", "--allow-blocked");
                assertThat(rejection.text()).doesNotContain("force", "--without");
            }

            assertThat(five.request("GET", "/v1/cluster").json().get("epoch").asLong()).isOne();
            assertThat(five.request("POST", N2_PATH + ",n3/remove?dryRun=true").status())
                    .isEqualTo(200);
            assertProblem(
                    five.request("POST", "/v1/cluster/members/n4/remove?allowBlocked=true"),
                    409,
                    "conflict",
                    "n4 is reachable");
            assertThat(five.request("POST", removal + "?allowBlocked=true").status())
                    .isEqualTo(202);
        }
    }

    @Test
    void blockedRemovalNamesTheMembersThatItCanBeginWithout() {
        try (ApiServer large = new ApiServer(8)) {
            large.store.commit(new Command.Upgrade(ClusterVersion.LATEST, Epoch.FIRST));
            String removal = removalUnrelatedToN3(large).replace("?force=true", "");
            large.store.unreachableMembers =
                    List.of(new NodeId("n3"), new NodeId(removal.split("/", -1)[4]));

            assertProblem(large.request("POST", removal), 409, "conflict", "--without n3");
            assertThat(large.request("POST", removal + "?without=n3").status()).isEqualTo(202);
        }
    }

    @Test
    void unreachableStandbyDoesNotBlockARemoval() {
        join(api, "n5", 0);
        api.store.unreachableMembers = List.of(new NodeId("n3"), new NodeId("n5"));

        assertThat(post(N3_PATH + "/remove").status()).isEqualTo(202);
    }

    @Test
    void planNamesTheBucketsThatLoseKeys() {
        api.send("PUT", "/v1/buckets/one", "{\"n\":1}");
        api.send("PUT", "/v1/buckets/two", "{\"n\":2}");
        // Its keys may still have the default n.
        api.send("PUT", "/v1/buckets/raised", "{\"n\":4}");
        join(api, "n5", 0);
        String preview = "/remove?force=true&dryRun=true";

        assertThat(post(N3_PATH + preview).json().get("loss"))
                .hasToString("{\"maxN\":1,\"buckets\":[\"one\"],\"defaultBuckets\":false}");
        assertThat(post(N2_PATH + ",n3,n4" + preview).json().get("loss"))
                .hasToString(
                        "{\"maxN\":3,\"buckets\":[\"one\",\"raised\",\"two\"],\"defaultBuckets\":true}");
        String replacement = N3_PATH + "/replace?dryRun=true";
        assertThat(api.send("POST", replacement, "{\"by\":\"n5\"}").json().at("/loss/buckets"))
                .hasToString("[\"one\"]");
        assertThat(post("/v1/cluster/members/n5" + preview).json().has("loss")).isFalse();
        assertThat(post(N2_PATH + "/leave?force=true").json().has("loss")).isFalse();
    }

    @Test
    void planWarnsIfTheRemovedMembersHoldAWriteQuorum() {
        api.store.commit(new Command.SetStrongCopies(3));
        api.store.commit(new Command.SetDisk(new NodeId("n1"), 1));
        String preview = "/remove?force=true&dryRun=true";

        assertThat(post(N3_PATH + preview).json().has("risk")).isFalse();
        assertThat(post(N2_PATH + ",n3" + preview).json().get("risk"))
                .hasToString("{\"buckets\":[],\"defaultBuckets\":true,\"strongKeys\":true}");
        assertThat(post(N2_PATH + ",n3/leave?force=true&dryRun=true").json().has("risk")).isFalse();
        api.send("PUT", "/v1/buckets/fast", "{\"w\":1}");
        join(api, "n5", 0);
        assertThat(
                        api.send("POST", N3_PATH + "/replace", "{\"by\":\"n5\"}")
                                .json()
                                .at("/risk/buckets"))
                .hasToString("[\"fast\"]");
    }

    @Test
    void onlyStandbyCanReplaceMember() {
        join(api, "n5", 0);
        assertThat(cluster().at("/members/4/state").asString()).isEqualTo("standby");
        assertProblem(
                api.send("POST", N2_PATH + "/replace", "{\"by\":\"n4\"}"),
                409,
                "conflict",
                "standby");
        assertProblem(
                api.send("POST", N2_PATH + "/replace", "{\"by\":\"n6\"}"), 404, "not-found", "n6");
        assertProblem(
                api.send("POST", N2_PATH + "/replace", "{\"by\":\"n2\"}"),
                400,
                "bad-request",
                "n2");
        assertProblem(
                api.send("POST", "/v1/cluster/members/n9/replace", "{\"by\":\"n5\"}"),
                404,
                "not-found",
                "n9");
        JsonNode plan = api.send("POST", N2_PATH + "/replace", "{\"by\":\"n5\"}").json();
        assertThat(plan.at("/change/by").asString()).isEqualTo("n5");
        assertThat(plan.at("/change/dead").asBoolean()).isFalse();
        plan.get("moves").forEach(move -> assertThat(move.get("to").asString()).isEqualTo("n5"));
        assertThat(cluster().at("/members/4/state").asString()).isEqualTo("joining");
        post("/v1/cluster/cancel");
        assertThat(
                        api.send("POST", N3_PATH + "/replace", "{\"by\":\"n5\"}")
                                .json()
                                .at("/change/dead")
                                .asBoolean())
                .isTrue();
    }

    @Test
    void patchSetsWeightAndZone() {
        RawClient.Response response = api.send("PATCH", N2_PATH, "{\"weight\":3,\"zone\":\" b \"}");
        assertThat(response.status()).isEqualTo(202);
        assertThat(response.json().get("change").toString())
                .isEqualTo("{\"kind\":\"set\",\"member\":\"n2\",\"weight\":3,\"zone\":\"b\"}");
        post("/v1/cluster/cancel");
        assertThat(
                        api.send("PATCH", N2_PATH + "?dryRun=true", "{\"zone\":\"b\"}")
                                .json()
                                .toString())
                .contains("\"weight\":1,\"zone\":\"b\"");
        assertProblem(
                api.send("PATCH", N2_PATH + "?force=true", "{\"weight\":0}"),
                400,
                "bad-request",
                "force");
    }

    @Test
    void patchKeepsOmittedAttributeWhenNodeHasStaleMetadata() {
        api.store.commitWithoutNotifying(new Command.SetMember(new NodeId("n2"), 3, null));
        api.store.commitWithoutNotifying(new Command.Advance(new Epoch(2)));
        api.store.commitWithoutNotifying(new Command.Advance(new Epoch(3)));
        assertThat(cluster().at("/members/1/weight").asInt()).isEqualTo(1);
        assertThat(api.send("PATCH", N2_PATH, "{\"zone\":\"b\"}").json().get("change").toString())
                .isEqualTo("{\"kind\":\"set\",\"member\":\"n2\",\"weight\":3,\"zone\":\"b\"}");
        assertThat(cluster().at("/change/weight").asInt()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '~',
            value = {
                "{};weight, zone",
                "{\"wait\":1};'wait'",
                "{\"weight\":-1};0 to 1000",
                "{\"weight\":1001};0 to 1000",
                "{\"weight\":1.5};weight is 1.5",
                "{\"weight\":\"2\"};weight is \"2\"",
                "{\"weight\":null};weight is null",
                "{\"weight\":99999999999};weight is 99999999999",
                "{\"zone\":\"\"};1 to 64",
                "{\"zone\":\"  \"};1 to 64",
                "{\"zone\":7};zone is 7",
                "{\"zone\":\"a\\u0007\"};control",
                "{\"zone\":\"\\ud800\"};zone is",
                "{\"weight\":1,\"weight\":2};Duplicate",
                "[];object",
                "~~;object",
                "{;not JSON"
            })
    void invalidPatchIsRejectedAndNamedInTheError(String body, String expectedDetail) {
        assertProblem(
                api.send("PATCH", N2_PATH, body == null ? "" : body),
                400,
                "bad-request",
                expectedDetail);
        assertThat(epoch()).isEqualTo(1);
    }

    @Test
    void invalidBodiesParametersAndMethodsAreRejected() {
        assertProblem(
                api.send("PATCH", N2_PATH, "{\"zone\":\"" + "z".repeat(65) + "\"}"),
                400,
                "bad-request",
                "1 to 64");
        assertThat(api.send("PATCH", N2_PATH, " ".repeat(5_000)).status()).isEqualTo(413);
        assertProblem(
                api.send("POST", N2_PATH + "/leave", "{\"by\":\"n1\"}"), 400, "bad-request", "by");
        assertProblem(api.send("POST", N2_PATH + "/replace", "{}"), 400, "bad-request", "by is");
        assertProblem(
                api.send("POST", N2_PATH + "/replace", "{\"by\":\"N 5\"}"),
                400,
                "bad-request",
                "N 5");
        assertProblem(
                api.send("POST", N2_PATH + "/replace", "{\"with\":\"n5\"}"),
                400,
                "bad-request",
                "with");
        assertProblem(
                post(N2_PATH + "/leave?force=yes"), 400, "bad-request", "yes", "true or false");
        assertProblem(post(N2_PATH + "/leave?force"), 400, "bad-request", "true or false");
        assertProblem(post(N2_PATH + "/leave?dryrun=true"), 400, "bad-request", "dryrun");
        assertProblem(
                api.request("POST", N2_PATH + "/leave", "Coterie-Timeout-Ms: 0"),
                400,
                "bad-request");
        for (String target : new String[] {N2_PATH + "/leave", "/v1/cluster/cancel"}) {
            RawClient.Response get = api.request("GET", target);
            assertProblem(get, 405, "method-not-allowed", "GET");
            assertThat(get.header("Allow")).isEqualTo("POST");
        }
        assertThat(api.request("DELETE", N2_PATH).header("Allow")).isEqualTo("PATCH");
        assertThat(api.send("POST", N2_PATH + "/leave", "{}").status()).isEqualTo(202);
    }

    @Test
    void unknownMembersAreNotFound() {
        for (String id : new String[] {"n9", "N2", "%20", "n2%2Fx"}) {
            String path = "/v1/cluster/members/" + id;
            assertProblem(post(path + "/leave"), 404, "not-found", "member");
            assertProblem(post(path + "/remove"), 404, "not-found", "member");
            assertProblem(api.send("PATCH", path, "{\"weight\":1}"), 404, "not-found", "member");
        }
        assertProblem(post("/v1/cluster/members/%zz/leave"), 400, "bad-request", "%zz");
    }

    @Test
    void changeIsRejectedDuringAnotherChangeOrWhenFewerThanNMembersRemain() {
        post(N2_PATH + "/leave");
        assertProblem(post(N3_PATH + "/remove"), 409, "conflict", "in progress (n2 leaves)");
        assertProblem(api.send("PATCH", N2_PATH, "{\"weight\":2}"), 409, "conflict", "in progress");
        RawClient.Response cancelled = post("/v1/cluster/cancel");
        assertThat(cancelled.status()).isEqualTo(202);
        assertThat(cancelled.json().at("/change/member").asString()).isEqualTo("n2");
        assertThat(cancelled.json().get("cancelled").asBoolean()).isTrue();
        assertThat(cancelled.json().get("step").asString()).isEqualTo("settled");
        assertProblem(post("/v1/cluster/cancel"), 409, "conflict", "no ring change");
        completeForcedLeave(N2_PATH);
        // Three members remain, and the default N is 3.
        assertProblem(post(N3_PATH + "/remove"), 409, "conflict", "--allow-fewer-replicas");
        assertProblem(
                api.send("PATCH", N3_PATH, "{\"weight\":0}"),
                409,
                "conflict",
                "leave with --allow-fewer-replicas");
        completeForcedLeave(N3_PATH);
        completeForcedLeave("/v1/cluster/members/n4");
        assertProblem(
                post("/v1/cluster/members/n1/leave?force=true"), 409, "conflict", "last member");
        assertProblem(post(N2_PATH + "/leave"), 404, "not-found", "n2");
    }

    private void completeForcedLeave(String member) {
        long startEpoch = post(member + "/leave?force=true").json().get("epoch").asLong();
        api.store.commit(new Command.Advance(new Epoch(startEpoch)));
        assertThat(cluster().at("/change/step").asString()).isEqualTo("switch");
        api.store.commit(new Command.Advance(new Epoch(startEpoch + 1)));
        assertThat(cluster().get("change").isNull()).isTrue();
        assertThat(cluster().toString()).doesNotContain("\"leaving\"");
    }

    @Test
    void failedProposalReportsWhetherItMayStillApply() {
        api.store.nextProposalResult = new ProposalResult.NotCommitted("no voter could propose");
        RawClient.Response notApplied = post(N2_PATH + "/leave");
        assertProblem(notApplied, 503, "quorum-not-met", "the ring was not changed");
        assertThat(notApplied.json().get("outcome").asString()).isEqualTo("not-applied");
        api.store.nextProposalResult = new ProposalResult.Unknown();
        RawClient.Response unknown = post("/v1/cluster/cancel");
        assertProblem(unknown, 503, "quorum-not-met", "may still take effect");
        assertThat(unknown.json().get("outcome").asString()).isEqualTo("unknown");
        assertThat(unknown.json().at("/replicas/n3").asString()).isEqualTo("unreachable");
    }

    @Test
    void changeProgressAppearsInClusterStatusAndMetrics() {
        post(N2_PATH + "/leave");
        assertThat(cluster().at("/change/progress").isNull()).isTrue();
        NodeId n4 = new NodeId("n4");
        api.store.nextProgress =
                new TransferStatus(
                        new Epoch(2),
                        3,
                        1,
                        0,
                        1_200,
                        64_000,
                        List.of(
                                new TransferStatus.RunningTransfer(
                                        new PartitionId(3), new NodeId("n2"), n4, 1_200, 5_000)));
        JsonNode cluster = cluster();
        assertThat(cluster.at("/change/progress/copiesTotal").asInt()).isGreaterThan(3);
        assertThat(cluster.at("/change/progress/copiesLeft").asInt()).isEqualTo(3);
        assertThat(cluster.at("/change/progress/handoversLeft").asInt()).isEqualTo(1);
        assertThat(cluster.at("/change/progress/keys").asInt()).isEqualTo(1_200);
        assertThat(cluster.at("/change/progress/bytes").asInt()).isEqualTo(64_000);
        assertThat(cluster.get("transfers").toString())
                .isEqualTo(
                        "[{\"partition\":3,\"from\":\"n2\",\"to\":\"n4\",\"keysSent\":1200,\"keysTotal\":5000}]");
        assertThat(api.request("GET", "/metrics").text())
                .contains(
                        "coterie_change_under_way 1.0",
                        "coterie_change_copies_left 3.0",
                        "coterie_change_waits_for 1.0",
                        "coterie_change_keys 1200.0",
                        "coterie_transfers_running 1.0",
                        "coterie_epoch 2.0",
                        "coterie_members{state=\"leaving\"} 1.0");
        assertThat(cluster.at("/change/waitsFor").toString())
                .isEqualTo("[{\"member\":\"n3\",\"to\":\"copy\",\"silentSeconds\":75}]");
        JsonNode ring = api.request("GET", "/v1/cluster/ring").json();
        assertThat(ring.at("/change/member").asString()).isEqualTo("n2");
        assertThat(ring.toString()).contains("writesAlso");
    }

    @Test
    void drainingNodeRejectsRingChanges() {
        api.gate.drain();
        assertProblem(post(N2_PATH + "/leave"), 503, "not-ready", "draining");
        assertProblem(post("/v1/cluster/cancel"), 503, "not-ready", "draining");
    }

    @Test
    void oneRequestCanChangeSeveralMembers() {
        String twoMembersPath = "/v1/cluster/members/n2,n3";
        assertProblem(
                post(twoMembersPath + "/leave"),
                409,
                "conflict",
                "without n2, n3 there are 2 members");
        assertProblem(post(twoMembersPath + "/remove"), 409, "conflict", "n2 is reachable");
        assertProblem(post(twoMembersPath + ",n9/leave?force=true"), 404, "not-found", "n9");
        assertProblem(
                api.send("POST", twoMembersPath + "/replace", "{\"by\":\"n4\"}"),
                400,
                "bad-request",
                "one member");

        JsonNode plan = api.send("PATCH", twoMembersPath, "{\"weight\":3}").json();

        assertThat(plan.at("/change/member").asString()).isEqualTo("n2,n3");
        assertThat(cluster().at("/change/parts").findValuesAsString("weight"))
                .containsExactly("3", "3");
    }

    @Test
    void trustRequestMustBeSentToTheMemberItNames() {
        assertProblem(post(N2_PATH + "/trust"), 409, "conflict", "send the request to n2");
        assertThat(post("/v1/cluster/members/n1/trust").text()).isEqualTo("{\"awaited\":[]}");
    }
}
