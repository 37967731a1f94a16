package coterie.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the style rules on every Java source of the repository, including tests. */
@Tag("ci")
class TidyTest {
    private static final int MAX_LINE_COLUMNS = 120;
    private static final int MAX_METHOD_LINES = 70;
    private static final int MAX_FILE_LINES = 800;
    private static final int MAX_CYCLE_FILES = 15;
    private static final int MAX_PACKAGE_FILES = 35;

    private static final String CORE_SOURCES =
            "(ring|consensus|storage|cluster|replication|features|node|simulator)/src/.*";

    private static final List<Source> SOURCES = Source.parse(Repository.sources());

    @Test
    void linesAreAtMost120Columns() {
        List<String> violations = new ArrayList<>();
        for (Source source : SOURCES) {
            for (int line = 1; line <= source.lines().size(); line++) {
                String text = source.lines().get(line - 1);
                if (text.codePointCount(0, text.length()) > MAX_LINE_COLUMNS) {
                    violations.add(source.path() + ":" + line + ": " + text.strip());
                }
            }
        }
        assertThat(violations).isEmpty();
    }

    @Test
    void filesAreAtMost800Lines() {
        assertThat(
                        SOURCES.stream()
                                .filter(source -> source.lines().size() > MAX_FILE_LINES)
                                .map(source ->
                                        source.path() + ": " + source.lines().size() + " lines"))
                .isEmpty();
    }

    @Test
    void methodsAreAtMost70Lines() {
        assertThat(
                        SOURCES.stream()
                                .flatMap(source -> source.methods().stream())
                                .filter(method -> method.lineCount() > MAX_METHOD_LINES))
                .isEmpty();
    }

    /** The Java client is exempt, because applications import its classes by name. */
    @Test
    void packagesHaveAtMost35Files() {
        Map<String, Integer> files = new HashMap<>();
        for (Source source : SOURCES) {
            if (source.path().contains("/src/main/") && !source.types().isEmpty()) {
                files.merge(source.packageName(), 1, Integer::sum);
            }
        }
        files.remove("coterie.client");
        assertThat(files)
                .allSatisfy((name, count) ->
                        assertThat(count).as(name).isLessThanOrEqualTo(MAX_PACKAGE_FILES));
    }

    /** Sources are read instead of classes, because the compiler inlines constants. */
    @Test
    void dependencyCyclesHaveAtMost15Files() {
        Map<String, Set<String>> dependencies = new HashMap<>();
        for (Source source : SOURCES) {
            if (source.path().contains("/src/main/") && !source.types().isEmpty()) {
                String name = source.packageName() + "." + source.types().getFirst().name();
                dependencies.put(name, new HashSet<>(source.references()));
            }
        }
        dependencies.values().forEach(used -> used.retainAll(dependencies.keySet()));
        Map<String, Set<String>> reachable = new HashMap<>();
        dependencies.keySet().forEach(file -> reachable.put(file, reachable(file, dependencies)));

        assertThat(
                        dependencies.keySet().stream()
                                .map(file ->
                                        reachable.get(file).stream()
                                                .filter(other ->
                                                        reachable.get(other).contains(file))
                                                .sorted()
                                                .toList())
                                .filter(cycle -> cycle.size() > MAX_CYCLE_FILES)
                                .distinct())
                .isEmpty();
    }

    private static Set<String> reachable(String start, Map<String, Set<String>> dependencies) {
        Set<String> reachable = new HashSet<>();
        Deque<String> pending = new ArrayDeque<>(List.of(start));
        while (!pending.isEmpty()) {
            String file = pending.pop();
            if (reachable.add(file)) {
                pending.addAll(dependencies.get(file));
            }
        }
        return reachable;
    }

    @Test
    void coreModulesHaveNoSynchronizedBlocks() {
        assertThat(
                        SOURCES.stream()
                                .filter(source ->
                                        source.path().matches(CORE_SOURCES)
                                                && !source.path().matches(".*/(lmdb|transport)/.*"))
                                .flatMap(source -> source.synchronizedBlocks().stream()))
                .isEmpty();
    }

    @Test
    void everyPackageHasJavadocAndIsNullMarked() {
        Map<String, Boolean> marked = new HashMap<>();
        Set<String> packages = new TreeSet<>();
        for (Source source : SOURCES) {
            packages.add(source.packageName());
            if (source.path().endsWith("/package-info.java")) {
                String text = String.join("\n", source.lines());
                marked.put(
                        source.packageName(),
                        text.startsWith("/**") && text.contains("\n@NullMarked\n"));
            }
        }
        assertThat(packages).allMatch(name -> marked.getOrDefault(name, false));
    }
}
