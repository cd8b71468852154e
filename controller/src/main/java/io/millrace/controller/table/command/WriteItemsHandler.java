package io.millrace.controller.table.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Accepted;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.CopyFences;
import io.millrace.controller.coordination.ItemResult;
import io.millrace.controller.table.state.ItemConditions;
import io.millrace.controller.table.state.ItemKeys;
import io.millrace.controller.table.state.ItemUpdates;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.controller.table.state.LeaseTables;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.ItemGone;
import io.millrace.proto.storage.v1.ItemKeyState;
import io.millrace.proto.storage.v1.ItemState;
import io.millrace.proto.storage.v1.TableState;
import io.millrace.proto.storage.v1.WriteItemsCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Writes items of lease tables, each only if its condition holds. If two writers expect the same old item, the first in
 * the log succeeds and the other is notified of its failure. This ensures that a lease has a single holder.
 */
public final class WriteItemsHandler {

    private final long nowMillis;
    private final List<CoordinationRecord> records = new ArrayList<>();
    private LeaseTables tables;

    private WriteItemsHandler(LeaseTables tables, long nowMillis) {
        this.tables = tables;
        this.nowMillis = nowMillis;
    }

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, long nowMillis, WriteItemsCommand command) {
        WriteItemsHandler handler = new WriteItemsHandler(state.tables(), nowMillis);
        List<ItemResult> results = command.getWritesList().stream()
                .map(write -> CopyFences.refusal(image, write.getCopiesList())
                        .map(ItemResult::refused)
                        .orElseGet(() -> handler.write(write)))
                .toList();
        return new Accepted(handler.records, new Answer.Written(results));
    }

    private ItemResult write(WrittenItem write) {
        Optional<LeaseTable> table = tables.table(write.getTable());
        if (table.isEmpty()) {
            return ItemResult.refused(TableRefusals.notFound(write.getTable()));
        }
        TableState definition = table.get().definition();
        return switch (write.getChangeCase()) {
            case PUT ->
                ItemKeys.missing(definition, write.getPut())
                        .map(attribute -> ItemResult.refused(TableRefusals.missingKey(attribute)))
                        .orElseGet(() -> change(table.get(), write.getPut(), write));
            case UPDATE -> change(table.get(), write.getUpdate().getKey(), write);
            case DELETE -> change(table.get(), write.getDelete(), write);
            case CHANGE_NOT_SET ->
                throw new IllegalArgumentException(
                        "an item operation was written by a newer version; upgrade this server");
        };
    }

    private ItemResult change(LeaseTable table, ItemKeyState key, WrittenItem write) {
        return ItemKeys.item(table.definition(), key)
                .map(keyed -> change(table, keyed, write))
                .orElseGet(() -> ItemResult.refused(TableRefusals.otherKey()));
    }

    /** @param keyed has the attributes of the key */
    private ItemResult change(LeaseTable table, AttributesState keyed, WrittenItem write) {
        String key = ItemKeys.stored(table.definition(), keyed);
        Optional<AttributesState> before = table.item(key).map(ItemState::getAttributes);
        AttributesState seen = before.orElse(AttributesState.getDefaultInstance());
        if (write.hasCondition() && !ItemConditions.hold(write.getCondition(), seen)) {
            return ItemResult.conditionFailed(before);
        }
        if (write.hasDelete()) {
            if (before.isPresent()) {
                ItemGone gone =
                        ItemGone.newBuilder().setTable(table.name()).setKey(key).build();
                records.add(CoordinationRecord.newBuilder().setItemGone(gone).build());
                tables = tables.without(gone);
            }
            return ItemResult.written(before, Optional.empty());
        }
        return write.hasPut()
                ? store(table, key, before, write.getPut())
                : update(table, key, before, before.orElse(keyed), write);
    }

    private ItemResult update(
            LeaseTable table, String key, Optional<AttributesState> before, AttributesState item, WrittenItem write) {
        List<String> ofKey = ItemKeys.attributes(table.definition());
        var changes = write.getUpdate().getChangesList();
        for (var change : changes) {
            if (ofKey.contains(change.getAttribute())) {
                return ItemResult.refused(TableRefusals.keyChanged(change.getAttribute()));
            }
        }
        if (!ItemUpdates.havePaths(item, changes)) {
            return ItemResult.refused(TableRefusals.noPath());
        }
        return ItemUpdates.apply(item, changes)
                .map(after -> store(table, key, before, after))
                .orElseGet(() -> ItemResult.refused(TableRefusals.noNumber()));
    }

    private ItemResult store(LeaseTable table, String key, Optional<AttributesState> before, AttributesState after) {
        ItemState item = ItemState.newBuilder()
                .setTable(table.name())
                .setKey(key)
                .setAttributes(after)
                .setWrittenMillis(nowMillis)
                .build();
        Optional<Refused> full = full(item, before.isEmpty());
        if (full.isPresent()) {
            return ItemResult.refused(full.get());
        }
        records.add(CoordinationRecord.newBuilder().setItem(item).build());
        tables = tables.with(item);
        return ItemResult.written(before, Optional.of(after));
    }

    private Optional<Refused> full(ItemState item, boolean isNew) {
        int bytes = item.getSerializedSize();
        if (bytes > LeaseTables.MAX_ITEM_BYTES) {
            return Optional.of(TableRefusals.tooLarge(bytes, LeaseTables.MAX_ITEM_BYTES));
        }
        if (isNew && tables.itemCount() >= LeaseTables.MAX_ITEMS) {
            return Optional.of(TableRefusals.full(LeaseTables.MAX_ITEMS + " items"));
        }
        // Existing items can be renewed even if the tables are full.
        return isNew && tables.bytes() + bytes > LeaseTables.MAX_BYTES
                ? Optional.of(TableRefusals.full((LeaseTables.MAX_BYTES >> 20) + " MiB"))
                : Optional.empty();
    }
}
