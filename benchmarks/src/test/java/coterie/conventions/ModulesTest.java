package coterie.conventions;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static coterie.conventions.Repository.inModule;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.lang.ArchCondition;
import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.SharingDecoder.Shareable;
import coterie.cluster.metadata.ClusterVersion;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the allowed dependencies between modules and packages: they point towards the core, and
 * each library is confined to specific packages.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ModulesTest {
    private static final DescribedPredicate<JavaClass> JDK_AND_JSPECIFY =
            resideInAnyPackage("java..", "javax..", "org.jspecify..");
    private static final DescribedPredicate<JavaClass> CAFFEINE =
            resideInAPackage("com.github.benmanes.caffeine..");
    private static final DescribedPredicate<JavaClass> VERTX =
            resideInAnyPackage("io.vertx..", "io.netty..");
    private static final DescribedPredicate<JavaClass> VERTX_INTERNALS =
            resideInAnyPackage("io.vertx..internal..", "io.vertx..impl..");

    private static final DescribedPredicate<JavaClass> NODE_MODULES =
            inModule("cluster")
                    .or(inModule("replication"))
                    .or(inModule("features"))
                    .or(inModule("node"));

    private final JavaClasses allClasses = Repository.mainClasses();

    private final JavaClasses productionClasses =
            allClasses.that(
                    DescribedPredicate.not(
                            inModule("simulator").or(inModule("simulator/commands"))));

    @BeforeAll
    void requireClassesOfEveryModule() {
        for (String module : Repository.MODULES) {
            if (allClasses.stream().noneMatch(inModule(module))) {
                throw new IllegalStateException("no class of " + module + " was found");
            }
        }
    }

    @Test
    void ringDependsOnlyOnJdkAndHash4j() {
        classes()
                .that(inModule("ring"))
                .should()
                .onlyDependOnClassesThat(
                        inModule("ring")
                                .or(JDK_AND_JSPECIFY)
                                .or(resideInAPackage("com.dynatrace.hash4j..")))
                .check(productionClasses);
    }

    @Test
    void consensusDependsOnlyOnRing() {
        classes()
                .that(inModule("consensus"))
                .should()
                .onlyDependOnClassesThat(
                        inModule("consensus").or(inModule("ring")).or(JDK_AND_JSPECIFY))
                .check(productionClasses);
    }

    @Test
    void storageDependsOnlyOnRingLmdbAndZstd() {
        classes()
                .that(inModule("storage"))
                .should()
                .onlyDependOnClassesThat(
                        inModule("storage")
                                .or(inModule("ring"))
                                .or(JDK_AND_JSPECIFY)
                                .or(
                                        resideInAnyPackage(
                                                "org.lmdbjava..",
                                                "com.kenai.jffi..", // lmdbjava's native binding
                                                "com.github.luben.zstd..")))
                .check(productionClasses);
    }

    @Test
    void nodeModulesDependOnlyOnCoreModulesCaffeineVertxAndLogging() {
        classes()
                .that(NODE_MODULES)
                .should()
                .onlyDependOnClassesThat(
                        NODE_MODULES
                                .or(inModule("consensus"))
                                .or(inModule("storage"))
                                .or(inModule("ring"))
                                .or(JDK_AND_JSPECIFY)
                                .or(CAFFEINE)
                                .or(VERTX)
                                .or(resideInAPackage("org.slf4j..")))
                .check(productionClasses);
    }

    @Test
    void dynamoDbApiDependsOnlyOnCoreModulesAndJackson() {
        classes()
                .that(inModule("dynamodb"))
                .should()
                .onlyDependOnClassesThat(
                        inModule("dynamodb")
                                .or(NODE_MODULES)
                                .or(inModule("storage"))
                                .or(inModule("ring"))
                                .or(JDK_AND_JSPECIFY)
                                .or(
                                        resideInAnyPackage(
                                                "tools.jackson..",
                                                "com.fasterxml.jackson.annotation..")))
                .check(productionClasses);
    }

    @Test
    void clientDependsOnlyOnJackson() {
        classes()
                .that(inModule("clients/java"))
                .should()
                .onlyDependOnClassesThat(
                        inModule("clients/java")
                                .or(JDK_AND_JSPECIFY)
                                .or(
                                        resideInAnyPackage(
                                                "tools.jackson..",
                                                "com.fasterxml.jackson.annotation..")))
                .check(productionClasses);
    }

    @Test
    void simulatorDependsOnlyOnCoreModules() {
        classes()
                .that(inModule("simulator"))
                .should()
                .onlyDependOnClassesThat(
                        inModule("simulator")
                                .or(NODE_MODULES)
                                .or(inModule("consensus"))
                                .or(inModule("storage"))
                                .or(inModule("ring"))
                                .or(JDK_AND_JSPECIFY))
                .check(allClasses);
    }

    @Test
    void productDoesNotDependOnBenchmarksSimulatorOrTestKit() {
        noClasses()
                .that(DescribedPredicate.not(inModule("benchmarks")))
                .should()
                .dependOnClassesThat(
                        inModule("benchmarks")
                                .or(inModule("simulator"))
                                .or(resideInAPackage("..testkit")))
                .check(productionClasses);
    }

    @ParameterizedTest
    @CsvSource({"edge, keys", "edge, admin", "keys, admin", "admin, keys"})
    void httpEdgeDoesNotDependOnRoutesAndRoutePackagesAreIndependent(String from, String to) {
        noClasses()
                .that()
                .resideInAPackage("coterie.http." + from)
                .should()
                .dependOnClassesThat()
                .resideInAPackage("coterie.http." + to)
                .check(productionClasses);
    }

    /** The registers of strong keys are in the module cluster only because its API names them. */
    @Test
    void dynamoCoreAndMembershipDoNotDependOnRegisters() {
        noClasses()
                .that()
                .resideInAnyPackage(
                        "coterie.replication..",
                        "coterie.cluster.membership..",
                        "coterie.cluster.metadata",
                        "coterie.cluster.gossip",
                        "coterie.cluster.paxos")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("coterie.cluster.register..")
                .check(productionClasses);
    }

    @Test
    void everyModuleDependsOnlyOnModulesBelowIt() {
        List<String> modules = Repository.MODULES;
        for (int i = 1; i < modules.size(); i++) {
            noClasses()
                    .that(
                            DescribedPredicate.or(
                                    modules.subList(0, i).stream()
                                            .map(Repository::inModule)
                                            .toList()))
                    .should()
                    .dependOnClassesThat(inModule(modules.get(i)))
                    .check(allClasses);
        }
    }

    @Test
    void onlyLmdbPackageDependsOnLmdb() {
        noClasses()
                .that()
                .resideOutsideOfPackage("coterie.storage.lmdb..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.lmdbjava..")
                .check(productionClasses);
    }

    @Test
    void onlyS3ClassesDependOnAwsSdk() {
        noClasses()
                .that()
                .haveNameNotMatching("coterie\\.cli\\.backup\\.store\\.S3.*")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("software.amazon..")
                .check(productionClasses);
    }

    @Test
    void nodeModulesDoNotDependOnStorageInternals() {
        noClasses()
                .that(NODE_MODULES)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "coterie.storage.lmdb..", "coterie.storage.core..", "coterie.storage.log..")
                .check(productionClasses);
    }

    @Test
    void onlyPaxosPackagesDependOnPaxosImplementation() {
        noClasses()
                .that()
                .resideOutsideOfPackages("coterie.consensus.paxos..", "coterie.cluster.paxos..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("coterie.consensus.paxos..")
                .check(productionClasses);
    }

    @Test
    void onlyConsensusAndPaxosPackagesDependOnLogInternals() {
        noClasses()
                .that()
                .resideOutsideOfPackages("coterie.consensus..", "coterie.cluster.paxos..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("coterie.consensus.member..")
                .check(productionClasses);
    }

    @Test
    void nodeModulesUseVertxAndLoggingOnlyInTransport() {
        noClasses()
                .that(NODE_MODULES)
                .and()
                .resideOutsideOfPackage("coterie.cluster.transport")
                .should()
                .dependOnClassesThat(VERTX.or(resideInAPackage("org.slf4j..")))
                .check(productionClasses);
    }

    @Test
    void onlyOneAdapterInEachModuleDependsOnVertxInternals() {
        noClasses()
                .that()
                .haveNameNotMatching(
                        "coterie\\.(vertx|cluster\\.transport|server)\\.VertxInternals(\\$.*)?")
                .should()
                .dependOnClassesThat(VERTX_INTERNALS)
                .check(allClasses);
    }

    @Test
    void noSignatureExposesVertxInternals() {
        noMethods()
                .should()
                .haveRawReturnType(VERTX_INTERNALS)
                .orShould()
                .haveRawParameterTypes(DescribedPredicate.anyElementThat(VERTX_INTERNALS))
                .check(allClasses);
    }

    /**
     * After {@link ClusterVersion#PREVIOUS} has risen, this names the checks that can be deleted.
     */
    @Test
    void onlyMigrationPackagesNameAVersionThatEveryServingClusterHas() {
        List<String> versions =
                EnumSet.range(ClusterVersion.V0_1, ClusterVersion.PREVIOUS).stream()
                        .map(Enum::name)
                        .toList();
        noClasses()
                .that()
                .resideOutsideOfPackage("..migration..")
                .and()
                .doNotBelongToAnyOf(ClusterVersion.class)
                .should()
                .getFieldWhere(
                        DescribedPredicate.describe(
                                "it is one of " + versions,
                                access ->
                                        access.getTargetOwner().isEquivalentTo(ClusterVersion.class)
                                                && versions.contains(access.getName())))
                .check(allClasses);
    }

    /** All but the first pattern count subpackages with their parent. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "coterie.(**)",
                "coterie.(*)..",
                "coterie.(*).(*)..",
                "coterie.(*).(*).(*).."
            })
    void packagesHaveNoDependencyCycles(String pattern) {
        slices().matching(pattern).should().beFreeOfCycles().check(allClasses);
    }

    @Test
    void noPackageHasCatchAllName() {
        noClasses()
                .should()
                .resideInAnyPackage("..util..", "..utils..", "..common..", "..misc..", "..helper..")
                .check(allClasses);
    }

    /** Only the three kinds of message are open. Within a protocol, a switch is exhaustive. */
    @Test
    void messagesAreRecordsOfSealedFamilies() {
        List<Class<?>> open =
                List.of(PeerRequest.class, PeerReply.class, NodeMessage.class, Shareable.class);
        classes()
                .that()
                .areAssignableTo(Message.class)
                .should(
                        ArchCondition.from(
                                DescribedPredicate.<JavaClass>describe(
                                        "be records or sealed interfaces",
                                        type ->
                                                type.isRecord()
                                                        || type.reflect().isSealed()
                                                        || open.contains(type.reflect()))))
                .check(productionClasses);
    }
}
