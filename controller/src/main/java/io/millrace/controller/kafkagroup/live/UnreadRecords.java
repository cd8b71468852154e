package io.millrace.controller.kafkagroup.live;

import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.group.state.LeasePosition;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Finds out whether closed shards have records after some positions. A consumer may never commit the end of a shard, because the last
 * offsets are those of transaction markers, or of records that were aborted, compacted or deleted. One thread.
 */
final class UnreadRecords {

    /** Records can go away at any time, but none are added to a closed shard. */
    private static final int RECHECK_MILLIS = 1_000;

    private static final int UNUSED_MILLIS = 60_000;

    private record Question(long shardUid, LeasePosition position) {}

    private record Wanted(ShardInfo shard, LeasePosition position) {}

    private static final class Answer {
        Optional<Boolean> exist = Optional.empty();
        boolean measuring;
        long dueMillis;
        long usedMillis;
    }

    private record Round(Map<Long, Answer> answers, CompletableFuture<Map<Long, ShardMeter.Measure>> measures) {}

    private final Map<Question, Answer> answers = new HashMap<>();
    /** By the shard's unique number, which a move keeps, since a round has one result for each. */
    private final Map<Long, Wanted> wanted = new HashMap<>();

    private Optional<Round> round = Optional.empty();

    /** Returns empty until the position has been measured, and while no server responds. */
    Optional<Boolean> exist(ShardInfo shard, LeasePosition position, long now) {
        Answer answer = answers.computeIfAbsent(new Question(shard.uid(), position), question -> {
            Answer unknown = new Answer();
            unknown.dueMillis = now;
            return unknown;
        });
        answer.usedMillis = now;
        if (answer.exist.orElse(true) && !answer.measuring && now >= answer.dueMillis) {
            wanted.merge(
                    shard.uid(),
                    new Wanted(shard, position),
                    (first, second) -> answer.exist.isEmpty() ? second : first);
        }
        return answer.exist;
    }

    /** Takes the results that have arrived, and returns whether there were any. */
    boolean collect(long now) {
        Optional<Round> ended = round.filter(it -> it.measures().isDone());
        ended.ifPresent(it -> {
            Map<Long, ShardMeter.Measure> measures = it.measures().join();
            it.answers().forEach((shardUid, answer) -> {
                answer.exist = Optional.ofNullable(measures.get(shardUid)).map(measure -> measure.records() > 0);
                answer.measuring = false;
                answer.dueMillis = now + RECHECK_MILLIS;
            });
            answers.values().removeIf(answer -> now - answer.usedMillis > UNUSED_MILLIS);
            round = Optional.empty();
        });
        return ended.isPresent();
    }

    /** Measures what has been asked for, unless an earlier measurement is still running. */
    void measure(ShardMeter meter) {
        if (round.isEmpty() && !wanted.isEmpty()) {
            Map<Long, Answer> asked = new HashMap<>();
            Map<ShardInfo, LeasePosition> positions = new HashMap<>();
            wanted.forEach((shardUid, next) -> {
                positions.put(next.shard(), next.position());
                Answer answer = answers.get(new Question(shardUid, next.position()));
                if (answer != null) {
                    answer.measuring = true;
                    asked.put(shardUid, answer);
                }
            });
            round = Optional.of(new Round(asked, meter.measureAll(Stream.of(positions))));
            wanted.clear();
        }
    }
}
