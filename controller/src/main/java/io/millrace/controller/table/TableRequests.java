package io.millrace.controller.table;

import io.millrace.common.error.ConstraintMessages;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.proto.api.v1.AttributeChange;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.Conditions;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemUpdate;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.TableIndex;
import io.millrace.proto.api.v1.UpdateTableRequest;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.proto.storage.v1.AttributeChangeState;
import io.millrace.proto.storage.v1.AttributeListState;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributeTestState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.BlobSetState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.ConditionsState;
import io.millrace.proto.storage.v1.ItemKeyState;
import io.millrace.proto.storage.v1.ItemUpdateState;
import io.millrace.proto.storage.v1.TableIndexState;
import io.millrace.proto.storage.v1.TableState;
import io.millrace.proto.storage.v1.TextSetState;
import io.millrace.proto.storage.v1.UnitsState;
import io.millrace.proto.storage.v1.UpdateTableCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Requests about lease tables as commands, checked by themselves: what gets into the log must be decided on every replica, so a number is
 * a number there, and nothing is nested deeper than Protocol Buffers read.
 */
final class TableRequests {

    /** Most writes of one request. */
    static final int MAX_WRITES = 100;

    private static final String NAME_PATTERN = "[a-zA-Z0-9_.-]{3,255}";
    private static final Pattern NAME = Pattern.compile(NAME_PATTERN);
    private static final int MAX_DEPTH = 12;
    private static final int MAX_DIGITS = 38;
    private static final int MAX_MAGNITUDE = 126;
    private static final List<String> TYPES = List.of("S", "N", "B", "BOOL", "NULL", "SS", "NS", "BS", "L", "M");

    private TableRequests() {}

    static TableState table(CreateTableRequest request) {
        List<String> key = keyAttributes(request);
        TableState.Builder table = TableState.newBuilder()
                .setName(name("table_name", request.getTableName()))
                .setKeyAttribute(key.get(0))
                .setRangeAttribute(key.size() > 1 ? key.get(1) : "")
                .setDeletionProtection(request.getDeletionProtection())
                .setReadUnits(request.getProvisioned().getRead())
                .setWriteUnits(request.getProvisioned().getWrite());
        if (request.getIndexesCount() > 1) {
            throw invalid(
                    "A lease table can have at most one index, but the request has " + request.getIndexesCount() + ".");
        }
        request.getIndexesList().forEach(index -> table.addIndexes(index(index)));
        return table.build();
    }

    private static List<String> keyAttributes(CreateTableRequest request) {
        List<String> both = request.getKeyAttributesList();
        if (both.isEmpty()) {
            return List.of(attribute(request.getKeyAttribute()));
        }
        if (both.size() != 2
                || both.get(0).equals(both.get(1))
                || !request.getKeyAttribute().isEmpty()) {
            throw invalid("A key has either one attribute, or a hash attribute and a different range attribute.");
        }
        return both.stream().map(TableRequests::attribute).toList();
    }

    private static TableIndexState index(TableIndex index) {
        return TableIndexState.newBuilder()
                .setName(name("index_name", index.getIndexName()))
                .setHashAttribute(attribute(index.getHashAttribute()))
                .setRangeAttribute(index.getRangeAttribute())
                .setKeysOnly(index.getKeysOnly())
                .build();
    }

    static UpdateTableCommand update(UpdateTableRequest request) {
        UpdateTableCommand.Builder command = UpdateTableCommand.newBuilder().setTable(request.getTableName());
        switch (request.getChangeCase()) {
            case ADD_INDEX -> command.setAddIndex(index(request.getAddIndex()));
            case REMOVE_INDEX -> command.setRemoveIndex(request.getRemoveIndex());
            case DELETION_PROTECTION -> command.setDeletionProtection(request.getDeletionProtection());
            case EXPIRY_ATTRIBUTE ->
                command.setExpiryAttribute(
                        request.getExpiryAttribute().isEmpty() ? "" : attribute(request.getExpiryAttribute()));
            case PROVISIONED ->
                command.setUnits(UnitsState.newBuilder()
                        .setRead(request.getProvisioned().getRead())
                        .setWrite(request.getProvisioned().getWrite()));
            case CHANGE_NOT_SET -> throw invalid("Specify a change to the table.");
        }
        return command.build();
    }

    static List<WrittenItem> writes(WriteItemsRequest request) {
        if (request.getWritesCount() < 1 || request.getWritesCount() > MAX_WRITES) {
            throw invalid("writes has " + request.getWritesCount() + " entries; it must have 1 to " + MAX_WRITES + ".");
        }
        return request.getWritesList().stream()
                .map(write -> write(request.getTableName(), write))
                .toList();
    }

