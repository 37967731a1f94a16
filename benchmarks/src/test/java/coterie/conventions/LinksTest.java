package coterie.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the links and references in the documentation and the sources resolve. */
@Tag("ci")
class LinksTest {

    /** Matches a documentation path, unless it is part of a URL. */
    private static final Pattern DOCS_PATH =
            Pattern.compile("(?<![\\w./-])docs/[\\w./-]*\\w(#[\\w-]+)?");

    /** Where the Debian package puts the manual's directory. */
    private static final String INSTALLED = "/usr/share/coterie/";

    private static final Pattern TEST_NAME = Pattern.compile("`([A-Z]\\w*Test)`");

    private static final Pattern LINKED_NAME =
            Pattern.compile("(?:\\{@link(?:plain)?|\\{@value|@see|@throws) +([\\w.#]+)");
    private static final Pattern NAME_AS_CODE = Pattern.compile("\\{@code +([\\w.#]+)[}(]");

    /** What comments show as code, but is no package or type of Coterie and occurs in no code. */
    private static final Pattern OTHER_NAME =
            Pattern.compile(
                    "CLOCK_\\w+|(Get|Put|Delete)Object|EventSource|coterie\\.(collected|lives)");

    /** Matches a path that begins at the top of the repository, or leads to a page or source. */
    private static final Pattern FILE_PATH =
            Pattern.compile(
                    "(?<![\\w./:-])((?:%s|clients|docs|packaging|samples|\\.ci)/[\\w./-]*\\w"
                                    .formatted(String.join("|", Repository.MODULES))
                            + "|[\\w./-]*\\w\\.md\\b|\\w[\\w.-]*/[\\w./-]*\\.(?:java|sh|py|ts)\\b)");

    private static final List<CommentedSource> SOURCES =
            Repository.sources().stream().map(CommentedSource::read).toList();

    /** The directories outside the modules' sources whose files are shipped. */
    private static final List<String> PACKAGED =
            List.of(
                    "packaging/debian",
                    "packaging/kubernetes",
                    "packaging/launcher",
                    "packaging/monitoring");

    private static final List<Page> PAGES = Page.all();

