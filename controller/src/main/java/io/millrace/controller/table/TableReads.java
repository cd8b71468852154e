package io.millrace.controller.table;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.table.command.TableRefusals;
import io.millrace.controller.table.state.ItemConditions;
import io.millrace.controller.table.state.ItemKeys;
import io.millrace.controller.table.state.ItemPage;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemQuery;
import io.millrace.proto.api.v1.ItemScan;
import io.millrace.proto.api.v1.ListTablesRequest;
import io.millrace.proto.api.v1.ListTablesResponse;
import io.millrace.proto.api.v1.ReadItemsRequest;
import io.millrace.proto.api.v1.ReadItemsResponse;
import io.millrace.proto.storage.v1.AttributeTestState;
import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.ConditionsState;
import io.millrace.proto.storage.v1.ItemState;
import io.millrace.proto.storage.v1.TableIndexState;
import io.millrace.proto.storage.v1.TableState;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Answers questions about lease tables from their state. Thread-safe. */
final class TableReads {

    private static final int MAX_LISTED = 100;
    private static final int MAX_SEGMENTS = 1_000_000;

    private TableReads() {}

    static ListTablesResponse list(NavigableSet<String> names, ListTablesRequest request) {
        int limit = request.getLimit() == 0 ? MAX_LISTED : request.getLimit();
        if (limit < 0 || limit > MAX_LISTED) {
            throw invalid("limit is " + Integer.toUnsignedLong(limit) + "; it must be from 1 to " + MAX_LISTED + ".");
        }
        List<String> rest = List.copyOf(names.tailSet(request.getExclusiveStartTableName(), false));
        return ListTablesResponse.newBuilder()
                .addAllTableNames(rest.subList(0, Math.min(limit, rest.size())))
                .setHasMoreTables(rest.size() > limit)
                .build();
    }

    static ReadItemsResponse items(LeaseTable table, ReadItemsRequest request) {
        return switch (request.getWhichCase()) {
            case KEY -> one(table, request.getKey());
            case QUERY -> query(table, request);
            case SCAN -> page(table, request, segment(request.getScan()), UnaryOperator.identity());
            case WHICH_NOT_SET -> throw invalid("Specify which items to read: one by its key, a query, or a scan.");
        };
    }

    private static ReadItemsResponse one(LeaseTable table, ItemKey key) {
        ReadItemsResponse.Builder response = ReadItemsResponse.newBuilder().setScannedCount(1);
        table.item(stored(table, key))
                .map(ItemState::getAttributes)
                .map(TableMessages::attributes)
                .ifPresent(response::addItems);
        return response.build();
    }

    private static String stored(LeaseTable table, ItemKey key) {
        TableState definition = table.definition();
        // Released clients may ask for an empty key, which no item has.
        if (definition.getRangeAttribute().isEmpty()
                && key.getAttribute().equals(definition.getKeyAttribute())
                && key.getSecondAttribute().isEmpty()) {
            return key.getValue();
        }
        return ItemKeys.item(definition, TableRequests.key(key))
                .map(item -> ItemKeys.stored(definition, item))
                .orElseThrow(() -> invalid(TableRefusals.otherKey().message()));
    }

    private static ReadItemsResponse query(LeaseTable table, ReadItemsRequest request) {
        String indexName = request.getQuery().getIndexName();
        Optional<TableIndexState> index = table.index(indexName);
        if (!indexName.isEmpty() && index.isEmpty()) {
            throw invalid("The table does not have the specified index: " + indexName);
        }
        String keyAttribute = table.definition().getKeyAttribute();
        String hash = index.map(TableIndexState::getHashAttribute).orElse(keyAttribute);
        ItemQuery query = hashFirst(request.getQuery(), hash);
        if (!query.getAttribute().equals(hash)) {
            throw invalid("Query condition missed key schema element: " + hash);
        }
        ConditionState equals = ConditionState.newBuilder()
                .setTest(AttributeTestState.newBuilder()
                        .setAttribute(hash)
                        .setEquals(TableRequests.value(query.getValue())))
                .build();
        String range = index.map(TableIndexState::getRangeAttribute)
                .orElse(table.definition().getRangeAttribute());
        ConditionsState.Builder all = ConditionsState.newBuilder().addConditions(equals);
        if (query.hasRange()) {
            all.addConditions(requireOnly(range, TableRequests.condition(query.getRange())));
        }
        ConditionState wanted = ConditionState.newBuilder().setAll(all).build();
        List<String> keys = new ArrayList<>(List.of(hash, range));
        keys.addAll(ItemKeys.attributes(table.definition()));
        UnaryOperator<AttributesState> shown = index.filter(TableIndexState::getKeysOnly)
                .<UnaryOperator<AttributesState>>map(it -> item -> keys(item, keys))
                .orElse(UnaryOperator.identity());
        return page(table, request, item -> ItemConditions.hold(wanted, item.getAttributes()), shown);
    }

