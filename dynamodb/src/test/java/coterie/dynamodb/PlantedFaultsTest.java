package coterie.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plants one fault at a time in a copy of the source, and expects a given test of {@link
 * StoreRulesTest} to fail. This keeps fault switches out of production code.
 */
@Tag("ci")
class PlantedFaultsTest {
    private static final Path SOURCES = Path.of("src/main/java/coterie/dynamodb");

    /** Replaces code in one file, ignoring white space. */
    record Fault(String name, String file, String testMethod, String original, String faulty) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Fault> faults() throws IOException {
        return Stream.of(
                        Files.readString(Path.of("src/test/resources/planted-faults.txt"))
                                .split("\n\n"))
                .skip(1)
                .map(block -> {
                    List<String> lines = block.lines().toList();
                    String[] header = lines.getFirst().split(" ", -1);
                    return new Fault(
                            header[0],
                            header[1] + ".java",
                            header[2],
                            lines.get(1).substring(2),
                            lines.get(2).substring(2));
                });
    }

    @ParameterizedTest
    @MethodSource("faults")
    void theFaultIsFound(Fault fault, @TempDir Path classes) throws Exception {
        String pattern =
                fault.original()
                        .replace(" ", "")
                        .chars()
                        .mapToObj(c -> Pattern.quote(Character.toString(c)))
                        .collect(Collectors.joining("\\s*"));
        Path source = SOURCES.resolve(fault.file());
        Matcher matcher = Pattern.compile(pattern).matcher(Files.readString(source));
        assertThat(matcher.results()).as("occurrences of %s", fault.original()).hasSize(1);
        Path changed =
                Files.writeString(
                        classes.resolve(source.getFileName()),
                        matcher.replaceFirst(Matcher.quoteReplacement(fault.faulty())));
        assertThat(
                        ToolProvider.getSystemJavaCompiler()
                                .run(
                                        null,
                                        null,
                                        null,
                                        "-proc:none",
                                        "-d",
                                        classes.toString(),
                                        changed.toString()))
                .isZero();

        try (URLClassLoader loader =
                new URLClassLoader(
                        new URL[] {
                            classes.toUri().toURL(),
                            locationOf(DynamoDb.class),
                            locationOf(getClass())
                        },
                        new ModuleHidingClassLoader())) {
            Class<?> testClass = loader.loadClass(StoreRulesTest.class.getName());
            Constructor<?> constructor = testClass.getDeclaredConstructor();
            Method testMethod = testClass.getDeclaredMethod(fault.testMethod());
            constructor.setAccessible(true);
            testMethod.setAccessible(true);
            Object test = constructor.newInstance();
            assertThatThrownBy(() -> testMethod.invoke(test))
                    .cause()
                    .isInstanceOf(AssertionError.class)
                    .hasMessageNotContaining("Internal error");
        }
    }

    private static URL locationOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    /** Hides this module's classes, so that they are loaded again. */
    private static final class ModuleHidingClassLoader extends ClassLoader {
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("coterie.dynamodb.")) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }
    }
}
