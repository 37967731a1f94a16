package coterie.cli.transfer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MappingIterator;
import tools.jackson.databind.json.JsonMapper;

/** Finds the data files in a local copy of a DynamoDB export, and checks that it is complete. */
final class TableExportFiles {

    private static final String MANIFEST = "manifest-files.json";
    private static final String SUMMARY = "manifest-summary.json";
    private static final String SUFFIX = ".json.gz";

    /** A file to import, with its number of items if a manifest gives it. */
    record ItemFile(Path path, OptionalLong itemCount) {}

    private TableExportFiles() {}

    /** The file itself, or the data files below a directory. */
    static List<ItemFile> of(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return List.of(itemFile(path, OptionalLong.empty()));
        }
        List<Path> allFiles;
        try (Stream<Path> walk = Files.walk(path, FileVisitOption.FOLLOW_LINKS)) {
            allFiles = walk.filter(Files::isRegularFile).sorted().toList();
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        }
        List<Path> manifests = allFiles.stream().filter(file -> file.endsWith(MANIFEST)).toList();
        if (manifests.size() > 1) {
            throw new IOException("it contains " + manifests.size() + " exports; name one of them");
        }
        List<Path> files =
                allFiles.stream().filter(file -> file.toString().endsWith(SUFFIX)).toList();
        if (files.isEmpty()) {
            throw new IOException(
                    "it has no *"
                            + SUFFIX
                            + " files of a full export in DynamoDB JSON;"
                            + " to import uncompressed files or scans, name the files");
        }
        Path manifest = manifests.isEmpty() ? manifestBeside(path) : manifests.getFirst();
        List<ItemFile> listed = listedIn(manifest);
        requireCompleteManifest(manifest, listed, files);
        return listed;
    }

    /** Finds the manifest when only the export's directory of data files was named. */
    private static Path manifestBeside(Path path) throws IOException {
        Path directory = path.toRealPath();
        Path manifest = directory.resolveSibling(MANIFEST);
        if (!directory.endsWith("data") || !Files.isRegularFile(manifest)) {
            throw new IOException(
                    "it has no "
                            + MANIFEST
                            + ", so the export may be incomplete; download the manifest,"
                            + " or name the data files to import them unchecked");
        }
        return manifest;
    }

    private static List<ItemFile> listedIn(Path manifest) throws IOException {
        List<ItemFile> files = new ArrayList<>();
        for (JsonNode entry : entries(manifest)) {
            String key = entry.path("dataFileS3Key").asString("");
            Path file =
                    manifest.resolveSibling("data")
                            .resolve(key.substring(key.lastIndexOf('/') + 1));
            if (!Files.isRegularFile(file)) {
                throw new IOException(
                        MANIFEST
                                + " lists "
                                + file
                                + ", which is missing; download it, or name the data files to import the rest");
            }
            files.add(itemFile(file, itemCount(entry)));
        }
        return files;
    }

    /**
     * Rejects a zero-length gzip file as a failed download, because even one without items has a
     * header.
     */
    private static ItemFile itemFile(Path file, OptionalLong itemCount) throws IOException {
        if (file.toString().endsWith(".gz")
                && Files.isRegularFile(file)
                && Files.size(file) == 0
                && !itemCount.equals(OptionalLong.of(0))) {
            throw new IOException(file + " is empty; download it again");
        }
        return new ItemFile(file, itemCount);
    }

    /** A manifest that is truncated at the end of a line is still valid JSON. */
    private static void requireCompleteManifest(
            Path manifest, List<ItemFile> listed, List<Path> present) throws IOException {
        Path summary = manifest.resolveSibling(SUMMARY);
        List<JsonNode> totals = Files.exists(summary) ? entries(summary) : List.of();
        OptionalLong total = totals.isEmpty() ? OptionalLong.empty() : itemCount(totals.getFirst());
        if (total.isPresent()) {
            long itemCount = listed.stream().mapToLong(file -> file.itemCount().orElse(0)).sum();
            if (itemCount != total.getAsLong()) {
                throw new IOException(
                        "%s lists %s items, but %s counts %s; download both again"
                                .formatted(MANIFEST, itemCount, SUMMARY, total.getAsLong()));
            }
            return;
        }
        Set<Path> names =
                listed.stream().map(file -> file.path().getFileName()).collect(Collectors.toSet());
        for (Path file : present) {
            if (!names.contains(file.getFileName()) && !Files.isHidden(file)) {
                throw new IOException(
                        MANIFEST
                                + " does not list "
                                + file
                                + "; download the manifest again, or remove that file");
            }
        }
    }

    private static OptionalLong itemCount(JsonNode entry) {
        return entry.has("itemCount")
                ? OptionalLong.of(entry.path("itemCount").asLong(0))
                : OptionalLong.empty();
    }

    private static List<JsonNode> entries(Path manifest) throws IOException {
        try (MappingIterator<JsonNode> entries =
                JsonMapper.shared()
                        .readerFor(JsonNode.class)
                        .readValues(Files.readAllBytes(manifest))) {
            return entries.readAll();
        } catch (JacksonException e) {
            throw new IOException(manifest + " is corrupt; download it again", e);
        }
    }
}
