package io.millrace.controller.table.state;

import com.google.protobuf.ByteString;
import io.millrace.proto.storage.v1.AttributeState;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/** How values of attributes compare and add up: numbers by value, sets without order. */
final class AttributeValues {

    /** Digits of a number, as DynamoDB has them. */
    private static final MathContext DIGITS = new MathContext(38);

    private AttributeValues() {}

    static boolean same(AttributeState a, AttributeState b) {
        if (a.getValueCase() != b.getValueCase()) {
            return false;
        }
        return switch (a.getValueCase()) {
            case N -> new BigDecimal(a.getN()).compareTo(new BigDecimal(b.getN())) == 0;
            case SS ->
                Set.copyOf(a.getSs().getValuesList())
                        .equals(Set.copyOf(b.getSs().getValuesList()));
            case NS ->
                numbers(a.getNs().getValuesList()).equals(numbers(b.getNs().getValuesList()));
            case BS -> blobs(a.getBs().getValuesList()).equals(blobs(b.getBs().getValuesList()));
            case L -> sameInOrder(a.getL().getValuesList(), b.getL().getValuesList());
            case M -> sameByName(a.getM().getValuesMap(), b.getM().getValuesMap());
            case S, B, TRUTH, NOTHING, VALUE_NOT_SET -> a.equals(b);
        };
    }

    private static Set<BigDecimal> numbers(Collection<String> texts) {
        return texts.stream()
                .map(text -> new BigDecimal(text).stripTrailingZeros())
                .collect(Collectors.toSet());
    }

    private static Set<ByteString> blobs(Collection<ByteString> blobs) {
        return new HashSet<>(blobs);
    }

    private static boolean sameInOrder(List<AttributeState> a, List<AttributeState> b) {
        if (a.size() != b.size()) {
            return false;
        }
        for (int i = 0; i < a.size(); i++) {
            if (!same(a.get(i), b.get(i))) {
                return false;
            }
        }
        return true;
    }

    private static boolean sameByName(Map<String, AttributeState> a, Map<String, AttributeState> b) {
        return a.keySet().equals(b.keySet())
                && a.entrySet().stream()
                        .allMatch(entry -> same(entry.getValue(), b.getOrDefault(entry.getKey(), entry.getValue())));
    }

    /** Returns whether two values have an order, and the result of their comparison passes a test. */
    static boolean ordered(AttributeState a, AttributeState b, IntPredicate test) {
        if (a.getValueCase() != b.getValueCase()) {
            return false;
        }
        return a.hasN()
                ? test.test(new BigDecimal(a.getN()).compareTo(new BigDecimal(b.getN())))
                : (a.hasS() || a.hasB())
                        && test.test(
                                ByteString.unsignedLexicographicalComparator().compare(bytes(a), bytes(b)));
    }

    static boolean beginsWith(AttributeState value, AttributeState prefix) {
        return value.getValueCase() == prefix.getValueCase() && bytes(value).startsWith(bytes(prefix));
    }

    private static ByteString bytes(AttributeState value) {
        return value.hasS() ? value.getSBytes() : value.getB();
    }

    /** Returns the name of a value's type in DynamoDB. */
    static String type(AttributeState value) {
        if (value.hasTruth()) {
            return "BOOL";
        }
        return value.hasNothing() ? "NULL" : value.getValueCase().name();
    }

    static String sum(String a, String b) {
        return new BigDecimal(a)
                .add(new BigDecimal(b), DIGITS)
                .stripTrailingZeros()
                .toPlainString();
    }
}
