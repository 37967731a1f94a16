package coterie.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the launcher on fake systems, to check which JDK it finds or tells the user to install. */
@Tag("ci")
class JavaDiscoveryTest {

    @TempDir private Path directory;

    /** Copies the launcher with its search paths made relative, which hides this machine's JDKs. */
    private Shell systemWithoutJdk() throws Exception {
        Files.writeString(
                directory.resolve("coterie"),
                Files.readString(Shell.ROOT.resolve("coterie"))
                        .replaceAll(" /(usr|opt|home|Library)/", " $1/"));
        Shell shell = new Shell(directory);
        shell.run("chmod +x coterie; mkdir packaging; cp -R \"$SOURCES/launcher\" packaging");
        return shell.withOnlyPrograms("cat chmod dirname grep mkdir sed")
                .with("HOME", "user")
                .with("JAVA_HOME", "jdk");
    }

    private static void installJdk(Shell shell, String home, String version) throws Exception {
        shell.with("JDK", home)
                .with("RELEASE", "JAVA_VERSION=\"" + version + "\"")
                .run(
                        """
                        mkdir -p "$JDK/bin"
                        echo "$RELEASE" >"$JDK/release"
                        : >"$JDK/bin/java" 2>"$JDK/bin/javac"
                        chmod +x "$JDK"/bin/*
                        """);
    }

    private static String outputOfFailedStart(Shell shell) throws Exception {
        return shell.run("./coterie dev || status=$?; [ \"$status\" = 2 ]");
    }

    @ParameterizedTest
    @CsvSource({
        "jdk, 25",
        "jdk, 26.0.1",
        "usr/lib/jvm/next, 30-ea",
        "opt/homebrew/opt/openjdk/libexec/openjdk.jdk/Contents/Home, 26",
        "usr/local/opt/openjdk@25/libexec/openjdk.jdk/Contents/Home, 25.0.1",
        "home/linuxbrew/.linuxbrew/opt/openjdk/libexec, 25.0.1",
        "my brew/opt/openjdk/libexec, 25.0.1"
    })
    void findsJdk25OrLaterAndSkipsOlderOnes(String home, String version) throws Exception {
        Shell shell = systemWithoutJdk().with("HOMEBREW_PREFIX", "my brew");
        installJdk(shell, "jdk", "24.0.2");
        installJdk(shell, "usr/lib/jvm/legacy", "1.8.0_252");
        installJdk(shell, home, version);

        assertThat(shell.run("./coterie --java-home")).isEqualTo(home + "\n");
    }

    @Test
    void saysHowToInstallAMissingJdkOrMaven() throws Exception {
        Shell shell = systemWithoutJdk();

        assertThat(outputOfFailedStart(shell))
                .startsWith("coterie: Java 25 or later was not found.")
                .contains("sudo apt-get install openjdk-25-jdk-headless");
        installJdk(shell, "jdk", "25");
        assertThat(outputOfFailedStart(shell))
                .startsWith("coterie: there is no mvn")
                .contains("Maven 3.10", "sdk install maven");
    }

    @Test
    void pointsWindowsUsersToWsl() throws Exception {
        assertThat(outputOfFailedStart(systemWithoutJdk().with("OS", "Windows_NT")))
                .contains("wsl --install");
    }
}
