package coterie.simulator.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plants the faults of {@code planted-faults.txt} in a copy of the source, and expects a given test
 * to find each. They share one copy, in which a system property selects the fault, because loading
 * the classes of a whole cluster for each would take longer than the tests.
 */
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SourceFaultsTest {
    private static final String PROPERTY = "coterie.planted.fault";

    private ClassLoader faultyClasses;

    /** Replaces an expression in one file, ignoring white space. */
    record Fault(
            String name,
            String file,
            String testClass,
            String testMethod,
            String original,
            String faulty) {

        static Fault parse(String block) {
            List<String> lines = block.lines().toList();
            String[] header = lines.getFirst().split("[ #]", -1);
            return new Fault(
                    header[0],
                    header[1],
                    header[2],
                    header[3],
                    lines.get(1).substring(2),
                    lines.get(2).substring(2));
        }

        Path plant(Path copy) throws IOException {
            String module = file.substring(0, file.indexOf('/'));
            Path source = Path.of("..", module, "src/main/java/coterie", file + ".java");
            Path target = copy.resolve(source.getFileName());
            String pattern =
                    original.replace(" ", "")
                            .chars()
                            .mapToObj(c -> Pattern.quote(Character.toString(c)))
                            .collect(Collectors.joining("\\s*"));
            Matcher matcher =
                    Pattern.compile(pattern)
                            .matcher(Files.readString(Files.exists(target) ? target : source));
            assertThat(matcher.results()).as("occurrences of %s in %s", original, file).hasSize(1);
            String choice =
                    "(\"%s\".equals(System.getProperty(\"%s\")) ? (%s) : (%s))"
                            .formatted(name, PROPERTY, faulty, original);
            return Files.writeString(
                    target, matcher.replaceFirst(Matcher.quoteReplacement(choice)));
        }

        @Override
        public String toString() {
            return name;
        }
    }

    static List<Fault> faults() throws IOException {
        String text = Files.readString(Path.of("src/test/resources/planted-faults.txt"));
        return Stream.of(text.split("\n\n")).skip(1).map(Fault::parse).toList();
    }

    @BeforeAll
    void plantAll(@TempDir Path copy) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", copy.toString()));
        for (Fault fault : faults()) {
            arguments.add(fault.plant(copy).toString());
        }
        assertThat(
                        ToolProvider.getSystemJavaCompiler()
                                .run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        faultyClasses = new CopyLoader(copy);
    }

    @AfterEach
    void deselectFault() {
        System.clearProperty(PROPERTY);
    }

    @ParameterizedTest
    @MethodSource("faults")
    void theFaultIsFound(Fault fault) throws ReflectiveOperationException {
        String prefix = fault.testClass().contains(".") ? "" : "coterie.simulator.cluster.";
        Class<?> testClass = faultyClasses.loadClass(prefix + fault.testClass());
        Constructor<?> constructor = testClass.getDeclaredConstructor();
        Method testMethod = testClass.getDeclaredMethod(fault.testMethod());
        constructor.setAccessible(true);
        testMethod.setAccessible(true);
        System.setProperty(PROPERTY, fault.name());
        Object test = constructor.newInstance();

        assertThatThrownBy(() -> testMethod.invoke(test), "%s", fault)
                .cause()
                .isInstanceOf(AssertionError.class);
    }

    /** Loads all of Coterie's classes again, and prefers the changed ones. */
    private static final class CopyLoader extends ClassLoader {
        private final Path copy;

        CopyLoader(Path copy) {
            this.copy = copy;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith("coterie.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            String file = name.replace('.', '/') + ".class";
            Path changed = copy.resolve(file);
            try (InputStream in =
                    Files.exists(changed)
                            ? Files.newInputStream(changed)
                            : getResourceAsStream(file)) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
