package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.golden.Golden;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Compares the messages between nodes with the golden files in {@code transcripts/}. */
class ClusterTranscriptTest {

    @Test
    void writeIsAcknowledgedOnceTwoReplicasHaveSynced() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(3);
        cluster.startRecording();

        cluster.write("n1", "a", 3, 2);
        cluster.settle();

        check(
                cluster,
                "quiet-write",
                """
                A write without failures. n1 replicates it to n2 and n3 during its own disk sync.
                The write is acknowledged once two replicas have synced it.\
                """);
    }

    @Test
    void majorityReadRepairsStaleReplicaBeforeResponding() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(3, false);
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.isolate("n2");
        cluster.write("n2", "b", 3, 1);
        cluster.settle();
        cluster.healNetwork();
        cluster.settle();
        cluster.startRecording();

        cluster.read("n2", 3, 2);
        cluster.settle();

        check(
                cluster,
                "read-with-write-back",
                """
                Only n2 has value b, which superseded value a. A majority read writes b back to n1
                before it responds, so that every later majority includes a replica with b.\
                """);
    }

    @Test
    void nonReplicaForwardsWriteToReplica() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(4);
        cluster.startRecording();

        cluster.write("n4", "a", 3, 2);
        cluster.settle();

        check(
                cluster,
                "forwarded-write",
                """
                n4 is not a replica of the key, so it cannot issue a dot. It has had no recent
                contact with the replicas, so it probes the first before it forwards the write.\
                """);
    }

    @Test
    void hedgedReadBypassesSlowReplicaAndRepairsIt() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(4, false);
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.isolate("n1");
        cluster.write("n2", "b", 3, 2);
        cluster.settle();
        cluster.healNetwork();
        cluster.settle();
        cluster.startRecording();

        cluster.stall("n1", 30);
        cluster.read("n4", 3, 1);
        cluster.settle();

        check(
                cluster,
                "hedged-read-with-repair",
                """
                n1 missed the write of value b, and is now slow. After 10 ms without a reply, n4
                also reads from n2. The late reply shows that n1 is stale, so n4 repairs n1.\
                """);
    }

    @Test
    void fallbackStoresHintAndDeliversItWhenPrimaryReturns() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(4);
        cluster.crash("n3");
        cluster.settle();
        cluster.startRecording();

        cluster.sloppyWrite("n1", "a", 3, 3);
        cluster.advanceMillis(100);
        cluster.sloppyRead("n2", 3, 3);
        cluster.advanceMillis(100);
        cluster.start("n3");
        cluster.settle();

        check(
                cluster,
                "hinted-write",
                """
                n3 is down, so the fallback n4 stores the write as a hint, which counts towards W
                and serves a read. When n3 restarts, n4 delivers the hint and then deletes it.\
                """);
    }

    @Test
    void fallbackCoordinatesWriteWhenAllPrimariesAreDown() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(4);
        for (String node : List.of("n1", "n2", "n3")) {
            cluster.crash(node);
        }
        cluster.settle();
        cluster.startRecording();

        cluster.sloppyWrite("n4", "a", 3, 1);
        cluster.advanceMillis(100);
        cluster.start("n1");
        cluster.start("n2");
        cluster.start("n3");
        cluster.settle();

        check(
                cluster,
                "write-coordinated-by-a-fallback",
                """
                All primaries are down. n4 coordinates the write as the fallback for n1, using its
                own actor. It also stores hints for n2 and n3, which do not count towards W.\
                """);
    }

    @Test
    void writeWithOneReplicaDownMeetsW2ButNotW3() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(3);
        cluster.crash("n3");
        cluster.settle();
        cluster.startRecording();

        cluster.write("n1", "a", 3, 2);
        cluster.advanceMillis(100);
        cluster.write("n1", "b", 3, 3);
        cluster.advanceMillis(100);
        cluster.start("n3");
        cluster.settle();

        check(
                cluster,
                "write-with-a-replica-down",
                """
                n3 is down. A write with W=2 succeeds. A write with W=3 is not applied, because no
                coordinator can reach n3. After a restart, n3 gets the first write from a hint.\
                """);
    }

    @Test
    void repairSessionFindsAndRepairsOneDifferingKey() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(2, false);
        cluster.write("n1", "a", 2, 2);
        cluster.settle();
        cluster.isolate("n2");
        cluster.write("n1", "b", 2, 1);
        cluster.settle();
        cluster.healNetwork();
        cluster.settle();
        cluster.startRecordingKeyPartition();

        cluster.startRepairRound("n1");
        cluster.settle();

        check(
                cluster,
                "exchange-with-one-differing-key",
                """
                n2 missed the write of value b, and hinted handoff is disabled. In a repair
                session, n1 compares its Merkle tree with n2's, from the root down to the leaf
                that differs. It compares that leaf's key versions twice, and then sends the
                record to n2. Afterwards, the root hashes are equal.\
                """);
    }

    @Test
    void tombstoneIsPurgedInTwoPhases() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(3, false);
        cluster.write("n1", "a", 3, 3);
        cluster.settle();
        cluster.delete("n1", 3, 3);
        cluster.settle();
        for (String node : List.of("n1", "n2", "n3")) {
            cluster.startRepairRound(node);
            cluster.settle();
        }
        // Long enough for every replica to learn that no node stores an older hint.
        cluster.advanceMillis(50_000);
        cluster.startRecording();

        cluster.advanceMillis(120_000);

        check(
                cluster,
                "collection-in-two-steps",
                """
                The key was deleted, and repair has confirmed that all replicas store the
                tombstone. Once no node stores an older hint and no older request can be in
                flight, the first primary, n1, asks the other replicas to approve the purge.
                All replicas then remove the record.\
                """);
    }

    @Test
    void wipedReplicaCountsForStrictReadsOnlyAfterRepair() throws IOException {
        ClusterTranscript cluster = new ClusterTranscript(2, false);
        cluster.write("n1", "a", 2, 2);
        cluster.settle();
        cluster.wipe("n2");
        cluster.settle();
        cluster.startRecordingKeyPartition();

        cluster.start("n2");
        cluster.advanceMillis(16);
        cluster.read("n1", 2, 2);
        cluster.settle();
        cluster.read("n1", 2, 2);
        cluster.settle();

        check(
                cluster,
                "wiped-replica",
                """
                n2 restarts with empty disks, and records a pending repair with n1 for every
                partition. Its replies do not count towards a strict read until the key's
                partition has been repaired. The repair messages of all other partitions are left
                out.\
                """);
    }

    private static void check(ClusterTranscript cluster, String name, String title)
            throws IOException {
        assertThat(cluster.violations()).isEmpty();
        Golden.check(
                ClusterTranscriptTest.class, "transcripts/" + name + ".txt", cluster.render(title));
    }
}
