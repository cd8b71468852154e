package io.millrace.chaos.answers;

import io.millrace.chaos.check.Finding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Compares the answers that applications got with what one reader finds in all streams, including the deleted ones.
 *
 * <ul>
 *   <li>{@code lost}: an acknowledged or committed record is in no stream
 *   <li>{@code misdirected}: it is only in a stream that had been replaced before the record was sent
 *   <li>{@code rejected-read}, {@code aborted-read}: a record is there although its application was told the opposite
 *   <li>{@code torn}: only a part of a transaction in doubt is there
 *   <li>{@code duplicate}: one stream has a record of an idempotent client twice
 *   <li>{@code reordered}: the acknowledged or committed records of a key first appear in another order than they were sent
 *   <li>{@code phantom}: nobody sent the record to this stream
 * </ul>
 *
 * A retry may store a record both in a deleted stream and in its successor.
 */
public final class AnswerChecker {

    private static final int EXAMPLES = 3;

    private final Map<Integer, Sent> records = new HashMap<>();
    private final Map<Integer, Answer> owners = new HashMap<>();
    private final Set<Integer> read = new HashSet<>();
    private final Set<Integer> readInPlace = new HashSet<>();
    private final Map<String, Integer> newest = new HashMap<>();
    private final Map<String, List<String>> violations = new TreeMap<>();

    private AnswerChecker(List<Answer> answers) {
        for (Answer answer : answers) {
            for (Sent record : answer.records()) {
                records.put(record.id(), record);
                owners.put(record.id(), answer);
            }
        }
    }

    /** Returns one finding for each rule that is broken. Thread-safe. */
    public static List<Finding> check(List<Answer> answers, List<Reading> readings) {
        AnswerChecker checker = new AnswerChecker(answers);
        readings.stream().sorted(Comparator.comparingLong(Reading::replaced)).forEach(checker::scan);
        answers.forEach(checker::compare);
        return checker.violations.entrySet().stream()
                .map(rule -> new Finding(
                        rule.getKey(),
                        rule.getValue().size() + " records, such as "
                                + rule.getValue().stream().limit(EXAMPLES).toList()))
                .toList();
    }

    private void scan(Reading reading) {
        Set<Integer> here = new HashSet<>();
        for (int id : reading.ids()) {
            Sent record = records.get(id);
            Answer answer = owners.get(id);
            if (record == null || answer == null || !record.stream().equals(reading.stream())) {
                add("phantom", id + " in " + reading.stream());
                continue;
            }
            if (!here.add(id) && answer.idempotent()) {
                add("duplicate", answer, record);
            }
            if (record.time() < reading.replaced()) {
                readInPlace.add(id);
            }
            if (read.add(id) && answer.told().isStored() && newest.merge(record.key(), id, Math::max) > id) {
                add("reordered", answer, record);
            }
        }
    }

    private void compare(Answer answer) {
        boolean tookEffect = answer.records().stream().map(Sent::id).anyMatch(read::contains);
        for (Sent record : answer.records()) {
            if (!read.contains(record.id())) {
                if (answer.told().isStored()) {
                    add("lost", answer, record);
                } else if (answer.told() == Told.IN_DOUBT && tookEffect) {
                    add("torn", answer, record);
                }
            } else if (answer.told().isStored() && !readInPlace.contains(record.id())) {
                add("misdirected", answer, record);
            } else if (answer.told() == Told.REJECTED) {
                add("rejected-read", answer, record);
            } else if (answer.told() == Told.ABORTED) {
                add("aborted-read", answer, record);
            }
        }
    }

    private void add(String kind, Answer answer, Sent record) {
        add(kind, record.id() + " of " + answer.application() + " with the key " + record.key());
    }

    private void add(String kind, String example) {
        violations.computeIfAbsent(kind, any -> new ArrayList<>()).add(example);
    }
}
