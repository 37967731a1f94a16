package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class JvmFlagsTest {

    @Test
    void flagsAreArgumentsBetweenProgramAndClassPath() {
        List<String> commandLine =
                List.of("/jdk/bin/java", "-XX:+UseZGC", "-Xmx512m", "-cp", "a.jar", "Main", "-x");
        assertThat(JvmFlags.extractFlags(commandLine)).containsExactly("-XX:+UseZGC", "-Xmx512m");
    }

    @Test
    void agentAndFlightRecordingFlagsAreOmitted() {
        List<String> commandLine =
                List.of(
                        "java",
                        "-agentlib:jdwp=x",
                        "-javaagent:a.jar",
                        "-XX:StartFlightRecording=x",
                        "-ea",
                        "-cp",
                        "a");
        assertThat(JvmFlags.extractFlags(commandLine)).containsExactly("-ea");
    }

    @Test
    void nonJavaProcessHasNoFlags() {
        assertThat(JvmFlags.extractFlags(List.of("sleep", "10"))).isEmpty();
    }
}