    /** A caller that does not know the table cannot tell which of two equalities is that of the hash key. */
    private static ItemQuery hashFirst(ItemQuery query, String hash) {
        AttributeTest second = query.getRange().getTest();
        if (!second.hasEquals() || !second.getAttribute().equals(hash)) {
            return query;
        }
        AttributeTest.Builder first =
                AttributeTest.newBuilder().setAttribute(query.getAttribute()).setEquals(query.getValue());
        return query.toBuilder()
                .setAttribute(hash)
                .setValue(second.getEquals())
                .setRange(Condition.newBuilder().setTest(first))
                .build();
    }

    private static ConditionState requireOnly(String range, ConditionState condition) {
        List<ConditionState> parts = condition.hasAll() ? condition.getAll().getConditionsList() : List.of(condition);
        for (ConditionState part : parts) {
            if (part.getTest().hasDiffers()) {
                throw invalid("Invalid operator used in KeyConditionExpression: <>");
            }
            if (!part.hasTest() || !part.getTest().getAttribute().equals(range)) {
                throw invalid("Query key condition not supported: besides the hash key, it can test only the range key"
                        + (range.isEmpty() ? ", and there is none." : " " + range + "."));
            }
        }
        return condition;
    }

    private static AttributesState keys(AttributesState item, List<String> names) {
        AttributesState.Builder keys = AttributesState.newBuilder();
        names.stream().filter(item::containsValues).forEach(name -> keys.putValues(name, item.getValuesOrThrow(name)));
        return keys.build();
    }

    private static Predicate<ItemState> segment(ItemScan scan) {
        int total = Math.max(1, scan.getTotalSegments());
        if (total > MAX_SEGMENTS || scan.getSegment() < 0 || scan.getSegment() >= total) {
            throw invalid("The value for parameter Segment must be less than parameter TotalSegments: it is "
                    + Integer.toUnsignedLong(scan.getSegment()) + " of " + total + ".");
        }
        return item -> Math.floorMod(item.getKey().hashCode(), total) == scan.getSegment();
    }

    private static ReadItemsResponse page(
            LeaseTable table,
            ReadItemsRequest request,
            Predicate<ItemState> belongs,
            UnaryOperator<AttributesState> shown) {
        Optional<ConditionState> filter =
                request.hasFilter() ? Optional.of(TableRequests.condition(request.getFilter())) : Optional.empty();
        if (!table.definition().getRangeAttribute().isEmpty()
                && !request.getExclusiveStartKey().isEmpty()) {
            throw invalid("The provided starting key is invalid: it needs both the hash key and the range key.");
        }
        String after = request.hasExclusiveStart()
                ? stored(table, request.getExclusiveStart())
                : request.getExclusiveStartKey();
        ItemPage page =
                ItemPage.of(table, new ItemPage.Wanted(after, belongs, filter, Math.max(0, request.getLimit())));
        ReadItemsResponse.Builder response = ReadItemsResponse.newBuilder();
        if (!table.definition().getRangeAttribute().isEmpty()) {
            table.item(page.lastKey())
                    .map(last -> TableMessages.key(ItemKeys.of(table.definition(), last.getAttributes())))
                    .ifPresent(response::setLastEvaluated);
        }
        return response.addAllItems(page.items().stream()
                        .map(shown)
                        .map(TableMessages::attributes)
                        .toList())
                .setScannedCount(page.scanned())
                .setLastEvaluatedKey(page.lastKey())
                .setKeyAttribute(table.definition().getKeyAttribute())
                .build();
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.VALIDATION, message);
    }
}
