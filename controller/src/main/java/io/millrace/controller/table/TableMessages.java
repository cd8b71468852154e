package io.millrace.controller.table;

import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.table.state.ItemKeys;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.proto.api.v1.AttributeList;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.Blobs;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.ItemWriteResult;
import io.millrace.proto.api.v1.ProvisionedUnits;
import io.millrace.proto.api.v1.ReturnedItem;
import io.millrace.proto.api.v1.TableDescription;
import io.millrace.proto.api.v1.TableIndex;
import io.millrace.proto.api.v1.Texts;
import io.millrace.proto.api.v1.WriteItemsResponse;
import io.millrace.proto.storage.v1.AttributeState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.ItemKeyState;
import io.millrace.proto.storage.v1.TableState;
import java.util.List;

/** Lease tables and their items in the words of the public API. */
final class TableMessages {

    private TableMessages() {}

    static TableDescription description(LeaseTable table) {
        TableState definition = table.definition();
        CreateTableRequest.Builder made = CreateTableRequest.newBuilder()
                .setTableName(table.name())
                .setDeletionProtection(definition.getDeletionProtection());
        if (definition.getRangeAttribute().isEmpty()) {
            made.setKeyAttribute(definition.getKeyAttribute());
        } else {
            made.addAllKeyAttributes(ItemKeys.attributes(definition));
        }
        if (definition.getReadUnits() > 0) {
            made.setProvisioned(ProvisionedUnits.newBuilder()
                    .setRead(definition.getReadUnits())
                    .setWrite(definition.getWriteUnits()));
        }
        definition
                .getIndexesList()
                .forEach(index -> made.addIndexes(TableIndex.newBuilder()
                        .setIndexName(index.getName())
                        .setHashAttribute(index.getHashAttribute())
                        .setRangeAttribute(index.getRangeAttribute())
                        .setKeysOnly(index.getKeysOnly())));
        return TableDescription.newBuilder()
                .setTable(made)
                .setCreatedMillis(definition.getCreatedMillis())
                .setItemCount(table.items().size())
                .setSizeBytes(table.bytes())
                .setExpiryAttribute(definition.getExpiryAttribute())
                .build();
    }

    static ItemKey key(ItemKeyState key) {
        return ItemKey.newBuilder()
                .setAttribute(key.getAttribute())
                .setValue(key.getValue())
                .setSecondAttribute(key.getSecondAttribute())
                .setSecondValue(key.getSecondValue())
                .build();
    }

    /** @param writes that have these results, in the same order */
    static WriteItemsResponse results(List<ItemWrite> writes, List<ItemResult> results) {
        WriteItemsResponse.Builder response = WriteItemsResponse.newBuilder();
        for (int i = 0; i < writes.size(); i++) {
            response.addResults(result(writes.get(i), results.get(i)));
        }
        return response.build();
    }

    private static ItemWriteResult result(ItemWrite write, ItemResult result) {
        boolean failed = result.kind() == ItemResult.Kind.CONDITION_FAILED;
        ItemWriteResult.Builder proto = ItemWriteResult.newBuilder().setConditionFailed(failed);
        result.refusal().ifPresent(it -> proto.setErrorCode(it.code().name()).setErrorMessage(it.message()));
        ReturnedItem returned = failed ? write.getWhenFailed() : write.getWhenWritten();
        if (returned != ReturnedItem.RETURNED_NOTHING && returned != ReturnedItem.RETURNED_AFTER) {
            result.before().map(TableMessages::attributes).ifPresent(proto::setBefore);
        }
        if (returned != ReturnedItem.RETURNED_NOTHING && returned != ReturnedItem.RETURNED_BEFORE) {
            result.after().map(TableMessages::attributes).ifPresent(proto::setAfter);
        }
        return proto.build();
    }

    static Attributes attributes(AttributesState state) {
        Attributes.Builder attributes = Attributes.newBuilder();
        state.getValuesMap().forEach((name, value) -> attributes.putValues(name, value(value)));
        return attributes.build();
    }

    private static AttributeValue value(AttributeState state) {
        AttributeValue.Builder value = AttributeValue.newBuilder();
        return switch (state.getValueCase()) {
            case S -> value.setS(state.getS()).build();
            case N -> value.setN(state.getN()).build();
            case B -> value.setB(state.getB()).build();
            case TRUTH -> value.setTruth(state.getTruth()).build();
            case NOTHING -> value.setNothing(true).build();
            case SS ->
                value.setSs(Texts.newBuilder().addAllValues(state.getSs().getValuesList()))
                        .build();
            case NS ->
                value.setNs(Texts.newBuilder().addAllValues(state.getNs().getValuesList()))
                        .build();
            case BS ->
                value.setBs(Blobs.newBuilder().addAllValues(state.getBs().getValuesList()))
                        .build();
            case L ->
                value.setL(AttributeList.newBuilder()
                                .addAllValues(state.getL().getValuesList().stream()
                                        .map(TableMessages::value)
                                        .toList()))
                        .build();
            case M -> value.setM(attributes(state.getM())).build();
            case VALUE_NOT_SET ->
                throw new IllegalArgumentException("a value was written by a newer version; upgrade this server");
        };
    }
}
