package coterie.cli.endtoend.clients;

import static coterie.cli.endtoend.clients.ClientScenariosTest.JAVA_GUIDE;
import static coterie.cli.endtoend.clients.ClientScenariosTest.PYTHON_GUIDE;
import static coterie.cli.endtoend.clients.ClientScenariosTest.TYPESCRIPT_GUIDE;
import static coterie.cli.endtoend.clients.ClientScenariosTest.scenariosOf;
import static java.util.stream.Collectors.joining;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import coterie.client.Coterie;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** The JVM in which {@link ReleasedTests} runs one release's tests with one set of clients. */
public final class ReleasedTestRun implements InvocationInterceptor {

    static final String TODAY = "today";
    static final String OWN = "own";

    /** The classes that use nodes. Those of the module {@code client} use only mocks. */
    static final List<String> NODE_TESTS =
            List.of("JavaClientTest", "DirectRoutingTest", "ClientScenariosTest");

    /** These use no node, or start a Java program with today's client. */
    private static final Set<String> ONLY_WITH_TODAYS_CLIENTS =
            Set.of(
                    "theGuidesCommandsInstallThePackagesWithTheProjectsVersion",
                    "theExamplesOfErrorHandlingRecognizeEachOutcome",
                    "everyExampleOfTheJavaGuideRunsAsJava17",
                    "theFirstProgramOfTheGuideRunsAsJava17",
                    "theExampleOfTheReadmeRunsAsJava17");

    static final String JAVA_TESTS = "cli/src/test/java/coterie/cli/endtoend/clients/";
    private static final String JAVA_UNIT_TESTS = "client/src/test/java/coterie/client/";
    private static final String PYTHON_TESTS = "clients/python/test/";
    private static final String TYPESCRIPT_TESTS = "clients/typescript/test/";
    private static final int STACK_TRACE_LINES = 12;

    // Static, because JUnit creates the interceptor.
    private static final Set<Exclusion> exclusions = ConcurrentHashMap.newKeySet();
    private static final Set<Exclusion> matched = ConcurrentHashMap.newKeySet();
    private static ReleasedSources sources;
    private static Path checkout;
    private static boolean hasOwnClients;

    /** Takes today's checkout, the release's version, and {@link #TODAY} or {@link #OWN}. */
    public static void main(String[] arguments) throws IOException {
        checkout = Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
        sources = new ReleasedSources(checkout, Path.of(arguments[0]));
        hasOwnClients = arguments[2].equals(OWN);
        for (Exclusion exclusion : Exclusion.readAll(sources.today())) {
            if (exclusion.appliesTo(arguments[1], arguments[2])
                    && !exclusion.disableInProgram(checkout)) {
                exclusions.add(exclusion);
            }
        }
        Path services = Files.createDirectories(checkout.resolve("tests/META-INF/services"));
        Files.writeString(
                services.resolve(Extension.class.getName()), ReleasedTestRun.class.getName());
        Thread.currentThread().setContextClassLoader(releasedClassesFirst());

        String run = arguments[1] + " " + arguments[2];
        boolean hasPassed = hasOwnClients || passes(run, unitTests(), true);
        for (String name : NODE_TESTS) {
            String test = ReleasedTestRun.class.getPackageName() + "." + name;
            hasPassed &= passes(run + " " + name, List.of(test), false);
        }
        exclusions.removeAll(matched);
        exclusions.forEach(exclusion -> System.out.println(exclusion + " matches no test"));
        System.exit(hasPassed && exclusions.isEmpty() ? 0 : 1);
    }

    private static List<String> unitTests() throws IOException {
        try (Stream<Path> files = Files.list(checkout.resolve("tests/coterie/client"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith("Test.class"))
                    .map(name -> "coterie.client." + name.replace(".class", ""))
                    .toList();
        }
    }

    /** Today's nodes and commands stay on the class path, and keep today's client. */
    private static ClassLoader releasedClassesFirst() throws IOException {
        URL client =
                hasOwnClients
                        ? checkout.resolve("own-client").toUri().toURL()
                        : Coterie.class.getProtectionDomain().getCodeSource().getLocation();
        return new URLClassLoader(new URL[] {checkout.resolve("tests").toUri().toURL(), client}) {
            @Override
            protected synchronized Class<?> loadClass(String name, boolean resolve)
                    throws ClassNotFoundException {
                return findLoadedClass(name) == null
                                && findResource(name.replace('.', '/') + ".class") != null
                        ? findClass(name)
                        : super.loadClass(name, resolve);
            }
        };
    }

    private static boolean passes(String run, List<String> classes, boolean isConcurrent) {
        String prefix = "junit.jupiter.execution.";
        LauncherDiscoveryRequestBuilder request =
                LauncherDiscoveryRequestBuilder.request()
                        .filters(TagFilter.excludeTags("long"))
                        .configurationParameter(
                                "junit.jupiter.extensions.autodetection.enabled", "true")
                        .configurationParameter(prefix + "timeout.default", "5m")
                        .configurationParameter(prefix + "parallel.enabled", "" + isConcurrent)
                        .configurationParameter(
                                prefix + "parallel.mode.classes.default", "concurrent")
                        .configurationParameter(
                                prefix + "parallel.config.executor-service", "worker_thread_pool");
        classes.forEach(name -> request.selectors(selectClass(name)));
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);

        TestExecutionSummary summary = listener.getSummary();
        summary.printFailuresTo(
                new PrintWriter(System.out, true, System.out.charset()), STACK_TRACE_LINES);
        System.out.println(
                "%s: %s of %s tests passed or were left out, in %s s"
                        .formatted(
                                run,
                                summary.getTestsSucceededCount(),
                                summary.getTestsStartedCount(),
                                (summary.getTimeFinished() - summary.getTimeStarted()) / 1000));
        return summary.getTotalFailureCount() == 0
                && summary.getTestsAbortedCount() == 0
                && summary.getTestsSucceededCount() > 0;
    }

