package coterie.conventions;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import coterie.storage.version.DotList;
import java.nio.Buffer;
import java.util.Collection;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the core modules, the property-test fixtures and the simulator are deterministic.
 * They must receive time, randomness, threads and I/O as parameters, or a run could not be replayed
 * from its seed.
 */
@Tag("ci")
class PurityTest {
    private static final String[] IO_PACKAGES = {
        "coterie.storage.lmdb..", "coterie.cluster.transport.."
    };

    private static final String[] SHARED_STATE_PACKAGES = {
        "coterie.storage.core..", "coterie.storage.memory"
    };

    private static final String ALLOWED_CONCURRENCY_TYPES =
            "java\\.util\\.concurrent\\."
                    + "(Concurrent.*|LinkedBlockingQueue|atomic\\..*|locks\\.(Reentrant|Stamped)Lock.*)";

    private static final JavaClasses CORE_CLASSES = Repository.deterministicClasses();

    @Test
    void coreReadsNoSystemClock() {
        noCoreClasses()
                .should()
                .callMethodWhere(calls(System.class, "currentTimeMillis|nanoTime"))
                .orShould()
                .callMethodWhere(
                        target(owner(JavaClass.Predicates.resideInAPackage("java.time..")))
                                .and(target(nameMatching("now|system.*|tick.*"))))
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.Timer")
                .check(CORE_CLASSES);
    }

    @Test
    void coreUsesNoUnseededRandomness() {
        noCoreClasses()
                .should()
                .dependOnClassesThat(assignableTo(java.util.Random.class))
                .orShould()
                .callMethodWhere(calls(Math.class, "random"))
                .orShould()
                .callMethodWhere(calls(StrictMath.class, "random"))
                .orShould()
                .callMethodWhere(calls(java.util.UUID.class, "randomUUID"))
                .orShould()
                .callMethod(java.util.Collections.class, "shuffle", java.util.List.class)
                .orShould()
                .callMethodWhere(calls(java.util.random.RandomGenerator.class, "getDefault|of"))
                .orShould()
                .callConstructor(java.util.SplittableRandom.class)
                .orShould()
                .callMethodWhere(calls(System.class, "identityHashCode"))
                .check(CORE_CLASSES);
    }

    @Test
    void coreUsesNoThreadsLocksOrExecutors() {
        noCoreClasses()
                .and()
                .resideOutsideOfPackages(SHARED_STATE_PACKAGES)
                .should()
                .dependOnClassesThat(concurrencyTypes())
                .orShould()
                .callMethodWhere(calls(Object.class, "wait|notify|notifyAll"))
                .check(CORE_CLASSES);
        methods()
                .that()
                .areDeclaredInClassesThat()
                .resideOutsideOfPackages(IO_PACKAGES)
                .should()
                .notHaveModifier(JavaModifier.SYNCHRONIZED)
                .check(CORE_CLASSES);
    }

    /**
     * Several threads share the state of the engine and the memory quotas, so these may use locks,
     * atomics and concurrent collections.
     */
    @Test
    void storageEngineUsesNoThreadsOrExecutors() {
        noClasses()
                .that()
                .resideInAnyPackage(SHARED_STATE_PACKAGES)
                .should()
                .dependOnClassesThat(
                        concurrencyTypes().and(not(nameMatching(ALLOWED_CONCURRENCY_TYPES))))
                .check(CORE_CLASSES);
    }

    @Test
    void coreUsesNoFilesSocketsOrProcesses() {
        noCoreClasses()
                .and()
                .resideInAnyPackage(
                        "coterie.ring",
                        "coterie.consensus",
                        "coterie.consensus.paxos",
                        "coterie.consensus.member",
                        "coterie.simulator.consensus.history",
                        "coterie.simulator.consensus.raft",
                        "coterie.simulator.consensus.zab",
                        "coterie.simulator.cluster",
                        "coterie.simulator.check",
                        "coterie.simulator.run",
                        "coterie.simulator.commit",
                        "coterie.storage..",
                        "coterie.cluster..",
                        "coterie.replication..",
                        "coterie.features..",
                        "coterie.node..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.net..", "java.nio.file..", "java.nio.channels..")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching(
                        "java\\.io\\.(File.*|RandomAccessFile|Console)|java\\.lang\\.Process.*")
                .check(CORE_CLASSES);
    }

    @Test
    void coreHasNoMutableStaticState() {
        fields().that()
                .areStatic()
                .and()
                .areDeclaredInClassesThat()
                .resideOutsideOfPackages(IO_PACKAGES)
                .should()
                .beFinal()
                .andShould()
                .notHaveRawType(mutableTypes())
                .check(CORE_CLASSES);
    }

    /**
     * Detects only variables that are declared as HashMap or HashSet. Iteration through the Map or
     * Set interface is left to code review.
     */
    @Test
    void coreDoesNotIterateOverHashMapsOrHashSets() {
        noCoreClasses().should().callMethodWhere(iteratesInHashOrder()).check(CORE_CLASSES);
    }

    private static GivenClassesConjunction noCoreClasses() {
        return noClasses().that().resideOutsideOfPackages(IO_PACKAGES);
    }

    private static DescribedPredicate<JavaCall<?>> calls(Class<?> owner, String methods) {
        return target(owner(name(owner.getName()))).and(target(nameMatching(methods)));
    }

    private static DescribedPredicate<JavaCall<?>> iteratesInHashOrder() {
        return target(owner(nameMatching("java\\.util\\.Hash(Map|Set)")))
                .and(
                        target(
                                nameMatching(
                                        "entrySet|keySet|values|iterator|forEach|stream|toArray|removeIf|toString")));
    }

    private static DescribedPredicate<JavaClass> concurrencyTypes() {
        return DescribedPredicate.describe(
                "threads, locks or executors",
                type -> {
                    boolean concurrent =
                            type.getPackageName().startsWith("java.util.concurrent")
                                    && !type.getName().equals("java.util.concurrent.TimeUnit");
                    return concurrent
                            || type.getName()
                                    .matches(
                                            "java\\.lang\\.(Thread|ThreadLocal|ScopedValue)(\\$.*)?");
                });
    }

    private static DescribedPredicate<JavaClass> mutableTypes() {
        return DescribedPredicate.describe(
                "mutable",
                type -> {
                    boolean collection =
                            type.isAssignableTo(Map.class) || type.isAssignableTo(Collection.class);
                    // DotList is an immutable collection class.
                    return type.isAssignableTo(Buffer.class)
                            || type.isAssignableTo(StringBuilder.class)
                            || (collection
                                    && !type.isInterface()
                                    && !type.isEquivalentTo(DotList.class));
                });
    }
}
