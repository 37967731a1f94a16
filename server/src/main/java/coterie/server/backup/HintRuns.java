package coterie.server.backup;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.config.FileProblem;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.server.backup.BackupRows.RowCopy;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.ShardCopy;
import coterie.storage.scan.ShardTable;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Keeps the hints of backups in temporary files, as sorted runs that can be merged with the
 * records. No sorting is needed: the hints for one target are in hash order, and so are the
 * records, whose partition is a prefix of the hash.
 */
final class HintRuns implements AutoCloseable {

    private final Path directory;
    private final Partitioner partitioner;
    private final Map<RunId, Run> runs = new HashMap<>();

    /**
     * @param copy distinguishes the hints of several nodes for one target and key, because a run
     *     may contain each key only once
     */
    private record RunId(NodeId target, int copy) {}

    /** A file in the format of {@link ShardCopy}, whose rows have record keys and hint values. */
    private record Run(Path path, FileChannel file, DataOutputStream out) {}

    HintRuns(Path directory, Partitioner partitioner) {
        this.directory = directory;
        this.partitioner = partitioner;
    }

    /** Adds the copies of the next row of the hint table. */
    void add(List<RowCopy> copies) throws IOException, MalformedException {
        NodeId target = KeyCodec.decodeTarget(new Input(copies.getFirst().key()));
        Key key = KeyCodec.decodeHintKey(copies.getFirst().key());
        byte[] recordKey = KeyCodec.recordKey(partitioner.of(key), key);
        for (int copy = 0; copy < copies.size(); copy++) {
            byte[] hint = copies.get(copy).cursor().value();
            Run run = run(new RunId(target, copy));
            try {
                run.out().writeByte(ShardTable.RECORDS.number());
                run.out().writeShort(recordKey.length);
                run.out().write(recordKey);
                run.out().writeInt(hint.length);
                run.out().write(hint);
            } catch (IOException e) {
                throw FileProblem.naming(run.path(), e);
            }
        }
    }

    private Run run(RunId id) throws IOException {
        Run run = runs.get(id);
        if (run == null) {
            Path path = directory.resolve("hints-" + UUID.randomUUID());
            // On Unix the file is unlinked at once, so even a killed command leaves nothing behind.
            FileChannel file = FileChannel.open(path, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE);
            run =
                    new Run(
                            path,
                            file,
                            new DataOutputStream(
                                    new BufferedOutputStream(Channels.newOutputStream(file))));
            runs.put(id, run);
        }
        return run;
    }

    /** Ends the runs, and adds them to a merge. */
    void mergeInto(BackupRows rows) throws IOException {
        for (Run run : runs.values()) {
            try {
                run.out().writeByte(ShardCopy.END_MARKER);
                run.out().flush();
            } catch (IOException e) {
                throw FileProblem.naming(run.path(), e);
            }
            rows.addHints(Channels.newInputStream(run.file().position(0)));
        }
    }

    @Override
    public void close() throws IOException {
        for (Run run : runs.values()) {
            run.file().close();
        }
    }
}
