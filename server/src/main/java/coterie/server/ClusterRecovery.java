package coterie.server;

import coterie.config.FileProblem;
import coterie.consensus.Bytes;
import coterie.consensus.LogState;
import coterie.replication.membership.StoredLogSummary;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.membership.paxos.PaxosLog;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.lmdb.DirectoryRejectedException;
import coterie.storage.lmdb.DurableFile;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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

    private static final String EXPORT_TITLE = "coterie agreement";

    private final RandomGenerator random;
    private final List<LockedDirectory> claims = new ArrayList<>();
    private final SortedMap<NodeId, Known> known = new TreeMap<>();

    /** The state that was read for one node. */
    private record Known(Survivor survivor, MetadataLogFile.Content content) {}

    private ClusterRecovery(RandomGenerator random) {
        this.random = random;
    }

    /**
     * Reads what the nodes know.
     *
     * @param directories data directories
     * @param files to which others were exported
     * @throws StartException naming the first that cannot be used, and why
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
        LockedDirectory claim;
        try {
            claim = LockedDirectory.claim(path);
        } catch (IOException e) {
            throw unusable(path, e);
        }
        claims.add(claim);
        ClusterId cluster = claim.cluster();
        NodeId node = claim.node();
        MetadataLogFile.Content content = MetadataLogFile.find(claim.metadataLog());
        if (cluster == null || node == null) {
            throw new StartException(path + " is not a data directory");
        }
        if (content == null) {
            throw new StartException(
                    path
                            + " has no valid cluster metadata file: omit it; "
                            + node
                            + " will fetch the metadata from the others after the recovery");
        }
        add(cluster, node, path, true, content);
    }

    private void addFile(Path path) throws StartException {
        try {
            Input in = new Input(read(path));
            if (!in.text().equals(EXPORT_TITLE)) {
                throw new StartException(path + " was not written by recover --export");
            }
            ClusterId cluster = new ClusterId(in.text());
            NodeId node = new NodeId(in.text());
            add(cluster, node, path, false, MetadataLogFile.decode(in.bytes(in.remaining())));
        } catch (MalformedException | IllegalArgumentException e) {
            throw new StartException("this version cannot read " + path + ": " + e.getMessage(), e);
        }
    }

    private static byte[] read(Path path) throws StartException {
        try {
            return switch (file(path).read()) {
                case DurableFile.Sound sound -> sound.bytes();
                case DurableFile.Absent _ -> throw new StartException("there is no file " + path);
                case DurableFile.Damaged _ ->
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
            ClusterId cluster,
            NodeId node,
            Path path,
            boolean isHere,
            MetadataLogFile.Content content)
            throws StartException {
        StoredLogSummary knows = StoredLogSummary.of(node, content.state(), random);
        Survivor survivor = new Survivor(cluster, node, path, isHere, knows);
        Known twice = known.put(node, new Known(survivor, content));
        if (twice != null) {
            throw new StartException(
                    path + " belongs to " + node + ", and so does " + twice.survivor().path());
        }
    }

    /** The nodes, in the order of their names. */
    public List<Survivor> survivors() {
        return known.values().stream().map(Known::survivor).toList();
    }

    /**
     * What would be done.
     *
     * @throws StartException where nothing is to be recovered, or these survivors don't go together
     */
    public RecoveryPlan plan() throws StartException {
        return RecoveryPlan.of(survivors());
    }

    /**
     * Begins the new generation in all directories. What they knew before is kept beside.
     *
     * @throws StartException where a directory cannot be written; to begin again does no harm then
     */
    public void carryOut(RecoveryPlan plan) throws StartException {
        SortedMap<NodeId, LogState> before = new TreeMap<>();
        known.forEach((node, one) -> before.put(node, one.content().state()));
        Bytes proceed = Bytes.copyOf(MetadataCodec.encode(new Command.NewGeneration(plan.epoch())));
        SortedMap<NodeId, LogState> after =
                PaxosLog.recover(before, plan.voters(), proceed, random);
        for (LockedDirectory claim : claims) {
            NodeId node = claim.node();
            Known one = node == null ? null : known.get(node);
            LogState state = node == null ? null : after.get(node);
            if (one != null && state != null) {
                Path directory = one.survivor().path();
                export(
                        one,
                        file(directory.resolve("coterie.agreement.before-" + state.generation())));
                MetadataLogFile.begin(
                        claim.metadataLog(),
                        new MetadataLogFile.Content(one.content().initialMembers(), state));
            }
        }
    }

    /**
     * Writes what the only node given knows to a file, to be taken to another machine.
     *
     * @throws StartException where it cannot be written
     */
    public void export(Path path) throws StartException {
        if (known.size() != 1) {
            throw new StartException(
                    "only one node can be exported to a file, not " + known.size());
        }
        export(known.firstEntry().getValue(), file(path));
    }

    private static void export(Known one, DurableFile file) throws StartException {
        Output out = new Output();
        out.text(EXPORT_TITLE);
        out.text(one.survivor().cluster().value());
        out.text(one.survivor().node().value());
        out.bytes(MetadataLogFile.encode(one.content()));
        try {
            file.write(out.toBytes());
        } catch (IOException e) {
            throw new StartException("the file cannot be written: " + FileProblem.reason(e), e);
        }
    }

    /** Lets the directories go. */
    @Override
    public void close() {
        for (LockedDirectory claim : claims) {
            try {
                claim.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
