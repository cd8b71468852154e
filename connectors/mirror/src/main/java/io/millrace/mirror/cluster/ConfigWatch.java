package io.millrace.mirror.cluster;

import io.millrace.common.env.TimeSource;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows for how long this process has seen the present configs of each source. The cleaner obeys stricter ones only after their grace
 * period, so none can take effect and be undone between two looks. Thread-safe.
 */
final class ConfigWatch {
    private record Watch(Map<String, String> configs, long sinceMillis, long lastMillis) {}

    private final TimeSource time;
    private final Map<String, Watch> watches = new ConcurrentHashMap<>();

    ConfigWatch(TimeSource time) {
        this.time = time;
    }

    /** Notes a layout that was just read, and returns the time since which all looks have found its configs. */
    long steadySinceMillis(StreamLayout source) {
        long now = time.wallMillis();
        Map<String, String> configs = source.getSettings().getConfigsMap();
        Watch last = watches.get(source.getStreamName());
        long since =
                last != null && last.configs().equals(configs) && now - last.lastMillis() <= ShardCopy.UNWATCHED_MILLIS
                        ? last.sinceMillis()
                        : now;
        watches.put(source.getStreamName(), new Watch(configs, since, now));
        return since;
    }
}
