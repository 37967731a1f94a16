package coterie.server.directory;

import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.paxos.PaxosLog;
import coterie.config.FileProblem;
import coterie.consensus.Bytes;
import coterie.consensus.LogState;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.lmdb.DirectoryRejectedException;
import coterie.storage.lmdb.LockedDirectory;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Recovers a cluster that has permanently lost most of its voters, by starting a new generation of
 * the metadata log with the surviving nodes ({@link PaxosLog#recover}). It works on the data
 * directories of stopped nodes, and holds their locks until it is closed. The state of survivors on
 * other machines is read from exported files.
 *
 * <p>Updating the directories on one machine is sufficient. The other survivors, and lost nodes
 * that return, adopt the new generation when they learn of it.
 */
public final class ClusterRecovery implements AutoCloseable {

    /** In released file names and headers, "agreement" means the metadata log. */
    private static final String EXPORT_HEADER = "coterie agreement";

    private final RandomGenerator random;
    private final List<LockedDirectory> lockedDirectories = new ArrayList<>();
    private final SortedMap<NodeId, NodeState> nodeStates = new TreeMap<>();

    /** The state that was read for one node. */
    private record NodeState(Survivor survivor, MetadataLogFile.Content content) {}

    private ClusterRecovery(RandomGenerator random) {
        this.random = random;
    }

    /**
     * Reads the metadata logs of the surviving nodes.
     *
     * @param directories data directories on this machine
     * @param files the exported logs of other nodes
     * @throws StartException for the first directory or file that cannot be used
     */
    public static ClusterRecovery open(
            List<Path> directories, List<Path> files, RandomGenerator random)
            throws StartException {
        ClusterRecovery recovery = new ClusterRecovery(random);
        try {
            for (Path directory : directories) {
                recovery.addDirectory(directory);
            }
            for (Path file : files) {
                recovery.addFile(file);
            }
        } catch (StartException | RuntimeException e) {
            recovery.close();
            throw e;
        }
        return recovery;
    }

    private void addDirectory(Path path) throws StartException {
        if (!Files.isDirectory(path)) {
            throw new StartException("there is no directory " + path);
        }
        LockedDirectory locked;
        try {
            locked = LockedDirectory.acquire(path);
        } catch (IOException e) {
            throw unusable(path, e);
        }
        lockedDirectories.add(locked);
        RefusedDirectory.rejectIfMarked(locked);
        ClusterId bootstrapId = locked.cluster();
        NodeId node = locked.node();
        MetadataLogFile.Content content = MetadataLogFile.read(locked.metadataLogFile());
        if (bootstrapId == null || node == null) {
            throw new StartException(path + " is not a data directory");
        }
        if (content == null) {
            throw new StartException(
                    path
                            + " has no valid cluster metadata file: omit it; "
                            + node
                            + " will fetch the metadata from the others after the recovery");
        }
        add(bootstrapId, node, path, true, content);
    }

    private void addFile(Path path) throws StartException {
        try {
            Input in = new Input(read(path));
            if (!in.text().equals(EXPORT_HEADER)) {
                throw new StartException(path + " was not written by recover --export");
            }
            ClusterId bootstrapId = new ClusterId(in.text());
            NodeId node = new NodeId(in.text());
            add(bootstrapId, node, path, false, MetadataLogFile.decode(in.bytes(in.remaining())));
        } catch (MalformedException | IllegalArgumentException e) {
            throw new StartException("this version cannot read " + path + ": " + e.getMessage(), e);
        }
    }

    private static byte[] read(Path path) throws StartException {
        try {
            return switch (file(path).read()) {
                case DurableFile.Intact content -> content.bytes();
                case DurableFile.Absent _ -> throw new StartException("there is no file " + path);
                case DurableFile.Corrupt _ ->
                        throw new StartException(
                                path + " is corrupt, or was not written by recover --export");
            };
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    private static DurableFile file(Path path) throws StartException {
        Path name = path.getFileName();
        Path directory = path.toAbsolutePath().getParent();
        if (name == null || directory == null || Files.isDirectory(path)) {
            throw new StartException(path + " is not a file");
        }
        return new DurableFile(directory, name.toString());
    }

    private static StartException unusable(Path path, IOException e) {
        return e instanceof DirectoryRejectedException
                ? new StartException(String.valueOf(e.getMessage()), e)
                : new StartException(path + " cannot be used: " + FileProblem.reason(e), e);
    }

    private void add(
            ClusterId bootstrapId,
            NodeId node,
            Path path,
            boolean isLocal,
            MetadataLogFile.Content content)
            throws StartException {
        StoredLogSummary logSummary = StoredLogSummary.of(node, content.state(), random);
        Survivor survivor = new Survivor(bootstrapId, node, path, isLocal, logSummary);
        NodeState duplicate = nodeStates.put(node, new NodeState(survivor, content));
        if (duplicate != null) {
            throw new StartException(
                    path + " belongs to " + node + ", and so does " + duplicate.survivor().path());
        }
    }

    /** Returns the surviving nodes, sorted by id. */
    public List<Survivor> survivors() {
        return nodeStates.values().stream().map(NodeState::survivor).toList();
    }

    /**
     * Plans the recovery without changing anything.
     *
     * @throws StartException if no recovery is needed, or the survivors are not members of the same
     *     cluster
     */
    public RecoveryPlan plan() throws StartException {
        for (LockedDirectory locked : lockedDirectories) {
            rejectIfReplaced(locked);
        }
        return RecoveryPlan.of(survivors());
    }

    /** A replaced directory would become a voter that cannot start. */
    private void rejectIfReplaced(LockedDirectory locked) throws StartException {
        NodeId node = Objects.requireNonNull(locked.node());
        DirectoryId directory = Objects.requireNonNull(RefusedDirectory.idOf(locked));
        for (Survivor survivor : survivors()) {
            ClusterMetadata metadata = survivor.log().state();
            if (metadata != null
                    && survivor.mayShareClusterWith(
                            Objects.requireNonNull(nodeStates.get(node)).survivor())
                    && metadata.directories().isReplaced(node, directory)) {
                throw new StartException(
                        "another data directory has taken the place of " + node + "'s: omit it");
            }
        }
    }

    /**
     * Starts the new generation in all directories, and keeps a copy of the previous log in each.
     *
     * @throws StartException if a directory cannot be written; it is safe to retry
     */
    public void execute(RecoveryPlan plan) throws StartException {
        SortedMap<NodeId, LogState> oldLogs = new TreeMap<>();
        nodeStates.forEach((node, nodeState) -> oldLogs.put(node, nodeState.content().state()));
        Bytes newGenerationCommand =
                Bytes.copyOf(MetadataCodec.encode(new Command.NewGeneration(plan.epoch())));
        SortedMap<NodeId, LogState> recoveredLogs =
                PaxosLog.recover(oldLogs, plan.voters(), newGenerationCommand, random);
        for (LockedDirectory locked : lockedDirectories) {
            NodeId node = locked.node();
            NodeState nodeState = node == null ? null : nodeStates.get(node);
            LogState state = node == null ? null : recoveredLogs.get(node);
            if (nodeState != null && state != null) {
                Path directory = nodeState.survivor().path();
                export(
                        nodeState,
                        file(directory.resolve("coterie.agreement.before-" + state.generation())));
                MetadataLogFile.initialize(
                        locked.metadataLogFile(),
                        new MetadataLogFile.Content(nodeState.content().initialMembers(), state));
            }
        }
    }

    /**
     * Exports the log of the single opened node, for a recovery on another machine.
     *
     * @throws StartException if the file cannot be written
     */
    public void export(Path path) throws StartException {
        if (nodeStates.size() != 1) {
            throw new StartException(
                    "only one node can be exported to a file, not " + nodeStates.size());
        }
        export(nodeStates.firstEntry().getValue(), file(path));
    }

    private static void export(NodeState nodeState, DurableFile file) throws StartException {
        Output out = new Output();
        out.text(EXPORT_HEADER);
        out.text(nodeState.survivor().bootstrapId().value());
        out.text(nodeState.survivor().node().value());
        out.bytes(MetadataLogFile.encode(nodeState.content()));
        try {
            file.write(out.toBytes());
        } catch (IOException e) {
            throw new StartException("the file cannot be written: " + FileProblem.reason(e), e);
        }
    }

    /** Releases the directory locks. */
    @Override
    public void close() {
        for (LockedDirectory locked : lockedDirectories) {
            try {
                locked.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
