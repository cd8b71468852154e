package io.millrace.console;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Sizes and traffic in the form that pages get. The caller checks the viewer's permissions. */
final class UsageJson {

    private static final int SPARKLINE_POINTS = 30;

    private UsageJson() {}

    /** Returns the current rates and, if it is known, the size of some streams together. */
    static ObjectNode ofStreams(Usage usage, Collection<Long> uids) {
        return of(usage.current(uids), usage.size(uids));
    }

    static ObjectNode ofShard(Usage usage, long uid) {
        return of(usage.currentOfShard(uid), usage.sizeOfShard(uid));
    }

    private static ObjectNode of(Rates.Point current, Optional<Usage.Size> size) {
        ObjectNode json = Json.object()
                .put("writtenBytes", Json.rounded(current.perSecond(Traffic::writtenBytes)))
                .put("writtenRecords", Json.rounded(current.perSecond(Traffic::writtenRecords)))
                .put("readBytes", Json.rounded(current.perSecond(Traffic::readBytes)))
                .put("readRecords", Json.rounded(current.perSecond(Traffic::readRecords)));
        size.ifPresent(known -> json.put("storedRecords", known.records()));
        size.filter(Usage.Size::hasBytes).ifPresent(known -> json.put("storedBytes", known.bytes()));
        return json;
    }

    /**
     * Returns an array for each interval: its age in seconds, the bytes and records written per second, the same for reads, its length
     * in seconds, and the numbers of records written and read.
     */
    static ArrayNode rates(List<Rates.Point> points) {
        ArrayNode rates = JsonNodeFactory.instance.arrayNode(points.size());
        points.forEach(point -> rates.addArray()
                .add(Json.rounded(point.age().toMillis() / 1000.0))
                .add(Json.rounded(point.perSecond(Traffic::writtenBytes)))
                .add(Json.rounded(point.perSecond(Traffic::writtenRecords)))
                .add(Json.rounded(point.perSecond(Traffic::readBytes)))
                .add(Json.rounded(point.perSecond(Traffic::readRecords)))
                .add(Json.rounded(point.seconds()))
                .add(point.traffic().writtenRecords())
                .add(point.traffic().readRecords()));
        return rates;
    }

    /** Returns the bytes written per second in a few equal parts of the history, the oldest first. */
    static ArrayNode sparkline(List<Rates.Point> points) {
        long partMillis = 1
                + points.stream().mapToLong(point -> point.length().toMillis()).sum() / SPARKLINE_POINTS;
        Map<Long, Rates.Point> parts = new TreeMap<>();
        points.forEach(point -> parts.merge(-point.age().toMillis() / partMillis, point, Rates.Point::plus));
        ArrayNode rates = JsonNodeFactory.instance.arrayNode();
        parts.values().forEach(part -> rates.add(Json.rounded(part.perSecond(Traffic::writtenBytes))));
        return rates;
    }
}