    private static WrittenItem write(String table, ItemWrite write) {
        WrittenItem.Builder written = WrittenItem.newBuilder().setTable(table).addAllCopies(write.getCopiesList());
        if (write.hasCondition()) {
            written.setCondition(condition(write.getCondition()));
        }
        switch (write.getChangeCase()) {
            case PUT -> written.setPut(attributes(write.getPut(), 0));
            case UPDATE -> written.setUpdate(update(write.getUpdate()));
            case DELETE -> written.setDelete(key(write.getDelete()));
            case CHANGE_NOT_SET -> throw invalid("Specify what to write: put, update or delete.");
        }
        return written.build();
    }

    static ItemKeyState key(ItemKey key) {
        return ItemKeyState.newBuilder()
                .setAttribute(key.getAttribute())
                .setValue(key.getValue())
                .setSecondAttribute(key.getSecondAttribute())
                .setSecondValue(key.getSecondValue())
                .build();
    }

    private static ItemUpdateState update(ItemUpdate update) {
        ItemUpdateState.Builder state = ItemUpdateState.newBuilder().setKey(key(update.getKey()));
        Set<List<String>> changed = new HashSet<>();
        Set<List<String>> passed = new HashSet<>();
        for (AttributeChange change : update.getChangesList()) {
            List<String> path = path(change.getAttribute(), change.getPathList());
            boolean overlaps = passed.contains(path);
            for (int length = 1; length <= path.size(); length++) {
                overlaps |= changed.contains(path.subList(0, length));
                passed.add(path.subList(0, length));
            }
            if (overlaps) {
                throw invalid("Two document paths overlap with each other; attribute " + String.join(".", path)
                        + " is changed twice.");
            }
            changed.add(path);
            state.addChanges(change(change, path));
        }
        return state.build();
    }

    /** The path counts toward a value's depth, or repeated updates could nest an item without end. */
    private static AttributeChangeState change(AttributeChange change, List<String> path) {
        AttributeChangeState.Builder state =
                AttributeChangeState.newBuilder().setAttribute(path.get(0)).addAllNested(path.subList(1, path.size()));
        int depth = state.getNestedCount();
        return switch (change.getChangeCase()) {
            case PUT -> state.setPut(value(change.getPut(), depth)).build();
            case PUT_IF_ABSENT ->
                state.setPutIfAbsent(value(change.getPutIfAbsent(), depth)).build();
            case ADD -> state.setAdd(number(change.getAdd())).build();
            case REMOVE -> state.setRemove(true).build();
            case CHANGE_NOT_SET -> throw invalid("Specify what to do with attribute " + path.get(0) + ".");
        };
    }

    static ConditionState condition(Condition condition) {
        return condition(condition, 0);
    }

    private static ConditionState condition(Condition condition, int depth) {
        requireDepth(depth);
        ConditionState.Builder state = ConditionState.newBuilder();
        return switch (condition.getKindCase()) {
            case TEST -> state.setTest(test(condition.getTest())).build();
            case ALL -> state.setAll(conditions(condition.getAll(), depth)).build();
            case ANY -> state.setAny(conditions(condition.getAny(), depth)).build();
            case NOT -> state.setNot(condition(condition.getNot(), depth + 1)).build();
            case KIND_NOT_SET -> throw invalid("A condition is empty.");
        };
    }

    private static ConditionsState conditions(Conditions conditions, int depth) {
        if (conditions.getConditionsCount() == 0) {
            throw invalid("A condition is empty.");
        }
        ConditionsState.Builder state = ConditionsState.newBuilder();
        for (Condition part : conditions.getConditionsList()) {
            state.addConditions(condition(part, depth + 1));
        }
        return state.build();
    }

    private static AttributeTestState test(AttributeTest test) {
        List<String> path = path(test.getAttribute(), test.getPathList());
        AttributeTestState.Builder state =
                AttributeTestState.newBuilder().setAttribute(path.get(0)).addAllNested(path.subList(1, path.size()));
        return switch (test.getExpectedCase()) {
            case EQUALS -> state.setEquals(value(test.getEquals())).build();
            case EXISTS -> state.setExists(test.getExists()).build();
            case DIFFERS -> state.setDiffers(value(test.getDiffers())).build();
            case LESS -> state.setLess(ordered(test.getLess())).build();
            case AT_MOST -> state.setAtMost(ordered(test.getAtMost())).build();
            case GREATER -> state.setGreater(ordered(test.getGreater())).build();
            case AT_LEAST -> state.setAtLeast(ordered(test.getAtLeast())).build();
            case BEGINS_WITH ->
                state.setBeginsWith(prefix(test.getBeginsWith())).build();
            case TYPE -> state.setType(type(test.getType())).build();
            case EXPECTED_NOT_SET -> throw invalid("Specify the expected value of attribute " + path.get(0) + ".");
        };
    }

