package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.registry.GlueIds;
import io.millrace.common.registry.RegistryError;
import io.millrace.controller.codec.MetadataEntryCodec;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.proto.api.v1.CheckSchemaRequest;
import io.millrace.proto.api.v1.CompatibilityLevel;
import io.millrace.proto.api.v1.DeleteSubjectRequest;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.GetRegisteredSchemaRequest;
import io.millrace.proto.api.v1.GetSchemaVersionRequest;
import io.millrace.proto.api.v1.ImportSchemaGuidRequest;
import io.millrace.proto.api.v1.ListSubjectsRequest;
import io.millrace.proto.api.v1.PutSchemaRequest;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegisteredSchema;
import io.millrace.proto.api.v1.RegistryMode;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.RegistryServiceGrpc.RegistryServiceBlockingStub;
import io.millrace.proto.api.v1.SchemaReference;
import io.millrace.proto.api.v1.SchemaServiceGrpc;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaSpec;
import io.millrace.proto.api.v1.SchemaType;
import io.millrace.proto.api.v1.SchemaVersion;
import io.millrace.proto.api.v1.SubjectVersion;
import io.millrace.proto.api.v1.UpdateRegistryConfigRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.RegistryCommand;
import io.millrace.proto.storage.v1.RegistryRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegistryApiTest {

    private static final Stamp STAMP = new Stamp(0, Quotas.of(Limits.UNLIMITED), Optional.empty());

    private static final String AMAZONS = "b7b4a7f0-9c96-4e4a-a687-fb5de9ef0c63";

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory.resolve("new"), Limits.UNLIMITED).ready();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void equalSchemasGetOneIdInAllSubjects() {
        SchemaVersion first = register("a", "\"string\"");
        assertThat(register("a", "{ \"type\": \"string\" }")).isEqualTo(first);
        assertThat(register("b", "\"string\"").getSchema()).isEqualTo(first.getSchema());
        assertThat(register("c", "{\"type\":\"string\",\"logicalType\":\"uuid\"}")
                        .getSchema()
                        .getId())
                .isEqualTo(2);
        assertThat(at(3).getRegisteredSchema(GetRegisteredSchemaRequest.newBuilder()
                                .setGuid(first.getSchema().getGuid())
                                .setIncludeVersions(true)
                                .build())
                        .getVersionsList())
                .extracting(SubjectVersion::getSubject)
                .containsExactly("a", "b");
    }

    @Test
    void aGlueIdNamesItsSubjectAndOutlivesIt() {
        RegisteredSchema schema = register("a", "\"string\"").getSchema();
        register("shop/b", "\"string\"");
        alias("c", "\"string\"", 0, AMAZONS);
        String id = GlueIds.of(schema.getGuid(), "shop/b");

        assertThat(byGuid(id).getId()).isEqualTo(schema.getId());
        assertThat(firstSubject(AMAZONS)).isEqualTo("c");
        assertThat(firstSubject(id)).isEqualTo("shop/b");
        delete("shop/b", false);
        assertThat(firstSubject(id)).isEqualTo("shop/b");
        delete("shop/b", true);
        assertThat(firstSubject(id)).isEqualTo("a");
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> alias("d", "\"int\"", 0, id));
    }

    private String firstSubject(String guid) {
        return at(3).getRegisteredSchema(GetRegisteredSchemaRequest.newBuilder()
                        .setGuid(guid)
                        .setIncludeVersions(true)
                        .setOnlyFirstVersion(true)
                        .build())
                .getVersions(0)
                .getSubject();
    }

    @Test
    void anAliasNamesItsSchemaUntilItsVersionIsRemoved() {
        RegisteredSchema own = register("a", record("a")).getSchema();
        register("z", record("x"));
        SchemaVersion imported = alias("z", record("a"), 7, AMAZONS.toUpperCase(Locale.ROOT));
        assertThat(imported.getSchema()).isEqualTo(own);
        assertThat(alias("z", record("a"), 7, AMAZONS)).isEqualTo(imported);
        assertThat(alias("z", record("a"), 0, own.getGuid())).isEqualTo(imported);
        delete("z", false);

        RegisteredSchema found = byGuid(AMAZONS);
        assertThat(found.getGuid()).isEqualTo(AMAZONS);
        assertThat(found.getId()).isEqualTo(own.getId());
        assertThat(found.getVersionsList())
                .extracting(it -> it.getSubject() + it.getVersion())
                .containsExactly("z7", "a1");
        RegistryState reloaded = RegistryState.EMPTY.apply(machine().registry().toRecords());
        assertThat(reloaded.schemas(AMAZONS)).hasSize(1);
        assertThat(reloaded.aliasCount()).isEqualTo(1);

        delete("z", true);
        rejected(RegistryError.SCHEMA_NOT_FOUND, () -> byGuid(AMAZONS));
    }

    @Test
    void anAliasIsFoundWithoutALeader() {
        int id = alias("a", record("a"), 0, AMAZONS).getSchema().getId();
        cluster.logs.lead(null);
        cluster.env.runFor(Duration.ofSeconds(1));

        assertThat(catchThrowable(() -> register("b", record("b")))).isNotNull();
        assertThat(at(3).getRegisteredSchema(GetRegisteredSchemaRequest.newBuilder()
                                .setGuid(AMAZONS)
                                .build())
                        .getId())
                .isEqualTo(id);
    }

    @Test
    void anAliasRebindsNeitherAGuidNorAVersion() {
        String own = alias("a", record("a"), 0, AMAZONS).getSchema().getGuid();
        for (String taken : List.of(own, AMAZONS)) {
            assertThat(rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> alias("b", record("b"), 0, taken)))
                    .hasMessageContaining(taken + " belongs to another schema");
        }
        String free = new UUID(1, 1).toString();
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> alias("a", record("b"), 1, free));
        configure(config("a").setMode(RegistryMode.REGISTRY_MODE_READONLY));
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> alias("a", record("a"), 1, free));
        assertThat(machine().registry().versionCount()).isEqualTo(1);
    }

    @Test
    void aNewSchemaGetsItsGuidAlthoughAnAliasHadIt() {
        String future = register("a", record("a")).getSchema().getGuid();
        delete("a", false);
        delete("a", true);
        int squatter = alias("b", record("b"), 0, future).getSchema().getId();

        RegisteredSchema registered = register("a", record("a")).getSchema();

        assertThat(registered.getId()).isNotEqualTo(squatter);
        assertThat(byGuid(future).getSource()).isEqualTo(registered.getSource());
        delete("a", false);
        delete("a", true);
        rejected(RegistryError.SCHEMA_NOT_FOUND, () -> byGuid(future));
    }

    @Test
    void aliasesAreValidatedAndLimited() {
        assertThat(catchThrowable(() -> alias("a", record("a"), 0, "1-2-3-4-5")))
                .hasMessageContaining("'1-2-3-4-5'");
        for (int i = 0; i < 4; i++) {
            alias("a", record("a"), 0, new UUID(1, i).toString());
        }
        assertThat(catchThrowable(() -> alias("a", record("a"), 0, AMAZONS)))
                .hasMessageContaining("already has 4 imported GUIDs");
    }

    @Test
    void aliasesNeedAFinalizedUpgrade() throws IOException {
        cluster.close();
        cluster = new ControllerCluster(directory.resolve("old"), Limits.UNLIMITED)
                .madeAtLevel(FeatureLevels.FLOOR)
                .ready();

        assertThat(catchThrowable(() -> alias("a", record("a"), 0, AMAZONS))).hasMessageContaining("finalize-upgrade");
        assertThat(machine().registry().versionCount()).isZero();
    }

    private SchemaVersion alias(String subject, String text, int version, String guid) {
        return at(2).importSchemaGuid(ImportSchemaGuidRequest.newBuilder()
                .setSubject(subject)
                .setSource(avro(text))
                .setVersion(version)
                .setGuid(guid)
                .build());
    }

    private RegisteredSchema byGuid(String guid) {
        return at(3).getRegisteredSchema(GetRegisteredSchemaRequest.newBuilder()
                .setGuid(guid)
                .setIncludeVersions(true)
                .build());
    }

    /** Each history lists the fields of its versions. A capital letter is a field with a default. */
    @ParameterizedTest
    @CsvSource({
        "a ab, NONE FORWARD FORWARD_TRANSITIVE",
        "ab a, NONE BACKWARD BACKWARD_TRANSITIVE",
        "a aB, NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FORWARD_TRANSITIVE FULL FULL_TRANSITIVE",
        "a aB ab, NONE BACKWARD FORWARD FORWARD_TRANSITIVE FULL",
        "ab aB a, NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FULL",
        "a b, NONE"
    })
    void levelsAcceptWhatTheirNamesSay(String history, String accepting) {
        List<String> accepted = new ArrayList<>();
        for (int number = 1; number <= 7; number++) {
            CompatibilityLevel level = CompatibilityLevel.forNumber(number);
            String subject = level.name().substring("COMPATIBILITY_LEVEL_".length());
            configure(config(subject).setCompatibility(level));
            List<String> versions = List.of(history.split(" "));
            versions.subList(0, versions.size() - 1).forEach(fields -> register(subject, record(fields)));
            String last = record(versions.get(versions.size() - 1));
            List<String> problems = at(2).checkSchema(CheckSchemaRequest.newBuilder()
                            .setSubject(subject)
                            .setSource(avro(last))
                            .build())
                    .getProblemsList();
            if (problems.isEmpty()) {
                assertThat(register(subject, last).getVersion()).isEqualTo(versions.size());
                accepted.add(subject);
            } else {
                assertThat(rejected(RegistryError.INCOMPATIBLE_SCHEMA, () -> register(subject, last)))
                        .hasMessageContaining(problems.get(0));
            }
        }
        assertThat(String.join(" ", accepted)).isEqualTo(accepting);
    }

    @Test
    void aSoftDeletedVersionKeepsItsIdUntilItIsRemoved() {
        int id = register("s", record("a")).getSchema().getId();
        rejected(RegistryError.SUBJECT_NOT_SOFT_DELETED, () -> delete("s", true));
        delete("s", false);
        rejected(RegistryError.SUBJECT_SOFT_DELETED, () -> delete("s", false));
        rejected(
                RegistryError.SUBJECT_NOT_FOUND,
                () -> at(2).getSchemaVersion(GetSchemaVersionRequest.newBuilder()
                        .setSubject("s")
                        .build()));
        assertThat(at(2).listSubjects(ListSubjectsRequest.getDefaultInstance()).getSubjectsList())
                .isEmpty();
        assertThat(schema(2, id).getId()).isEqualTo(id);
        assertThat(register("s", record("b")).getVersion())
                .as("deleted versions are not checked")
                .isEqualTo(2);

        delete("s", false);
        delete("s", true);
        rejected(RegistryError.SCHEMA_NOT_FOUND, () -> schema(2, id));
        assertThat(state().bytes()).isZero();
        assertThat(register("s", record("c")).getSchema().getId()).isEqualTo(3);
    }

    @Test
    void aReferencedVersionCannotBeDeleted() {
        register("inner", record("a"));
        var unused = at(1).registerSchema(referring("outer", "inner"));
        rejected(RegistryError.REFERENCE_EXISTS, () -> delete("inner", false));
        delete("outer", false);
        delete("inner", false);
        rejected(RegistryError.REFERENCE_EXISTS, () -> delete("inner", true));
        delete("outer", true);
        delete("inner", true);
        rejected(RegistryError.INVALID_SCHEMA, () -> at(1).registerSchema(referring("outer", "inner")));
    }

    @Test
    void anImportKeepsIdsAndVersions() {
        register("old", "\"int\"");
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> imported("s", record("a"), 70, 3));
        rejected(
                RegistryError.OPERATION_NOT_PERMITTED,
                () -> configure(config("").setMode(RegistryMode.REGISTRY_MODE_IMPORT)));
        configure(config("s").setMode(RegistryMode.REGISTRY_MODE_IMPORT));
        assertThat(imported("s", record("a"), 70, 3)).isEqualTo(imported("s", record("a"), 70, 3));
        String flawed = record("B").replace("\"default\":0", "\"default\":true");
        assertThat(imported("s", flawed, 60, 5).getVersion()).isEqualTo(5);
        assertThat(imported("s", record("d"), Integer.MAX_VALUE, 1).getVersion())
                .isEqualTo(1);
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> imported("s", record("c"), 1, 6));
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> imported("s", record("c"), 80, 5));
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> register("s", record("c")));

        configure(config("s").setMode(RegistryMode.REGISTRY_MODE_READWRITE));
        assertThat(register("s", flawed).getSchema().getId())
                .as("its producers keep working")
                .isEqualTo(60);
        rejected(RegistryError.INVALID_SCHEMA, () -> register("other", flawed));
        assertThat(register("s", record("BC")))
                .returns(6, SchemaVersion::getVersion)
                .returns(71, it -> it.getSchema().getId());
    }

    @Test
    void aHistoryWithAnIncompatibleChangeStaysUsable() {
        configure(config("s").setMode(RegistryMode.REGISTRY_MODE_IMPORT));
        var unused = at(2).registerSchema(
                        payment("google.protobuf.Timestamp paid = 2;").setId(1).build());
        unused = at(2).registerSchema(payment("Money paid = 2;").setId(2).build());
        configure(config("s")
                .setMode(RegistryMode.REGISTRY_MODE_READWRITE)
                .setCompatibility(CompatibilityLevel.COMPATIBILITY_LEVEL_FULL_TRANSITIVE));
        assertThat(at(2).registerSchema(payment("Money paid = 2;").build()).getVersion())
                .as("its producers keep working")
                .isEqualTo(2);

        RegisterSchemaRequest next = payment("Money paid = 2; string note = 3;").build();
        assertThat(rejected(RegistryError.INCOMPATIBLE_SCHEMA, () -> at(2).registerSchema(next)))
                .hasMessageContainingAll(
                        "Version 2 is already incompatible with version 1",
                        "delete version 1 softly",
                        "is google.protobuf.Timestamp in version 1, but Money in the new schema");
        var deleted = at(1).deleteSubject(DeleteSubjectRequest.newBuilder()
                .setSubject("s")
                .setVersion(1)
                .build());
        assertThat(deleted.getVersionsList()).containsExactly(1);
        assertThat(at(2).registerSchema(next).getVersion()).isEqualTo(3);
        assertThat(schema(2, 1).getId()).isEqualTo(1);
    }

    private static RegisterSchemaRequest.Builder payment(String fields) {
        return RegisterSchemaRequest.newBuilder()
                .setSubject("s")
                .setSource(SchemaSource.newBuilder()
                        .setType(SchemaType.SCHEMA_TYPE_PROTOBUF)
                        .setText("syntax = 'proto3'; import 'google/protobuf/timestamp.proto'; message Payment { "
                                + fields + " } message Money { int64 cents = 1; }"));
    }

    @Test
    void aReadOnlyRegistryStillFindsWhatItHas() {
        SchemaVersion first = register("s", record("a"));
        configure(config("open").setMode(RegistryMode.REGISTRY_MODE_READWRITE));
        configure(config("").setMode(RegistryMode.REGISTRY_MODE_READONLY));
        assertThat(register("s", record("a"))).isEqualTo(first);
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> register("s", record("aB")));
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> delete("s", false));
        register("open", record("a"));
        configure(config("").setMode(RegistryMode.REGISTRY_MODE_READONLY_OVERRIDE));
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> register("open", record("aB")));
    }

    @Test
    void subjectsAndColumnListsShareTheirNames() {
        register("subject", "\"int\"");
        assertThat(GrpcErrors.fromStatus(catchThrowable(() -> putColumns("subject")))
                        .code())
                .isEqualTo(ErrorCode.RESOURCE_IN_USE);
        putColumns("columns");
        rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> register("columns", "\"int\""));
    }

    @Test
    void aDeliveryKeepsTheLastVersionOfItsSubject() {
        register("s", record("a"));
        register("s", record("aB"));
        var unused = cluster.controllers
                .get(0)
                .backend()
                .propose(MetadataCommands.putDefinition(PutDefinitionCommand.newBuilder()
                        .setKind(Deliveries.KIND)
                        .setName("lake")
                        .setSpec(DeliverySpec.newBuilder()
                                .setSchemaName("s")
                                .build()
                                .toByteString())
                        .build()))
                .join();
        var deleted = at(1).deleteSubject(DeleteSubjectRequest.newBuilder()
                .setSubject("s")
                .setVersion(1)
                .build());
        assertThat(deleted.getVersionsList()).containsExactly(1);
        assertThat(rejected(RegistryError.OPERATION_NOT_PERMITTED, () -> delete("s", false)))
                .hasMessageContaining("lake");
    }

    @Test
    void rejectsWhatExceedsItsLimits() {
        String large = "{\"type\":\"fixed\",\"name\":\"F\",\"size\":%d,\"doc\":\"" + "x".repeat(1_040_000) + "\"}";
        rejected(RegistryError.SCHEMA_TOO_LARGE, () -> register("s", large + " ".repeat(10_000)));
        rejected(RegistryError.INVALID_SUBJECT, () -> register(":.context:s", "\"int\""));
        for (int i = 1; i <= 64; i++) {
            register("s" + i, large.formatted(i));
        }
        assertThat(GrpcErrors.fromStatus(catchThrowable(() -> register("s", large.formatted(65)))))
                .hasMessageContaining("registry-bytes");
        delete("s1", false);
        delete("s1", true);
        register("s", large.formatted(65));
    }

    @Test
    void anotherLeaderContinuesTheIdsAndAStaleDecisionIsRefused() {
        register("a", "\"int\"");
        long seen = state().revision();
        cluster.logs.lead(new NodeId("c2"));
        cluster.env.runFor(Duration.ofSeconds(1));
        assertThat(register("b", "\"long\"").getSchema().getId()).isEqualTo(2);
        MetadataEntry stale = MetadataEntry.newBuilder()
                .setRegistry(RegistryCommand.newBuilder()
                        .setSeenRevision(seen)
                        .addRecords(RegistryRecord.newBuilder().setSchemaGone(1)))
                .build();
        assertThat(apply(machine(), stale)).isInstanceOf(Outcome.Refused.class);
        assertThat(state().schema(1)).isPresent();
    }

    @Test
    void aRestoreKeepsTheSchemasOfItsRecordsAndNeverReusesAnId() throws IOException {
        register("before", "\"int\"");
        byte[] cut = snapshot();
        register("during", "\"long\"");
        byte[] later = snapshot();
        int lost = register("after", "\"string\"").getSchema().getId();

        RegistryState first = restored(cut, later, 60_000);
        assertThat(first.subjectsFrom("")).containsExactly("before", "during");
        assertThat(first.nextId()).isGreaterThan(lost + 999_000);
        assertThat(restored(cut, later, 660_000).nextId())
                .as("the same backup, ten minutes later")
                .isGreaterThan(first.nextId() + 2_000);
    }

    /** Whatever is registered and deleted, an ID keeps its meaning and every stored reference can be followed. */
    @Test
    void randomHistoriesKeepIdsAndReferencesIntact() {
        configure(config("").setCompatibility(CompatibilityLevel.COMPATIBILITY_LEVEL_NONE));
        Random random = new Random(7);
        Map<Integer, String> meanings = new HashMap<>();
        int removals = 0;
        for (int step = 0; step < 600; step++) {
            String subject = "s" + random.nextInt(4);
            int before = state().schemaCount();
            DeleteSubjectRequest.Builder deletion =
                    DeleteSubjectRequest.newBuilder().setSubject(subject).setPermanent(random.nextBoolean());
            Throwable failure = catchThrowable(() -> {
                Object unused = switch (random.nextInt(8)) {
                    case 0 -> register(subject, record("abc".substring(random.nextInt(3))));
                    case 1 -> at(1).registerSchema(referring(subject, "s" + random.nextInt(4)));
                    case 2, 3, 4 ->
                        at(1).deleteSubject(
                                        deletion.setVersion(random.nextInt(2)).build());
                    default -> at(1).deleteSubject(deletion.build());
                };
            });
            if (failure != null) {
                assertThat(RegistryError.of(GrpcErrors.fromStatus(failure))).isPresent();
            }
            RegistryState state = state();
            removals += state.schemaCount() < before ? 1 : 0;
            state.subjectsFrom("")
                    .flatMap(name -> state.versions(name).values().stream())
                    .map(state::schemaOf)
                    .forEach(schema -> {
                        assertThat(meanings.computeIfAbsent(schema.getId(), id -> schema.getGuid()))
                                .isEqualTo(schema.getGuid());
                        schema.getReferencesList().forEach(state::schemaOf);
                    });
            assertThat(RegistryState.EMPTY.apply(state.toRecords())).isEqualTo(state);
        }
        assertThat(removals).isGreaterThan(3);
    }

    private RegistryState restored(byte[] cut, byte[] later, long wallMillis) throws IOException {
        Path restored = Files.createDirectory(directory.resolve("restored-" + wallMillis));
        Files.write(
                restored.resolve(MetadataStateMachine.FILE),
                RestoredMetadata.read(cut, later)
                        .as("p", Map.of(), 1_000, Map.of())
                        .file());
        MetadataStateMachine machine = new MetadataStateMachine(restored, (records, image) -> {});
        var unused = machine.open();
        MetadataEntry early = MetadataEntry.newBuilder()
                .setRegistry(RegistryCommand.newBuilder()
                        .setSeenRevision(machine.registry().revision()))
                .build();
        assertThat(apply(machine, early)).isInstanceOf(Outcome.Refused.class);
        assertThat(apply(machine, MetadataCommands.finishRestore("id", wallMillis)))
                .isInstanceOf(Outcome.Accepted.class);
        return machine.registry();
    }

    private static Outcome apply(MetadataStateMachine machine, MetadataEntry entry) {
        return machine.apply(new LogPosition(9, 9_000), MetadataEntryCodec.encode(STAMP, entry))
                .outcome();
    }

    private byte[] snapshot() {
        return new MetadataSnapshot(machine().image(), machine().coordination(), state(), new LogPosition(1, 1))
                .encode();
    }

    private MetadataStateMachine machine() {
        return cluster.controllers.get(2).stateMachine();
    }

    private RegistryState state() {
        return machine().registry();
    }

    private RegistryServiceBlockingStub at(int controller) {
        return RegistryServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c" + controller)));
    }

    private static String record(String fields) {
        List<String> list = fields.chars()
                .mapToObj(c -> "{\"name\":\"%s\",\"type\":\"int\"%s}"
                        .formatted(
                                Character.toString(Character.toLowerCase(c)),
                                Character.isUpperCase(c) ? ",\"default\":0" : ""))
                .toList();
        return "{\"type\":\"record\",\"name\":\"R\",\"fields\":" + list + "}";
    }

    private static SchemaSource.Builder avro(String text) {
        return SchemaSource.newBuilder().setText(text);
    }

    private static RegisterSchemaRequest referring(String subject, String target) {
        return RegisterSchemaRequest.newBuilder()
                .setSubject(subject)
                .setSource(avro("{\"type\":\"array\",\"items\":\"R\"}")
                        .addReferences(SchemaReference.newBuilder().setName("R").setSubject(target)))
                .build();
    }

    private SchemaVersion register(String subject, String text) {
        return imported(subject, text, 0, 0);
    }

    private SchemaVersion imported(String subject, String text, int id, int version) {
        return at(2).registerSchema(RegisterSchemaRequest.newBuilder()
                .setSubject(subject)
                .setSource(avro(text))
                .setId(id)
                .setVersion(version)
                .build());
    }

    private RegisteredSchema schema(int controller, int id) {
        return at(controller)
                .getRegisteredSchema(
                        GetRegisteredSchemaRequest.newBuilder().setId(id).build());
    }

    private void delete(String subject, boolean permanent) {
        var unused = at(2).deleteSubject(DeleteSubjectRequest.newBuilder()
                .setSubject(subject)
                .setPermanent(permanent)
                .build());
    }

    private static UpdateRegistryConfigRequest.Builder config(String subject) {
        return UpdateRegistryConfigRequest.newBuilder().setSubject(subject);
    }

    private void configure(UpdateRegistryConfigRequest.Builder request) {
        var unused = at(2).updateRegistryConfig(request.build());
    }

    private void putColumns(String name) {
        var unused = SchemaServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                .putSchema(PutSchemaRequest.newBuilder()
                        .setName(name)
                        .setSpec(SchemaSpec.newBuilder().setColumns("a int"))
                        .build());
    }

    private static MillraceException rejected(RegistryError reason, ThrowingCallable call) {
        Throwable failure = catchThrowable(call);
        assertThat(failure).as("a rejection with %s", reason).isNotNull();
        MillraceException known = GrpcErrors.fromStatus(failure);
        assertThat(RegistryError.of(known)).as(known.getMessage()).contains(reason);
        return known;
    }

    @Test
    void edition2024IsAccepted() {
        RegisterSchemaRequest request = RegisterSchemaRequest.newBuilder()
                .setSubject("s")
                .setSource(SchemaSource.newBuilder()
                        .setType(SchemaType.SCHEMA_TYPE_PROTOBUF)
                        .setText("// New.\nedition='2024'; message M {}"))
                .build();
        assertThat(at(2).registerSchema(request).getVersion()).isEqualTo(1);
    }
}
