package io.millrace.agent;

import io.millrace.agent.flow.FlowStats;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** The metrics of each flow. Names must not change, because dashboards use them. */
public enum AgentMetric {
    RECORDS_PARSED(
            "records_parsed_total",
            "Records read from files or received from a broker.",
            stats -> stats.parsedRecords.get()),
    BYTES_PARSED("parsed_bytes_total", "Bytes of those records at their source.", stats -> stats.parsedBytes.get()),
    RECORDS_SENT("records_sent_total", "Records that are stored.", stats -> stats.sentRecords.get()),
    RECORDS_IN_DOUBT(
            "records_in_doubt_total",
            "Records that may be stored twice because their shard no longer remembered the agent's earlier attempt.",
            stats -> stats.doubtfulRecords.get()),
    RECORDS_UNREADABLE(
            "records_unreadable_total",
            "Records that a conversion could not process and that were sent unconverted.",
            stats -> stats.unreadableRecords.get()),
    RECORDS_CUT_OFF(
            "records_cut_off_total",
            "Lines and messages that were split because they were too long for one record.",
            stats -> stats.cutOffRecords.get()),
    FILES_LOST(
            "files_lost_total",
            "Files that were deleted or truncated before they were read to their end.",
            stats -> stats.lostFiles.get()),
    BYTES_LOST("lost_bytes_total", "Bytes in those files that are known to be lost.", stats -> stats.lostBytes.get()),
    BROKER_FAILURES(
            "broker_failures_total",
            "Connections to an MQTT broker that failed or were lost.",
            stats -> stats.brokerFailures.get()),
    BROKER_SESSIONS_LOST(
            "broker_sessions_lost_total",
            "Times that an MQTT broker had discarded the flow's session, including its queued messages.",
            stats -> stats.lostSessions.get()),
    FILES("files", "Files that are followed.", stats -> stats.lag().files()),
    LAG_BYTES(
            "lag_bytes",
            "Bytes in files or in received messages that are not stored yet.",
            stats -> stats.lag().bytes()),
    LAG_SECONDS(
            "lag_seconds",
            "The longest time since any file was last sent completely, or the age of the oldest waiting message.",
            stats -> stats.lag().seconds());

    private final String name;
    private final String help;
    private final ToDoubleFunction<FlowStats> value;

    AgentMetric(String name, String help, ToDoubleFunction<FlowStats> value) {
        this.name = "millrace_agent_" + name;
        this.help = help;
        this.value = value;
    }

    public String metricName() {
        return name;
    }

    public String help() {
        return help;
    }

    String kind() {
        return (name.endsWith("_total") ? Kind.COUNTER : Kind.GAUGE).name().toLowerCase(Locale.ROOT);
    }

    double of(FlowStats stats) {
        return value.applyAsDouble(stats);
    }

    private enum Kind {
        COUNTER,
        GAUGE
    }
}
