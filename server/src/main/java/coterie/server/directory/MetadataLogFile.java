package coterie.server.directory;

import coterie.cluster.environment.StateStore;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.consensus.LogState;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which a node persists its state of the metadata log. It contains a format version,
 * the initial members with their addresses at bootstrap (none if this node joined later), and the
 * log state.
 */
public final class MetadataLogFile implements StateStore {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataLogFile.class);
    private static final int FORMAT = 1;

    private final FileStateStore store;
    private final Content content;

    /**
     * The content of the file.
     *
     * @param initialMembers the initial members with which the cluster was bootstrapped
     */
    public record Content(SortedMap<NodeId, HostPort> initialMembers, LogState state) {
        public Content {
            initialMembers = Collections.unmodifiableSortedMap(new TreeMap<>(initialMembers));
        }
    }

    /**
     * @param content the file's current content
     * @param mailbox runs the callback once a state is durable
     */
    public MetadataLogFile(DurableFile file, Content content, Mailbox mailbox) {
        this.store = new FileStateStore(file, "the cluster metadata file", mailbox);
        this.content = content;
    }

    /**
     * Returns null if the file is missing or corrupt.
     *
     * @throws StartException if the file cannot be read, or has a newer format
     */
    public static @Nullable Content read(DurableFile file) throws StartException {
        try {
            return switch (file.read()) {
                case DurableFile.Intact intact -> decode(intact.bytes());
                case DurableFile.Corrupt _ -> {
                    LOG.warn("{}, this node's cluster metadata, is corrupt", file.path());
                    yield null;
                }
                case DurableFile.Absent _ -> null;
            };
        } catch (MalformedException e) {
            throw new StartException(
                    "this version cannot read the cluster metadata file in the data directory: "
                            + e.getMessage(),
                    e);
        } catch (IOException e) {
            throw StartException.unreadable(
                    file, "move the file away and give --join with another member's address", e);
        }
    }

    /**
     * Overwrites the file, but keeps a copy of a corrupt one.
     *
     * @param initialContent a state with a new incarnation (voter identity) that has not voted yet
     * @throws StartException if the file cannot be written
     */
    public static void initialize(DurableFile file, Content initialContent) throws StartException {
        try {
            file.keepIfCorrupt();
            file.write(encode(initialContent));
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private static StartException unusable(IOException e) {
        return new StartException(
                "the cluster metadata file in the data directory cannot be used: " + e.getMessage(),
                e);
    }

    public static byte[] encode(Content content) {
        return encode(content.initialMembers(), DurableStateCodec.encode(content.state()));
    }

    private static byte[] encode(SortedMap<NodeId, HostPort> initialMembers, byte[] state) {
        Output out = new Output();
        out.u8(FORMAT);
        out.varint(initialMembers.size());
        initialMembers.forEach((id, address) -> {
            out.text(id.value());
            out.text(address.toString());
        });
        out.bytes(state);
        return out.toBytes();
    }

    public static Content decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("it has format " + format + ", not " + FORMAT);
        }
        TreeMap<NodeId, HostPort> initialMembers = new TreeMap<>();
        try {
            for (int remaining = in.count(2); remaining > 0; remaining--) {
                initialMembers.put(new NodeId(in.text()), HostPort.parse(in.text()));
            }
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        return new Content(initialMembers, DurableStateCodec.decode(in.bytes(in.remaining())));
    }

    /**
     * While the disk is full or failing, the node cannot vote in the metadata log, but still serves
     * keys.
     */
    @Override
    public void save(byte[] state, Runnable onDurable) {
        saveAfter(() -> {}, state, onDurable);
    }

    /** See {@link FileStateStore#saveAfter}. */
    public void saveAfter(FileStateStore.Write precedingWrite, byte[] state, Runnable onDurable) {
        store.saveAfter(precedingWrite, encode(content.initialMembers(), state), onDurable);
    }

    /** Guarantees that nothing is written after this method returns. */
    public void abandon() {
        store.abandon();
    }
}