    @Test
    void everyRelativeLinkResolvesToFileAndHeading() {
        List<String> broken = new ArrayList<>();
        for (Page page : PAGES) {
            for (String link : page.links()) {
                if (!link.matches("[a-z]+:.*") && !targetExists(page.path(), link)) {
                    broken.add(Repository.ROOT.relativize(page.path()) + ": " + link);
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void everyPageMentionedInSourcesExists() throws IOException {
        List<Path> files = new ArrayList<>(Repository.sources());
        files.add(Repository.ROOT.resolve("coterie"));
        files.add(Repository.ROOT.resolve("pom.xml"));
        files.add(Repository.ROOT.resolve("compose.yaml"));
        for (String module : Repository.MODULES) {
            files.add(Repository.ROOT.resolve(module).resolve("pom.xml"));
            files.addAll(filesIn(module + "/src/main/resources"));
        }
        for (String directory : PACKAGED) {
            assertThat(Repository.ROOT.resolve(directory)).isDirectory();
            files.addAll(filesIn(directory));
        }
        List<String> broken = new ArrayList<>();
        for (Path file : files) {
            Matcher mention =
                    DOCS_PATH.matcher(
                            Files.readString(file, StandardCharsets.ISO_8859_1)
                                    .replace(INSTALLED, ""));
            while (mention.find()) {
                if (!targetExists(Repository.ROOT.resolve("README.md"), mention.group())) {
                    broken.add(Repository.ROOT.relativize(file) + ": " + mention.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void everyTestMentionedInDocumentationExists() {
        Set<String> tests =
                Repository.sources().stream()
                        .map(source -> source.getFileName().toString().replace(".java", ""))
                        .collect(Collectors.toSet());
        List<String> missing = new ArrayList<>();
        for (Page page : PAGES) {
            Matcher mention = TEST_NAME.matcher(page.text());
            while (mention.find()) {
                if (!tests.contains(mention.group(1))) {
                    missing.add(Repository.ROOT.relativize(page.path()) + ": " + mention.group(1));
                }
            }
        }
        assertThat(missing).isEmpty();
    }

    @Test
    void everyNameMentionedInCommentsExists() {
        Names names = new Names(SOURCES);
        assertThat(unresolved(LINKED_NAME, (source, name) -> names.exists(name, source, true)))
                .as("links to what is missing or not imported")
                .isEmpty();
        BiPredicate<CommentedSource, String> exists =
                (source, name) ->
                        OTHER_NAME.matcher(name).matches() || names.exists(name, source, false);
        assertThat(unresolved(NAME_AS_CODE, exists)).isEmpty();
    }

    @Test
    void everyPathMentionedInCommentsExists() {
        assertThat(unresolved(FILE_PATH, (_, path) -> isInRepository(path))).isEmpty();
    }

    /** Comments name the manual's pages without their directory, too. */
    private static boolean isInRepository(String path) {
        return Files.exists(Repository.ROOT.resolve(path))
                || Files.exists(Repository.ROOT.resolve("docs").resolve(path));
    }

    private static List<String> unresolved(
            Pattern pattern, BiPredicate<CommentedSource, String> resolves) {
        List<String> broken = new ArrayList<>();
        for (CommentedSource source : SOURCES) {
            source.mentions(pattern)
                    .filter(mention -> !resolves.test(source, mention))
                    .map(mention -> Repository.ROOT.relativize(source.path()) + ": " + mention)
                    .forEach(broken::add);
        }
        return broken;
    }

    private static List<Path> filesIn(String directory) throws IOException {
        Path path = Repository.ROOT.resolve(directory);
        if (!Files.isDirectory(path)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(path)) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private static boolean targetExists(Path from, String link) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? from : from.resolveSibling(parts[0]).normalize();
        if (parts.length == 1) {
            return Files.exists(target);
        }
        return PAGES.stream()
                .filter(page -> page.path().equals(target))
                .anyMatch(page -> page.anchors().contains(parts[1]));
    }

    /** A page in Markdown. */
    private record Page(Path path, String text) {

        private static final Pattern CODE =
                Pattern.compile("(?m)^```(?s:.*?)^```|^ {4}.*$|`[^`\n]+`");
        private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
        private static final Pattern REFERENCE = Pattern.compile("(?m)^\\[[^\\]]*\\]: +(\\S+)$");
        private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?) *$");
        private static final Pattern HTML_ANCHOR = Pattern.compile("<a id=\"([^\"]+)\"></a>");

        /**
         * Returns all pages that are reachable by links from the top-level pages. It does not list
         * directories, which may hold a user's own files.
         */
        static List<Page> all() {
            Map<Path, Page> pages = new TreeMap<>();
            for (String start : List.of("README.md", "CHANGELOG.md", "samples/README.md")) {
                collect(Repository.ROOT.resolve(start), pages);
            }
            return List.copyOf(pages.values());
        }

        private static void collect(Path path, Map<Path, Page> pages) {
            Page page;
            try {
                page = new Page(path, Files.readString(path));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            pages.put(path, page);
            for (String link : page.links()) {
                Path target = path.resolveSibling(link.split("#", 2)[0]).normalize();
                if (target.toString().endsWith(".md")
                        && Files.isRegularFile(target)
                        && !pages.containsKey(target)) {
                    collect(target, pages);
                }
            }
        }

        /** Returns the targets of the page's links, ignoring code blocks and code spans. */
        List<String> links() {
            String prose = CODE.matcher(text).replaceAll("");
            return Stream.of(LINK, REFERENCE)
                    .flatMap(pattern -> pattern.matcher(prose).results())
                    .map(link -> link.group(1))
                    .toList();
        }

        /** Returns the page's HTML anchors, and those that GitHub generates for its headings. */
        Set<String> anchors() {
            return Stream.concat(
                            HEADING.matcher(text)
                                    .results()
                                    .map(heading -> anchor(heading.group(1))),
                            HTML_ANCHOR.matcher(text).results().map(anchor -> anchor.group(1)))
                    .collect(Collectors.toSet());
        }

        private static String anchor(String heading) {
            return LINK.matcher(heading)
                    .replaceAll("")
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N} _-]", "")
                    .replace(' ', '-');
        }
    }
}
