package coterie.benchmarks.load;

import java.util.ArrayList;
import java.util.List;

/** Runs Coterie from the test class path, like {@code ./coterie} but without building it first. */
public final class ClassPathLauncher {

    private ClassPathLauncher() {}

    public static List<String> command() {
        List<String> command = new ArrayList<>();
        command.add(ProcessHandle.current().info().command().orElseThrow());
        command.addAll(
                List.of(
                        "--add-opens=java.base/java.nio=ALL-UNNAMED",
                        "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-Dcoterie.internal.timeout-ms=30000",
                        "-Xmx256m",
                        "-XX:-UseBASE64Intrinsics",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Xlog:disable",
                        "-Xlog:all=error:stderr",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "coterie.cli.Main"));
        return command;
    }
}
