package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The index of a folder to which a whole cluster is exported, and how far that is.
 *
 * @param properties of the buckets that have their own
 * @param lengths of the files of the parts that are whole
 * @param after the last key in the file of the next one, or null
 * @param bytes of that file up to there
 */
record ClusterExport(
        String cluster,
        Map<String, JsonNode> properties,
        List<Part> parts,
        List<Long> lengths,
        @Nullable String after,
        long bytes) {

    private static final String INDEX = "export.json";
    private static final ObjectReader READER = new JsonMapper().readerFor(ClusterExport.class);
    private static final int MOST_LOOKS = 10;
    private static final long PAUSE_MILLIS = 200;

    /** The keys of one bucket and kind. */
    record Part(String bucket, boolean strong) {
        KeySpace space() {
            return strong ? KeySpace.STRONG : KeySpace.ORDINARY;
        }
    }

    /** Null where the folder has none. */
    static @Nullable ClusterExport in(Path folder) throws IOException {
        Path index = folder.resolve(INDEX);
        try {
            return read(Files.readAllBytes(index), index);
        } catch (NoSuchFileException _) {
            return null;
        }
    }

    static ClusterExport read(byte[] json, Path index) {
        try {
            ClusterExport export = READER.readValue(json);
            if (export != null && export.isSound()) {
                return export;
            }
        } catch (IOException _) {
            // It is refused below, like one that is JSON and makes no sense.
        }
        throw new ProblemException(
                "bad-request: " + index + " is not an index written by export-all");
    }

    private boolean isSound() {
        return Stream.of(cluster, properties, parts, lengths).allMatch(Objects::nonNull)
                && lengths.size() <= parts.size()
                && lengths.stream().allMatch(Objects::nonNull)
                && parts.stream().allMatch(part -> part != null && part.bucket() != null);
    }

    /** Asks every member, since each knows only the buckets of its own keys. */
    static ClusterExport of(ApiClient any) throws InterruptedException {
        SortedSet<Part> parts =
                new TreeSet<>(Comparator.comparing(Part::bucket).thenComparing(Part::strong));
        Map<String, JsonNode> properties = new TreeMap<>();
        for (String address : any.members().values()) {
            requireSameCluster(any, address);
            JsonNode held = any.at(address).document("/v1/node/buckets");
            held.path("ordinary").forEach(name -> parts.add(new Part(name.asText(), false)));
            held.path("strong").forEach(name -> parts.add(new Part(name.asText(), true)));
            held.path("configured")
                    .forEach(name -> properties.computeIfAbsent(name.asText(), any::properties));
        }
        return new ClusterExport(any.cluster(), properties, List.copyOf(parts), List.of(), null, 0);
    }

    /** Members learn a cluster's own id one after the other, so ids may differ for a moment. */
    private static void requireSameCluster(ApiClient any, String address)
            throws InterruptedException {
        for (int look = 1; !any.at(address).cluster().equals(any.cluster()); look++) {
            if (look == MOST_LOOKS) {
                throw new ProblemException(
                        "not-exported: from this machine, "
                                + address
                                + " belongs to another cluster");
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    /** Writes the index with that progress. */
    ClusterExport save(Path folder, int wholeParts, @Nullable String lastKey, long length)
            throws IOException {
        List<Long> whole = new ArrayList<>(lengths.subList(0, Math.min(done(), wholeParts)));
        while (whole.size() < wholeParts) {
            whole.add(Files.size(file(folder, whole.size())));
        }
        ClusterExport next = new ClusterExport(cluster, properties, parts, whole, lastKey, length);
        DurableFile.replace(
                folder, INDEX, ByteBuffer.wrap(new JsonMapper().writeValueAsBytes(next)));
        return next;
    }

    /** Numbered, since some file systems take Carts for carts. */
    Path file(Path folder, int part) {
        return folder.resolve(
                (part + 1) + "-" + KeyParameters.encoded(parts.get(part).bucket()) + ".jsonl");
    }

    int done() {
        return lengths.size();
    }

    String title(int part) {
        return "["
                + (part + 1)
                + "/"
                + parts.size()
                + "] "
                + (parts.get(part).strong() ? "strong " : "")
                + parts.get(part).bucket();
    }
}