    private static AttributeState ordered(AttributeValue value) {
        if (!value.hasS() && !value.hasN() && !value.hasB()) {
            throw invalid("Incorrect operand type for operator or function; only S, N and B have an order.");
        }
        return value(value);
    }

    private static AttributeState prefix(AttributeValue value) {
        if (!value.hasS() && !value.hasB()) {
            throw invalid("Incorrect operand type for operator or function; begins_with takes S or B.");
        }
        return value(value);
    }

    private static String type(String name) {
        if (!TYPES.contains(name)) {
            throw invalid("Invalid attribute type name found; type: " + shortened(name) + ", valid types: " + TYPES);
        }
        return name;
    }

    private static List<String> path(String attribute, List<String> path) {
        if (path.isEmpty()) {
            return List.of(attribute(attribute));
        }
        if (!attribute.isEmpty()) {
            throw invalid("Specify either the attribute " + shortened(attribute) + " or a path.");
        }
        requireDepth(path.size() - 1);
        return path.stream().map(TableRequests::attribute).toList();
    }

    static AttributeState value(AttributeValue value) {
        return value(value, 0);
    }

    private static AttributeState value(AttributeValue value, int depth) {
        requireDepth(depth);
        AttributeState.Builder state = AttributeState.newBuilder();
        return switch (value.getValueCase()) {
            case S -> state.setS(value.getS()).build();
            case N -> state.setN(number(value.getN())).build();
            case B -> state.setB(value.getB()).build();
            case TRUTH -> state.setTruth(value.getTruth()).build();
            case NOTHING -> state.setNothing(true).build();
            case SS ->
                state.setSs(TextSetState.newBuilder().addAllValues(value.getSs().getValuesList()))
                        .build();
            case NS ->
                state.setNs(TextSetState.newBuilder()
                                .addAllValues(value.getNs().getValuesList().stream()
                                        .map(TableRequests::number)
                                        .toList()))
                        .build();
            case BS ->
                state.setBs(BlobSetState.newBuilder().addAllValues(value.getBs().getValuesList()))
                        .build();
            case L ->
                state.setL(AttributeListState.newBuilder()
                                .addAllValues(value.getL().getValuesList().stream()
                                        .map(element -> value(element, depth + 1))
                                        .toList()))
                        .build();
            case M -> state.setM(attributes(value.getM(), depth + 1)).build();
            case VALUE_NOT_SET ->
                throw invalid("Supplied AttributeValue is empty, must contain exactly one of the supported datatypes");
        };
    }

    private static AttributesState attributes(Attributes attributes, int depth) {
        AttributesState.Builder state = AttributesState.newBuilder();
        attributes.getValuesMap().forEach((name, value) -> state.putValues(attribute(name), value(value, depth)));
        return state.build();
    }

    private static String number(String text) {
        try {
            BigDecimal number = text.length() > 2 * MAX_MAGNITUDE ? BigDecimal.ZERO : new BigDecimal(text);
            BigDecimal plain = number.stripTrailingZeros();
            long magnitude = Math.abs((long) plain.precision() - plain.scale());
            if (text.length() <= 2 * MAX_MAGNITUDE && plain.precision() <= MAX_DIGITS && magnitude <= MAX_MAGNITUDE) {
                return plain.toPlainString();
            }
        } catch (NumberFormatException notOne) {
            throw invalid("The parameter cannot be converted to a numeric value: " + shortened(text));
        }
        throw invalid("Number " + shortened(text) + " has more than " + MAX_DIGITS + " digits or is out of range.");
    }

    private static String shortened(String text) {
        return QuotedText.shortened(text, MAX_DIGITS);
    }

    private static String name(String member, String name) {
        if (!NAME.matcher(name).matches()) {
            throw invalid(
                    ConstraintMessages.violation(member, name, "satisfy regular expression pattern: " + NAME_PATTERN));
        }
        return name;
    }

    private static String attribute(String name) {
        if (name.isEmpty() || name.length() > 255) {
            throw invalid("An attribute's name has " + name.length() + " characters; it must have 1 to 255.");
        }
        return name;
    }

    private static void requireDepth(int depth) {
        if (depth > MAX_DEPTH) {
            throw invalid("Nesting Levels have exceeded supported limits: there are more than " + MAX_DEPTH + ".");
        }
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.VALIDATION, message);
    }
}
