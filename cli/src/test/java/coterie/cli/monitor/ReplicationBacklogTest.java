package coterie.cli.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.AdminDocuments;
import coterie.cli.api.ResponseJson;
import coterie.cluster.status.Losses;
import coterie.document.NodeDocument;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

class ReplicationBacklogTest {

    private final ReplicationBacklog backlog = new ReplicationBacklog();

    /** Adds the sections that every node sends, unless the test gives them. */
    private void add(String id, String node) {
        ObjectNode document =
                (ObjectNode) ResponseJson.parse(node.getBytes(StandardCharsets.UTF_8));
        document.withObjectProperty("strong");
        document.withObjectProperty("scrub").set("lost", new JsonMapper().valueToTree(Losses.NONE));
        backlog.add(
                id,
                AdminDocuments.read(
                        document.toString().getBytes(StandardCharsets.UTF_8), NodeDocument.class));
    }

    @Test
    void hintsAndUnverifiedPartitionsAreShownAsTables() {
        add(
                "n1",
                """
                {"hints":[{"target":"n2","hints":17,"bytes":20480,"oldestAgeSeconds":12}],
                 "unverified":[{"target":"n2","partition":3},{"target":"n1","partition":5}],
                 "antiEntropy":{"keysRepaired":4,"oldestVerifiedAt":"2026-11-21T10:00:00Z"}}
                """);
        backlog.addUnresponsive("n2");
        assertThat(backlog.lines())
                .containsExactly(
                        "HINTS FOR  HELD BY  HINTS  BYTES  OLDEST",
                        "n2         n1       17     20480  12 s",
                        "",
                        "NODE  UNVERIFIED PARTITIONS  KEYS REPAIRED  LAST FULL COMPARISON",
                        "n1    2: n2/3 n1/5           4              2026-11-21T10:00:00Z",
                        "n2    no response            -              -");
    }

    @Test
    void hintsOfMoreThanFiveMembersAreSummedForEachTarget() {
        String node = "{\"antiEntropy\":{},\"hints\":[%s]}";
        String hints = "{\"target\":\"%s\",\"hints\":2,\"bytes\":100,\"oldestAgeSeconds\":%s}";
        add("n1", node.formatted(hints.formatted("n5", 7) + "," + hints.formatted("n4", 3)));
        add("n2", node.formatted(hints.formatted("n5", 9)));
        add("n3", node.formatted(hints.formatted("n5", 8)));
        backlog.addUnresponsive("n4");
        backlog.addUnresponsive("n5");
        assertThat(backlog.lines()).contains("n5         n2       2      100    9 s");

        backlog.addUnresponsive("n6");
        assertThat(backlog.lines())
                .startsWith(
                        "HINTS FOR  HELD BY    HINTS  BYTES  OLDEST",
                        "n4         n1         2      100    3 s",
                        "n5         3 members  6      300    9 s",
                        "");
    }

    @Test
    void emptyBacklogShowsNoHintsAndNoUnverifiedPartitions() {
        add("n1", "{\"hints\":[],\"unverified\":[],\"antiEntropy\":{\"keysRepaired\":0}}");
        assertThat(backlog.lines())
                .containsExactly(
                        "no hints",
                        "",
                        "NODE  UNVERIFIED PARTITIONS  KEYS REPAIRED  LAST FULL COMPARISON",
                        "n1    none                   0              -");
    }

    @Test
    void neverVerifiedReplicasAreReported() {
        add("n1", "{\"antiEntropy\":{\"neverVerified\":2,\"exchanges\":[{},{},{}]}}");
        assertThat(backlog.lines().getLast()).contains("not since startup or ring change");
    }

    @Test
    void unknownFieldsOfANewerNodeAreIgnored() {
        add("n1", "{\"antiEntropy\":{}}");
        add(
                "n2",
                "{\"new\":[1],\"antiEntropy\":{\"new\":{}},"
                        + "\"strong\":{\"new\":2,\"inUse\":true,\"rounds\":7,\"waitingKeys\":5,\"lostPartitions\":3}}");

        assertThat(String.join("\n", backlog.lines()))
                .containsPattern(
                        "n1( +0){7}\nn2 +7 +0 +0 +0 +5 +0 +0\nn2 finds too few replicas of 3 ");
    }

    @Test
    void longPartitionListIsTruncated() {
        StringBuilder unverified = new StringBuilder();
        for (int i = 0; i < 9; i++) {
            unverified
                    .append(i == 0 ? "" : ",")
                    .append("{\"target\":\"n1\",\"partition\":" + i + "}");
        }
        add("n1", "{\"antiEntropy\":{},\"unverified\":[" + unverified + "]}");
        assertThat(backlog.lines().getLast()).contains("9: n1/0 n1/1 n1/2 n1/3 n1/4 n1/5 …");
    }
}
