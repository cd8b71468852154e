package io.millrace.cli;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.MethodCallTarget;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.Slice;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.replica.ReplicaMaintenance;
import io.millrace.node.replica.read.ReplicaRecords;
import io.millrace.node.replica.read.StoredRun;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;

/** The boundaries between modules, and between logic and the outside world, enforced on the compiled main classes of all modules. */
@AnalyzeClasses(
        packages = "io.millrace",
        importOptions = {ImportOption.DoNotIncludeTests.class, ArchitectureTest.NotGenerated.class})
class ArchitectureTest {

    /** Half of all classes are messages. Who uses them is looked at, they themselves are not. */
    public static final class NotGenerated implements ImportOption {
        @Override
        public boolean includes(Location location) {
            return !location.contains("/io/millrace/proto/");
        }
    }

    /**
     * Logic that must be deterministic: it decides from its arguments alone. Those may be messages of {@code io.millrace.proto.storage}:
     * commands and records have one shape, in memory as in the log.
     */
    private static final String[] PURE = {
        "io.millrace.access.policy",
        "io.millrace.agent.record",
        "io.millrace.common.clock",
        "io.millrace.common.id..",
        "io.millrace.common.hash..",
        "io.millrace.common.record..",
        "io.millrace.common.error..",
        "io.millrace.common.limits..",
        "io.millrace.common.metadata",
        "io.millrace.common.removal",
        "io.millrace.common.text",
        "io.millrace.query",
        "io.millrace.functions.plan",
        "io.millrace.client.internal.lease..",
        "io.millrace.node.comparison..",
        "io.millrace.node.queuestate..",
        "io.millrace.node.shard..",
        "io.millrace.node.sharestate..",
        "io.millrace.node.store.reclaim.plan..",
        "io.millrace.node.tierstate..",
        "io.millrace.node.load.sketch..",
        "io.millrace.controller.autoscale..",
        "io.millrace.controller..command..",
        "io.millrace.controller.coordination",
        "io.millrace.controller..state..",
        "io.millrace.controller..live..",
        "io.millrace.controller.group.assign..",
        "io.millrace.controller.group.lag..",
        "io.millrace.controller.group.session..",
        "io.millrace.controller.placement.."
    };

    private static final String[] CORE_OF_THE_CONTROLLER = {"io.millrace.controller.log", "io.millrace.controller.codec"
    };

    /** It gives tests the real clients. */
    private static final String TEST_CLUSTER = "io.millrace.testkit.cluster";

    private static final Set<String> RAW_SOURCES = Set.of(
            "java.lang.System.nanoTime",
            "java.lang.System.currentTimeMillis",
            "java.time.Instant.now",
            "java.time.Clock.systemUTC",
            "java.util.UUID.randomUUID",
            "java.util.concurrent.ThreadLocalRandom.current",
            "java.lang.Math.random",
            "java.lang.Thread.sleep");

    private static final Pattern RAW_READERS = Pattern.compile(
            "java.nio.file.Files.(readString|readAllLines|lines|newBufferedReader|readAllBytes|newInputStream)\\("
                    + "|java.io.File(Reader|InputStream).<init>|java.util.Scanner.<init>|java.util.Properties.load\\(java.io.InputStream"
                    + "|com.fasterxml.jackson.*\\.(read|createParser)\\w*\\(java.io.File");

    @ArchTest
    static final ArchRule onlyRaftImportsRatis = noClasses()
            .that()
            .resideOutsideOfPackage("io.millrace.raft..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.ratis..");

