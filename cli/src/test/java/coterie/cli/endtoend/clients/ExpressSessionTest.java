package coterie.cli.endtoend.clients;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of the sample store for express-session against real nodes. */
@Tag("ci")
class ExpressSessionTest {

    private static final Path SAMPLE = ClientShell.ROOT.resolve("samples/express-session");

    @TempDir private Path directory;

    @Test
    void theStorePassesItsTestsInAnExpressApplication() throws Exception {
        assumeTrue(
                Files.isDirectory(SAMPLE.resolve("node_modules")),
                "run 'npm ci --ignore-scripts' in " + SAMPLE);
        ClientShell shell = new ClientShell(directory, Map.of("SAMPLE", SAMPLE.toString()));
        shell.assertSucceeds(
                """
                client=$PWD/node_modules/coterie-client
                mkdir sample
                cp "$SAMPLE"/*.js "$SAMPLE/package.json" sample
                ln -s "$SAMPLE/node_modules" sample
                cd "$CLIENTS/typescript"
                [[ node_modules/.package-lock.json -nt package-lock.json ]] || npm ci --no-audit --no-fund
                node_modules/.bin/tsc --outDir "$client/dist"
                cp package.json "$client"
                """);
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory.resolve("data"), 3, new SettingSources())) {
            cluster.awaitClusterId().awaitSafe();
            String urls = String.join(",", cluster.localCluster().urls());

            shell.assertSucceeds("cd sample; COTERIE_URL=" + urls + " npm test");
        }
    }
}
