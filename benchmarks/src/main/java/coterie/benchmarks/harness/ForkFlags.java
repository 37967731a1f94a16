package coterie.benchmarks.harness;

/** The JVM flags that nodes need, which a fork of {@code benchmarks.jar} does not inherit. */
public final class ForkFlags {

    public static final String OPEN_NIO = "--add-opens=java.base/java.nio=ALL-UNNAMED";
    public static final String EXPORT_NIO = "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED";
    public static final String NATIVE = "--enable-native-access=ALL-UNNAMED";
    public static final String UNSAFE = "--sun-misc-unsafe-memory-access=allow";

    /** See SECURITY.md. It applies to every JDK, because an annotation takes only constants. */
    public static final String NO_BASE64_INTRINSICS = "-XX:-UseBASE64Intrinsics";

    private ForkFlags() {}
}
