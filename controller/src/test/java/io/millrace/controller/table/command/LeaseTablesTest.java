package io.millrace.controller.table.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.coordination.ItemResult.Kind;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.controller.table.state.LeaseTables;
import io.millrace.proto.storage.v1.AttributeChangeState;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributeTestState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.ConditionsState;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.ItemKeyState;
import io.millrace.proto.storage.v1.ItemUpdateState;
import io.millrace.proto.storage.v1.TableCommand;
import io.millrace.proto.storage.v1.TableIndexState;
import io.millrace.proto.storage.v1.TableState;
import io.millrace.proto.storage.v1.TextSetState;
import io.millrace.proto.storage.v1.UpdateTableCommand;
import io.millrace.proto.storage.v1.WriteItemsCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Every rule and every refusal of lease tables. */
class LeaseTablesTest {

    private static final String TABLE = "billing";

    private CoordinationState state = CoordinationState.EMPTY;
    private long nowMillis = 1000;

    @BeforeEach
    void create() {
        accept(table(TableCommand.newBuilder()
                .setCreate(TableState.newBuilder().setName(TABLE).setKeyAttribute("leaseKey"))));
    }

    private CoordinationOutcome apply(CoordinationEntry command) {
        CoordinationOutcome outcome = CoordinationHandlers.decide(
                state,
                MetadataImage.EMPTY,
                new Stamp(nowMillis, Quotas.of(Limits.AWS_2026), Optional.empty()),
                command);
        if (outcome instanceof CoordinationOutcome.Accepted accepted) {
            state = state.apply(accepted.records());
        }
        return outcome;
    }

    private Answer accept(CoordinationEntry command) {
        return ((CoordinationOutcome.Accepted) apply(command)).answer();
    }

    private static CoordinationEntry table(TableCommand.Builder command) {
        return CoordinationEntry.newBuilder().setTable(command).build();
    }

    private List<ItemResult> write(WrittenItem.Builder... writes) {
        WriteItemsCommand.Builder command = WriteItemsCommand.newBuilder();
        for (WrittenItem.Builder write : writes) {
            command.addWrites(write.setTable(TABLE));
        }
        return ((Answer.Written) accept(
                        CoordinationEntry.newBuilder().setWriteItems(command).build()))
                .results();
    }

    private static AttributeState text(String value) {
        return AttributeState.newBuilder().setS(value).build();
    }

    private static AttributeState number(String value) {
        return AttributeState.newBuilder().setN(value).build();
    }

    private static WrittenItem.Builder put(String key, Map<String, AttributeState> more) {
        return WrittenItem.newBuilder()
                .setPut(AttributesState.newBuilder()
                        .putValues("leaseKey", text(key))
                        .putAllValues(more));
    }

    private static WrittenItem.Builder update(String key, AttributeChangeState.Builder... changes) {
        ItemUpdateState.Builder update = ItemUpdateState.newBuilder().setKey(key(key));
        for (AttributeChangeState.Builder change : changes) {
            update.addChanges(change);
        }
        return WrittenItem.newBuilder().setUpdate(update);
    }

    private static ItemKeyState key(String key) {
        return ItemKeyState.newBuilder().setAttribute("leaseKey").setValue(key).build();
    }

    private static AttributeChangeState.Builder change(String attribute) {
        return AttributeChangeState.newBuilder().setAttribute(attribute);
    }

    private static ConditionState equal(String attribute, AttributeState value) {
        return ConditionState.newBuilder()
                .setTest(AttributeTestState.newBuilder().setAttribute(attribute).setEquals(value))
                .build();
    }

    private static ConditionState exists(String attribute, boolean exists) {
        return ConditionState.newBuilder()
                .setTest(AttributeTestState.newBuilder().setAttribute(attribute).setExists(exists))
                .build();
    }

    private Map<String, AttributeState> item(String key) {
        return state.tables()
                .table(TABLE)
                .orElseThrow()
                .item(key)
                .orElseThrow()
                .getAttributes()
                .getValuesMap();
    }