    @ArchTest
    static final ArchRule pureLogicDoesNoIo = noClasses()
            .that()
            .resideInAnyPackage(PURE)
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                            "io.grpc..",
                            "io.millrace.proto.api..",
                            "io.millrace.proto.internal..",
                            "org.rocksdb..",
                            "org.slf4j..",
                            "io.prometheus..",
                            "io.millrace.common.env..",
                            "java.io..",
                            "java.nio.file..",
                            "java.nio.channels..",
                            "java.net..")
                    // Protocol Buffers throws this for malformed bytes in memory too.
                    .and(not(nameMatching("java.io.IOException")))
                    // A queue's settings are stored as these values, and an update merges them when it is applied.
                    .and(not(nameMatching("io.millrace.proto.api.v1.(QueueSpec|QueueStart|DeadLetter).*")))
                    // The offsets of Kafka groups are stored with this value.
                    .and(not(nameMatching("io.millrace.proto.api.v1.KafkaStartPosition")))
                    // The placement of keys is stored as these values, which mirrors copy.
                    .and(not(nameMatching("io.millrace.proto.api.v1.(Placement|KeyPlacementState|Barrier)(\\$.*)?")))
                    // The commands about mirror streams are stored as these values.
                    .and(
                            not(
                                    nameMatching(
                                            "io.millrace.proto.api.v1.((FollowSource|PromoteStream|DemoteStream)Request"
                                                    + "|CopyFence|Lineage|LayoutShard|MirroredSettings|Partitioning|StreamMode|RecordDistribution)(\\$.*)?")))
                    // So are the origins of streams, some of which the settings of functions tell.
                    .and(not(nameMatching(
                            "io.millrace.proto.api.v1.(StreamOrigins?|CopyKind|KeptRules|(Record|Forget)OriginRequest"
                                    + "|FunctionSpec|FailureDestination)(\\$.*)?")))
                    // So is the ledger of erasures, which mirrors and backups copy.
                    .and(not(nameMatching("io.millrace.proto.api.v1.Erasure(OrBuilder|Entry|Follower)?(\\$.*)?")))
                    // ACLs and quotas are stored as these values too, so that they read back exactly as they were
                    // written. A caller is a plain value that selects a quota.
                    .and(not(
                            nameMatching("io.millrace.proto.api.v1.(Acl|AclFilter|Caller|ClientQuota|Quota)(\\$.*)?"))))
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(java.util.concurrent.Executor.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(java.util.concurrent.locks.Lock.class)
            .because("whole clusters of it run in one thread from one seed");

    @ArchTest
    static final ArchRule pureLogicHasNoLocks = noMethods()
            .that()
            .areDeclaredInClassesThat()
            .resideInAnyPackage(PURE)
            .and()
            // Other threads look producers up while the apply thread moves them between the heap and the rows.
            .areNotDeclaredIn("io.millrace.node.shard.ProducerTable")
            .should()
            .haveModifier(JavaModifier.SYNCHRONIZED);

    @ArchTest
    static final ArchRule timeAndChanceComeFromTheEnvironment = noClasses()
            .that()
            .resideOutsideOfPackages("io.millrace.bench..", "io.millrace.proto..")
            .and()
            .doNotHaveFullyQualifiedName("io.millrace.common.env.SystemEnvironment")
            .and()
            .haveNameNotMatching("io\\.millrace\\.common\\.env\\.SystemEnvironment\\$.*")
            .and()
            // Waits for real things in tests.
            .doNotHaveFullyQualifiedName("io.millrace.testkit.Await")
            .and()
            // Limits how long a search takes.
            .doNotHaveFullyQualifiedName("io.millrace.testkit.explore.ExplorationTest")
            .should()
            .callMethodWhere(rawSource())
            .orShould()
            .callConstructor(java.util.Random.class)
            .because("a raw clock or random cannot be simulated");

    @ArchTest
    static final ArchRule workersKnowNoDeliveries = noClasses()
            .that()
            .resideInAPackage("io.millrace.workers..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.millrace.delivery..", "io.millrace.common.delivery..");

    @ArchTest
    static final ArchRule commonKnowsNobody = noClasses()
            .that()
            .resideInAPackage("io.millrace.common..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..",
                    "io.millrace.client..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.server..",
                    "io.millrace.cli..",
                    "io.millrace.bench..");

    @ArchTest
    static final ArchRule nodeAndControllerAreStrangers = noClasses()
            .that()
            .resideInAPackage("io.millrace.node..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.millrace.controller..", "io.millrace.server..", "io.millrace.client..");

    @ArchTest
    static final ArchRule controllerAndNodeAreStrangers = noClasses()
            .that()
            .resideInAPackage("io.millrace.controller..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.millrace.node..", "io.millrace.server..", "io.millrace.client..");

    @ArchTest
    static final ArchRule packagesOfNodeAndControllerHaveNoCycles = slices().matching("io.millrace.(**)")
            .that(DescribedPredicate.describe(
                    "are in node or controller",
                    (Slice slice) -> slice.getNamePart(1).matches("(node|controller)(\\..*)?")))
            .should()
            .beFreeOfCycles();

    @ArchTest
    static final ArchRule packagesOfRaftFormLayers =
            slices().matching("io.millrace.raft.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule topLevelPackagesOfTheNodeFormLayers =
            slices().matching("io.millrace.node.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule featuresOfTheControllerFormLayers =
            slices().assignedFrom(featuresOfTheController()).should().beFreeOfCycles();

    @ArchTest
    static final ArchRule decisionsOfTheControllerKnowOnlyDecisions = noClasses()
            .that(resideInAPackage("io.millrace.controller..").and(resideInAnyPackage(PURE)))
            .should()
            .dependOnClassesThat(resideInAPackage("io.millrace.controller..").and(not(resideInAnyPackage(PURE))));

    @ArchTest
    static final ArchRule theMetadataLogKnowsOnlyTheDecisionsOfFeatures = noClasses()
            .that()
            .resideInAnyPackage(CORE_OF_THE_CONTROLLER)
            .should()
            .dependOnClassesThat(resideInAPackage("io.millrace.controller..")
                    .and(not(resideInAnyPackage(PURE)))
                    .and(not(resideInAnyPackage(CORE_OF_THE_CONTROLLER))));

    @ArchTest
    static final ArchRule onePackageOwnsTheFilesOfAStore = noClasses()
            .that()
            .resideInAPackage("io.millrace.node.store..")
            .and()
            .resideOutsideOfPackage("io.millrace.node.store.files")
            .and()
            // It unpacks a library into a temporary directory.
            .doNotHaveSimpleName("RocksLibrary")
            .should()
            .callMethodWhere(DescribedPredicate.describe(
                    "syncs, links, renames or deletes",
                    call -> call.getTarget()
                            .getFullName()
                            .matches(
                                    ".*\\.(Files\\.(delete|move|createLink)|File\\.(delete|renameTo)|FileChannel\\.force"
                                            + "|FileTree\\.delete|DurableFiles\\.(?!isTemporary)).*")))
            .because("a simulated crash must know every one of these calls");

    @ArchTest
    static final ArchRule recordsAreReadThroughTheShardReader = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.millrace.node.reader",
                    "io.millrace.node.replica..",
                    "io.millrace.node.job.audit",
                    "io.millrace.node.job.rewrite",
                    "io.millrace.node.job.tier",
                    "io.millrace.node.tier")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(ReplicaRecords.class, StoredRun.class)
            .because("one class decides which records readers see");

    @ArchTest
    static final ArchRule protocolsKnowNoStoredBlocks = noClasses()
            .that()
            .resideInAnyPackage(
                    "io.millrace.node.read",
                    "io.millrace.node.subscribe",
                    "io.millrace.node.partition",
                    "io.millrace.node.share")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(ReplicaMaintenance.class, DataKeys.class);

    @ArchTest
    static final ArchRule sdkKnowsNoServer = noClasses()
            .that()
            .resideInAPackage("io.millrace.client..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..", "io.millrace.node..", "io.millrace.controller..", "io.millrace.server..");

    @ArchTest
    static final ArchRule agentKnowsTheClientOnly = noClasses()
            .that()
            .resideInAPackage("io.millrace.agent..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.gateway..",
                    "io.millrace.server..",
                    "io.millrace.cli..",
                    "io.millrace.client.internal..")
            .because("it is shipped without a server");

    @ArchTest
    static final ArchRule classesOfTheSdkKnowEachOtherInOneDirection = slices().assignedFrom(
                    topLevelClassesBelow("io.millrace.client"))
            .should()
            .beFreeOfCycles()
            // An entry point and its builder; an interface and its default.
            .ignoreDependency("io.millrace.client.MillraceClient", "io.millrace.client.MillraceClientBuilder")
            .ignoreDependency("io.millrace.client.metrics.ClientMetrics", "io.millrace.client.metrics.NoMetrics")
            // A queue, its entries and what it makes of them.
            .ignoreDependency("io.millrace.client.internal.produce.Lane", "io.millrace.client.internal.produce.Sender")
            .ignoreDependency(
                    "io.millrace.client.internal.produce.BlockCall", "io.millrace.client.internal.produce.Sender");

    @ArchTest
    static final ArchRule partsOfTheSdkKnowEachOtherInOneDirection =
            slices().matching("io.millrace.client.internal.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule gatewayKnowsThePublicApiOnly = noClasses()
            .that()
            .resideInAPackage("io.millrace.gateway..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.client..",
                    "io.millrace.server..",
                    "io.millrace.proto.internal..",
                    "io.millrace.proto.storage..")
            .because("what gRPC users get and what Kinesis users get must be the same");

    @ArchTest
    static final ArchRule kafkaAndRegistryPortsKnowThePublicApiOnly = noClasses()
            .that()
            .resideInAnyPackage("io.millrace.kafka..", "io.millrace.registry..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.client..",
                    "io.millrace.gateway..",
                    "io.millrace.server..",
                    "io.millrace.proto.internal..",
                    "io.millrace.proto.storage..")
            .because("the same permissions and limits must apply to every protocol");

    @ArchTest
    static final ArchRule onlyTheKafkaPortKnowsKafkasClasses = noClasses()
            .that()
            // Migrations and the demo use the public client API, as an application would.
            .resideOutsideOfPackages("io.millrace.kafka..", "io.millrace.mirror.kafka..", TEST_CLUSTER)
            .and()
            .doNotHaveFullyQualifiedName("io.millrace.cli.demo.KafkaCopy")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.kafka..")
            .because("they are not a supported API");

    @ArchTest
    static final ArchRule deliveryIsAClient = noClasses()
            .that()
            .resideInAPackage("io.millrace.delivery..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.gateway..",
                    "io.millrace.server..",
                    "io.millrace.client.internal..",
                    "io.millrace.proto.internal..",
                    "io.millrace.proto.storage..")
            .because("it reads streams with what every application has");

    @ArchTest
    static final ArchRule functionsAreClients = noClasses()
            .that()
            .resideInAPackage("io.millrace.functions..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.gateway..",
                    "io.millrace.server..",
                    "io.millrace.delivery..",
                    "io.millrace.client.internal..");

    @ArchTest
    static final ArchRule mirrorsAreClients = noClasses()
            .that()
            .resideInAPackage("io.millrace.mirror..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.millrace.raft..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.gateway..",
                    "io.millrace.server..");

    @ArchTest
    static final ArchRule rocksDbStaysInTheStore = noClasses()
            .that()
            .resideOutsideOfPackages("io.millrace.node.store..", "io.millrace.node.replica..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.rocksdb..");

    @ArchTest
    static final ArchRule onlyServersKnowArmeriaAndNetty = noClasses()
            .that()
            .resideOutsideOfPackages("io.millrace.web..", "io.millrace.gateway.http..", "io.millrace.kafka.net..")
            .and()
            .doNotHaveFullyQualifiedName(
                    "io.millrace.agent.mqtt.PacketLimit") // It is part of the MQTT client's pipeline.
            .and()
            .doNotHaveFullyQualifiedName("io.millrace.server.grpc.TlsContexts") // gRPC takes Netty's TLS contexts.
            .and()
            .doNotHaveFullyQualifiedName("io.millrace.agent.mqtt.JdkTls") // So does the MQTT client.
            .and()
            // Only Netty sees whether the bytes of a gRPC call move.
            .haveNameNotMatching("io\\.millrace\\.server\\.grpc\\.Http2Streams.*")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.linecorp.armeria..", "io.netty..");

    @ArchTest
    static final ArchRule onlyClientsOfAwsServicesKnowTheAwsSdk = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.millrace.objectstore..",
                    "io.millrace.server.encryption..",
                    "io.millrace.mirror.kinesis..",
                    "io.millrace.bench",
                    TEST_CLUSTER)
            .should()
            .dependOnClassesThat()
            .resideInAPackage("software.amazon.awssdk..");

    /** A path is a name like others. */
    @ArchTest
    static final ArchRule commonTouchesTheDiskInTwoPlaces = noClasses()
            .that()
            .resideInAPackage("io.millrace.common..")
            .and()
            .resideOutsideOfPackages("io.millrace.common.file..", "io.millrace.common.tls..")
            .should()
            .dependOnClassesThat(
                    resideInAnyPackage("java.nio.file..", "java.nio.channels..").and(not(type(Path.class))));

    /** Java's own readers take a byte-order mark for text, and UTF-16 for garbage. */
    @ArchTest
    static final ArchRule filesThatUsersWriteGoThroughTextFile = noClasses()
            .that()
            // These read only what Millrace or the kernel has written.
            .resideOutsideOfPackages(
                    "io.millrace.raft..",
                    "io.millrace.node..",
                    "io.millrace.controller..",
                    "io.millrace.backup..",
                    "io.millrace.bench..",
                    "io.millrace.examples..",
                    "io.millrace.local..",
                    "io.millrace.testkit..",
                    "io.millrace.server.data..",
                    "io.millrace.server.tier..")
            .and()
            .haveNameNotMatching("io.millrace.agent.(FlowMonitor|disk.DiskJournal|mqtt.SessionFile)")
            .and()
            // These leave the encoding of the bytes to TextFile, TextEncoding or Jackson.
            .haveNameNotMatching(
                    "io.millrace.(common.(file.TextFile|tls.Contents)|cli.(input.DocumentFile|access.UserImport|record.PutCommand|group.GroupCommand))")
            .should()
            .accessTargetWhere(DescribedPredicate.describe(
                    "a file is read",
                    access -> RAW_READERS
                            .matcher(access.getTarget().getFullName())
                            .lookingAt()))
            .because("a file that a user writes must be read with TextFile");

    @ArchTest
    static final ArchRule namesSayWhatThingsAre = noClasses()
            .that()
            .resideOutsideOfPackage("io.millrace.proto..")
            .should()
            .haveSimpleNameEndingWith("Utils")
            .orShould()
            .haveSimpleNameEndingWith("Util")
            .orShould()
            .haveSimpleNameEndingWith("Manager")
            .orShould()
            .haveSimpleNameEndingWith("Helper");

    /** The log lies between a feature's pure part and its other classes, so each of the two is a slice. */
    private static SliceAssignment featuresOfTheController() {
        DescribedPredicate<JavaClass> pure = resideInAnyPackage(PURE);
        return new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                return type.getPackageName().startsWith("io.millrace.controller.")
                        ? SliceIdentifier.of(type.getPackageName().split("\\.", -1)[3], layer(type))
                        : SliceIdentifier.ignore();
            }

            private String layer(JavaClass type) {
                String last =
                        type.getPackageName().substring(type.getPackageName().lastIndexOf('.') + 1);
                return Set.of("state", "command").contains(last) ? last : pure.test(type) ? "logic" : "services";
            }

            @Override
            public String getDescription() {
                return "the features of the controller";
            }
        };
    }

    private static SliceAssignment topLevelClassesBelow(String packageName) {
        return new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                return type.getPackageName().startsWith(packageName)
                        ? SliceIdentifier.of(type.getName().replaceFirst("\\$.*", ""))
                        : SliceIdentifier.ignore();
            }

            @Override
            public String getDescription() {
                return "top-level classes below " + packageName;
            }
        };
    }

    private static DescribedPredicate<JavaMethodCall> rawSource() {
        return DescribedPredicate.describe("a raw clock, random or sleep", call -> {
            MethodCallTarget target = call.getTarget();
            return RAW_SOURCES.contains(target.getOwner().getName() + "." + target.getName());
        });
    }
}
