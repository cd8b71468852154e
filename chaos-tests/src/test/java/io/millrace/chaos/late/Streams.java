package io.millrace.chaos.late;

import io.millrace.client.DeletedStream;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.Past;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The streams of the history, including those that it has deleted. For one thread at a time. */
final class Streams {

    static final int PARTITIONS = 3;

    /** A topic that keeps its past. */
    static final String AGED = "aged";

    /** A topic that is deleted and created again and again. */
    static final String RENEWED = "renewed";

    /** A stream with closed shards, which Kafka clients cannot write. */
    static final String RESHARDED = "resharded";

    static final List<String> TOPICS = List.of(AGED, RENEWED);
    static final List<String> ALL = List.of(AGED, RENEWED, RESHARDED);

    /**
     * A stream that has had a name.
     *
     * @param readableAs the name that it has now
     * @param replaced when its successor was known to exist, or {@link Long#MAX_VALUE}
     */
    record Incarnation(String name, String readableAs, long replaced) {}

    private final Journal journal;
    private final List<Long> replacements = new ArrayList<>();

    Streams(Journal journal) {
        this.journal = journal;
    }

    static void create(MillraceClient client, Past past) {
        client.topics().create(RENEWED, PARTITIONS, Map.of());
        past.topic(AGED, PARTITIONS);
        past.stream(RESHARDED, PARTITIONS);
    }

    /** Deletes a topic, and creates another with its name. */
    void renew(MillraceClient client) {
        Await.until(
                RENEWED + " is deleted",
                () -> ends(
                        () -> client.admin().deleteStream(RENEWED),
                        ErrorCode.RESOURCE_NOT_FOUND,
                        ErrorCode.RESOURCE_IN_USE));
        client.admin().awaitDeleted(RENEWED, Await.LIMIT);
        Await.until(
                RENEWED + " is created",
                () -> ends(() -> client.topics().create(RENEWED, PARTITIONS, Map.of()), ErrorCode.RESOURCE_IN_USE));
        client.admin().awaitActive(RENEWED, Await.LIMIT);
        replacements.add(journal.now());
    }

    /**
     * Returns whether a call has had its effect.
     *
     * @param done the error that an earlier attempt causes
     * @param busy the errors after which the call is to be repeated
     */
    private static boolean ends(Runnable call, ErrorCode done, ErrorCode... busy) {
        try {
            call.run();
            return true;
        } catch (MillraceException e) {
            if (e.code() != done && !List.of(busy).contains(e.code())) {
                throw e;
            }
            return e.code() == done;
        }
    }

    /** Brings the deleted topics back under new names, so that every stored record can be read. Returns all streams. */
    List<Incarnation> undeleteAll(MillraceClient client) {
        List<DeletedStream> deleted = client.operations().deletedStreams().stream()
                .filter(stream -> stream.name().equals(RENEWED))
                .sorted(Comparator.comparingLong(DeletedStream::uid))
                .toList();
        if (deleted.size() != replacements.size()) {
            throw new AssertionError(replacements.size() + " topics were deleted, but the cluster keeps " + deleted);
        }
        List<Incarnation> former = new ArrayList<>();
        for (int i = 0; i < deleted.size(); i++) {
            String name = RENEWED + "-" + i;
            long uid = deleted.get(i).uid();
            Await.until(
                    name + " is back",
                    () -> ends(
                            () -> client.operations().undeleteStream(RENEWED, uid, name),
                            ErrorCode.RESOURCE_NOT_FOUND,
                            ErrorCode.RESOURCE_IN_USE));
            former.add(new Incarnation(RENEWED, name, replacements.get(i)));
        }
        former.forEach(topic -> client.admin().awaitActive(topic.readableAs(), Await.LIMIT));
        return Stream.concat(former.stream(), ALL.stream().map(name -> new Incarnation(name, name, Long.MAX_VALUE)))
                .toList();
    }
}