    @Override
    public void interceptTestMethod(
            Invocation<@Nullable Void> invocation,
            ReflectiveInvocationContext<Method> call,
            ExtensionContext context)
            throws Throwable {
        String test = call.getTargetClass().getSimpleName() + "." + call.getExecutable().getName();
        List<Exclusion> matches =
                exclusions.stream()
                        .filter(exclusion ->
                                exclusion.test().equals(test)
                                        && context.getDisplayName().contains(exclusion.title()))
                        .toList();
        matched.addAll(matches);
        if (matches.isEmpty() && canDiffer(call)) {
            invocation.proceed();
        } else {
            invocation.skip();
        }
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<@Nullable Void> invocation,
            ReflectiveInvocationContext<Method> call,
            ExtensionContext context)
            throws Throwable {
        interceptTestMethod(invocation, call, context);
    }

    /**
     * With a release's own clients, a test without nodes runs none of today's code. With today's
     * clients, an unchanged test only repeats what today's build runs.
     */
    private static boolean canDiffer(ReflectiveInvocationContext<Method> call) throws IOException {
        String testClass = call.getTargetClass().getSimpleName();
        String method = call.getExecutable().getName();
        if (method.equals("everyClientPasses")) {
            return scenarioCanDiffer((List<?>) call.getArguments().getFirst());
        }
        if (method.equals("aClientsOwnTestsPass")) {
            String name = call.getArguments().getFirst().toString().replace(".js", ".ts");
            String program = (name.endsWith(".py") ? PYTHON_TESTS : TYPESCRIPT_TESTS) + name;
            return hasOwnClients
                    ? Files.readString(checkout.resolve(program)).contains("NODES")
                    : sources.hasChanged(program);
        }
        if (hasOwnClients) {
            return !ONLY_WITH_TODAYS_CLIENTS.contains(method);
        }
        if (testClass.equals("ClientScenariosTest")) {
            return sources.testHasChanged(JAVA_TESTS + testClass + ".java", method)
                    || inputHasChanged(method);
        }
        String directory = NODE_TESTS.contains(testClass) ? JAVA_TESTS : JAVA_UNIT_TESTS;
        return ONLY_WITH_TODAYS_CLIENTS.contains(method)
                || sources.hasChanged(directory + testClass + ".java");
    }

    /** The other tests of the scenarios' class run further files. */
    private static boolean inputHasChanged(String method) throws IOException {
        return switch (method) {
            case "thePythonClientWorksAfterAFork" -> sources.hasChanged(PYTHON_TESTS + "forks.py");
            case "thePytestFixturesRunACluster" ->
                    sources.hasChanged(PYTHON_TESTS + "test_fixture.py");
            case "theGuidesCommandsInstallThePackagesWithTheProjectsVersion" ->
                    sources.hasChanged(PYTHON_GUIDE, TYPESCRIPT_GUIDE);
            case "everyExampleOfThePythonGuideRuns" -> sources.hasChanged(PYTHON_GUIDE);
            case "everyExampleOfTheTypeScriptGuideRuns" -> sources.hasChanged(TYPESCRIPT_GUIDE);
            case "everyExampleOfTheJavaGuideRunsAsJava17" -> sources.hasChanged(JAVA_GUIDE);
            case "theExamplesOfErrorHandlingRecognizeEachOutcome" ->
                    sources.hasChanged("docs/clients.md");
            default -> true;
        };
    }

    private static boolean scenarioCanDiffer(List<?> steps) throws IOException {
        String text = steps.stream().map(Object::toString).collect(joining("\n", "\n", "\n"));
        if (hasOwnClients) {
            return !text.startsWith("\nmock ") || text.contains("$NODE");
        }
        if (scenariosOf(sources.today()).noneMatch(todays -> todays.getPayload().equals(steps))) {
            return true;
        }
        // The slow scenarios with faults repeat steps with which the others test the drivers.
        return !text.contains("\nduring ")
                && sources.hasChanged(
                        JAVA_TESTS + "JavaDriver.java",
                        PYTHON_TESTS + "driver.py",
                        TYPESCRIPT_TESTS + "driver.ts");
    }
}
