package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.ArchivedClasses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/** Runs scripts in a directory outside the checkout, where it can install the clients' packages. */
record ClientShell(Path directory, Map<String, String> variables) {

    static final Path ROOT = Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    static final String PYTHON =
            Objects.requireNonNullElse(System.getenv("PYTHON"), "/usr/bin/python3");

    /** Installs the clients' packages, and copies their test programs. */
    static final String INSTALL =
            """
            "$CLIENTS/build" packages
            cp "$CLIENTS"/python/test/*.py "$CLIENTS"/typescript/test/*.ts .
            "$PYTHON" -m pip install --quiet --no-index --no-deps --target site packages/*.whl
            test -f site/coterie/py.typed
            echo '{"type":"module"}' >package.json
            npm install --offline --no-audit --no-fund ./packages/*.tgz
            """;

    private static final String FUNCTIONS =
            """
            tsc() {
                tools=$CLIENTS/typescript/node_modules
                "$tools/.bin/tsc" --strict --module nodenext --skipLibCheck \\
                    --typeRoots "$tools/@types" --types node "$@"
            }
            """;

    void assumeToolsAreInstalled() throws IOException, InterruptedException {
        String check =
                "command -v npm; command -v openssl; \"$PYTHON\" -c 'import aiohttp, anyio, build, pip, pytest, wheel'";
        assumeTrue(
                System.getenv("CI") != null || command(check).start().waitFor() == 0,
                "npm, openssl or a Python package is not installed");
    }

    ProcessBuilder command(String script) {
        ProcessBuilder builder =
                new ProcessBuilder("bash", "-ec", FUNCTIONS + script).directory(directory.toFile());
        Map<String, String> environment = builder.environment();
        environment.put("CLIENTS", ROOT + "/clients");
        environment.put("JAVA", System.getProperty("java.home") + "/bin/java");
        environment.put("PYTHON", PYTHON);
        environment.put("PYTHONPATH", "site");
        environment.put("COTERIE_CLASSPATH", ArchivedClasses.CLASS_PATH);
        environment.put("COTERIE_JAVA_OPTS", String.join(" ", ArchivedClasses.QUICK_START_FLAGS));
        environment.putAll(variables);
        return builder;
    }

    void assertSucceeds(String script) {
        try {
            Process process = command(script).redirectErrorStream(true).start();
            String output =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.onExit().join().exitValue()).as("%s%n%s", script, output).isZero();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