    @Test
    void ofTwoThatMakeTheSameItemOneIsRefusedAndSeesTheOther() {
        List<ItemResult> results = write(
                put("a", Map.of("leaseOwner", text("ann"))).setCondition(exists("leaseKey", false)),
                put("a", Map.of("leaseOwner", text("bob"))).setCondition(exists("leaseKey", false)));
        assertThat(results).extracting(ItemResult::kind).containsExactly(Kind.WRITTEN, Kind.CONDITION_FAILED);
        assertThat(results.get(1).before().orElseThrow().getValuesOrThrow("leaseOwner"))
                .isEqualTo(text("ann"));
        assertThat(item("a")).containsEntry("leaseOwner", text("ann"));
    }

    @Test
    void updatesAddPutAndRemove() {
        write(put("a", Map.of("leaseCounter", number("9"), "checkpointOwner", text("bob"))));
        ItemResult result = write(update(
                        "a",
                        change("leaseCounter").setAdd("1"),
                        change("switches").setAdd("1"),
                        change("leaseOwner").setPut(text("ann")),
                        change("checkpointOwner").setRemove(true)))
                .get(0);
        assertThat(result.after().orElseThrow().getValuesMap())
                .isEqualTo(item("a"))
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        "leaseKey", text("a"),
                        "leaseCounter", number("10"),
                        "switches", number("1"),
                        "leaseOwner", text("ann")));
    }

    @Test
    void anUpdateMakesTheItemThatIsMissing() {
        write(update("new", change("x").setPut(text("y"))));
        assertThat(item("new")).containsExactlyInAnyOrderEntriesOf(Map.of("leaseKey", text("new"), "x", text("y")));
    }

    @Test
    void numbersAreEqualByValueAndSetsWithoutOrder() {
        write(put("a", Map.of("n", number("1.50"), "set", set("x", "y"))));
        assertThat(write(put("a", Map.of("set", set("x", "y"))).setCondition(equal("n", number("1.5"))))
                        .get(0)
                        .kind())
                .isEqualTo(Kind.WRITTEN);
        assertThat(write(put("a", Map.of()).setCondition(equal("set", set("y", "x"))))
                        .get(0)
                        .kind())
                .isEqualTo(Kind.WRITTEN);
        assertThat(write(put("a", Map.of()).setCondition(equal("gone", text(""))))
                        .get(0)
                        .kind())
                .isEqualTo(Kind.CONDITION_FAILED);
    }

    /** So the KCL 1 sees to it that nobody goes on in a shard that has ended. */
    @Test
    void aValueMayBeExcluded() {
        ConditionState notEnded = ConditionState.newBuilder()
                .setTest(AttributeTestState.newBuilder()
                        .setAttribute("checkpoint")
                        .setDiffers(text("SHARD_END")))
                .build();
        assertThat(write(
                        put("a", Map.of("checkpoint", text("1"))).setCondition(notEnded),
                        put("a", Map.of("checkpoint", text("SHARD_END"))).setCondition(notEnded),
                        put("a", Map.of("checkpoint", text("2"))).setCondition(notEnded)))
                .extracting(ItemResult::kind)
                .containsExactly(Kind.WRITTEN, Kind.WRITTEN, Kind.CONDITION_FAILED);
    }

    private static AttributeState set(String... values) {
        return AttributeState.newBuilder()
                .setSs(TextSetState.newBuilder().addAllValues(List.of(values)))
                .build();
    }

    @Test
    void conditionsAreJoinedByAndAndOr() {
        write(put("a", Map.of("x", text("1"))));
        ConditionsState parts = ConditionsState.newBuilder()
                .addConditions(exists("x", true))
                .addConditions(equal("x", text("2")))
                .build();
        assertThat(write(put("a", Map.of("x", text("1")))
                        .setCondition(ConditionState.newBuilder().setAll(parts))))
                .extracting(ItemResult::kind)
                .containsExactly(Kind.CONDITION_FAILED);
        assertThat(write(put("a", Map.of("x", text("1")))
                        .setCondition(ConditionState.newBuilder().setAny(parts))))
                .extracting(ItemResult::kind)
                .containsExactly(Kind.WRITTEN);
    }

    @Test
    void aDeletedItemIsGoneAndDeletingItAgainDoesNoHarm() {
        write(put("a", Map.of()));
        assertThat(write(
                        WrittenItem.newBuilder().setDelete(key("a")),
                        WrittenItem.newBuilder().setDelete(key("a"))))
                .extracting(ItemResult::kind)
                .containsOnly(Kind.WRITTEN);
        assertThat(state.tables().itemCount()).isZero();
        assertThat(state.tables().bytes()).isZero();
    }

    @Test
    void whatFitsNoTableIsRefused() {
        write(put("a", Map.of("x", text("y"))));
        assertThat(messages(
                        update("a", change("leaseKey").setPut(text("b"))),
                        update("a", change("x").setAdd("1")),
                        WrittenItem.newBuilder()
                                .setPut(AttributesState.newBuilder().putValues("x", text("y"))),
                        WrittenItem.newBuilder()
                                .setDelete(ItemKeyState.newBuilder()
                                        .setAttribute("id")
                                        .setValue("a")),
                        put("b", Map.of("x", text("y".repeat(LeaseTables.MAX_ITEM_BYTES))))))
                .satisfiesExactly(
                        it -> assertThat(it).contains("Cannot update attribute leaseKey"),
                        it -> assertThat(it).contains("incorrect data type"),
                        it -> assertThat(it).contains("Missing the key leaseKey"),
                        it -> assertThat(it).contains("does not match the schema"),
                        it -> assertThat(it).contains("Item size has exceeded"));
    }

    private List<String> messages(WrittenItem.Builder... writes) {
        return write(writes).stream()
                .map(result -> result.refusal().orElseThrow().message())
                .toList();
    }

    @Test
    void fullTablesTakeNoNewItemsButKeepThoseThereAre() {
        WrittenItem.Builder[] all = IntStream.range(0, LeaseTables.MAX_ITEMS)
                .mapToObj(i -> put("lease-" + i, Map.of()))
                .toArray(WrittenItem.Builder[]::new);
        assertThat(write(all)).extracting(ItemResult::kind).containsOnly(Kind.WRITTEN);
        assertThat(messages(put("one-more", Map.of()))).first().asString().contains("at most 10000 items");
        assertThat(write(update("lease-7", change("leaseCounter").setAdd("1"))))
                .extracting(ItemResult::kind)
                .containsExactly(Kind.WRITTEN);
    }

    @Test
    void aTableIsMadeOnceChangedAndDeletedUnlessItIsProtected() {
        assertThat(apply(table(TableCommand.newBuilder()
                        .setCreate(TableState.newBuilder().setName(TABLE).setKeyAttribute("leaseKey")))))
                .isEqualTo(CoordinationOutcome.refused(ErrorCode.RESOURCE_IN_USE, "Table already exists: billing"));
        TableIndexState index = TableIndexState.newBuilder()
                .setName("owners")
                .setHashAttribute("leaseOwner")
                .build();
        UpdateTableCommand.Builder change = UpdateTableCommand.newBuilder().setTable(TABLE);
        accept(table(TableCommand.newBuilder().setUpdate(change.setAddIndex(index))));
        accept(table(TableCommand.newBuilder().setUpdate(change.setAddIndex(index))));
        assertThat(state.tables().table(TABLE).orElseThrow().definition().getIndexesList())
                .containsExactly(index);
        accept(table(TableCommand.newBuilder().setUpdate(change.setDeletionProtection(true))));
        assertThat(apply(table(TableCommand.newBuilder().setDelete(TABLE))))
                .isInstanceOfSatisfying(
                        CoordinationOutcome.Refused.class,
                        refused -> assertThat(refused.message()).contains("protected against deletion"));
        accept(table(TableCommand.newBuilder().setUpdate(change.setDeletionProtection(false))));
        accept(table(TableCommand.newBuilder().setDelete(TABLE)));
        assertThat(state).isEqualTo(CoordinationState.EMPTY);
        assertThat(write(put("a", Map.of())).get(0).refusal().orElseThrow().code())
                .isEqualTo(ErrorCode.RESOURCE_NOT_FOUND);
    }

    @Test
    void recordsMakeTheSameStateAgain() {
        write(put("a", Map.of("x", text("1"))), put("b", Map.of()));
        assertThat(CoordinationState.EMPTY.apply(state.toRecords())).isEqualTo(state);
        assertThat(state.tables().bytes()).isPositive();
    }
}
