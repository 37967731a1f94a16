package coterie.http.admin;

import coterie.document.CorruptionDocument;
import coterie.storage.CompactionStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Provides a node's version, its uptime and the state of its files. Thread-safe. */
public interface NodeStatus {

    /** The version of this build. */
    String version();

    /** How long the node has run. */
    Duration uptime();

    /** The size of the data directory in bytes. Blocks. */
    long diskBytes() throws IOException;

    /** The usable bytes of the file system that contains the data directory. Blocks. */
    long freeBytes() throws IOException;

    /** Starts to shrink the node's files, unless that is in progress. */
    void startCompaction();

    CompactionStatus compaction();

    CorruptionDocument corruption();

    /** Advice on the node's set-up, as whole sentences that name the node. */
    List<String> advice();

    /** Whether other nodes reject new connections with this one. */
    boolean hasExpiredCertificate();
}
