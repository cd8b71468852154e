package io.millrace.controller.group;

import io.millrace.common.error.ConstraintMessages;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.function.Functions;
import io.millrace.common.group.ReportedFailure;
import io.millrace.common.record.SequenceNumber;
import io.millrace.controller.group.session.JoinRequest;
import io.millrace.controller.group.session.LeaseEpoch;
import io.millrace.controller.group.session.Progress;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.LeasePosition.Processed;
import io.millrace.controller.group.state.ReadMode;
import io.millrace.proto.api.v1.CheckpointEntry;
import io.millrace.proto.api.v1.CheckpointRequest;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.LeaseFailure;
import io.millrace.proto.api.v1.LeaseProgress;
import io.millrace.proto.api.v1.Prepared;
import io.millrace.proto.api.v1.ReleasedLease;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.JoinGroupCommand;
import io.millrace.proto.storage.v1.LeasePositionState;
import io.millrace.proto.storage.v1.LeaseRelease;
import io.millrace.proto.storage.v1.PreparedState;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Requests of the public API, checked by themselves. What is wrong is a VALIDATION that names the member and the value. */
final class GroupRequests {

    private static final String NAME_PATTERN = "[a-zA-Z0-9_.-]{1,128}";
    private static final Pattern NAME = Pattern.compile(NAME_PATTERN);
    /** Topics have longer names than other streams. */
    private static final Pattern STREAM_NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,249}");

    private static final Pattern WORKER = Pattern.compile("[\\p{L}\\p{N}\\p{P}\\p{S}]{1,256}");
    private static final int MAX_HOST = 256;
    private static final int MAX_STREAMS = 1000;
    private static final int MAX_ENTRIES = 1000;
    private static final int MAX_STATE = 4096;
    private static final Range FAILOVER = new Range("failover_millis", 1000, 300_000);
    private static final Range DRAIN = new Range("drain_millis", 1000, 600_000);

    private record Range(String member, int least, int most) {}

    private static final int MAX_WORD_LENGTH = 200;
    private static final Pattern NOT_IN_WORD = Pattern.compile("[^\\p{L}\\p{N}_.$]");

    private GroupRequests() {}

    static JoinRequest join(JoinGroup join) {
        groupName(join.getGroupName());
        if (!WORKER.matcher(join.getWorkerId()).matches()) {
            throw invalid("worker_id", join.getWorkerId(), "be 1 to 256 printable characters without spaces");
        }
        if (join.getHost().length() > MAX_HOST) {
            throw invalid("host", join.getHost(), "have at most " + MAX_HOST + " characters");
        }
        return new JoinRequest(
                JoinGroupCommand.newBuilder()
                        .setGroup(join.getGroupName())
                        .addAllStreams(starts(join.getStreamsList()))
                        .setSettings(CoordinationCodec.encode(settings(join)))
                        .build(),
                join.getWorkerId(),
                join.getHost(),
                (int) Math.min(Integer.toUnsignedLong(join.getMaxLeases()), Integer.MAX_VALUE),
                join.getHeldList().stream()
                        .map(token -> new LeaseEpoch(token.getShardUid(), token.getEpoch()))
                        .toList(),
                join.getDefinitionId());
    }

    private static GroupSettings settings(JoinGroup join) {
        return new GroupSettings(
                millis(join.getFailoverMillis(), GroupSettings.DEFAULT.failover(), FAILOVER),
                millis(join.getDrainMillis(), GroupSettings.DEFAULT.drain(), DRAIN),
                switch (join.getReadMode()) {
                    case POLLING -> ReadMode.POLLING;
                    case FAN_OUT -> ReadMode.FAN_OUT;
                    case READ_MODE_UNSPECIFIED, UNRECOGNIZED -> ReadMode.NOT_SAID;
                });
    }

    private static Duration millis(int value, Duration fallback, Range range) {
        if (value == 0) {
            return fallback;
        }
        if (value < range.least() || value > range.most()) {
            throw invalid(range.member(), value, "be from " + range.least() + " to " + range.most() + ", or 0");
        }
        return Duration.ofMillis(value);
    }

    static String groupName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw invalid("group_name", name, "satisfy regular expression pattern: " + NAME_PATTERN);
        }
        return name;
    }

    /** Streams and where to start; at least one, each once, in order. */
    static Collection<GroupStreamStart> starts(List<GroupStream> streams) {
        if (streams.isEmpty() || streams.size() > MAX_STREAMS) {
            throw invalid("streams", streams.size() + " streams", "have 1 to " + MAX_STREAMS + " entries");
        }
        Map<String, GroupStreamStart> starts = new TreeMap<>();
        for (GroupStream stream : streams) {
            String name = stream.getStreamName();
            if (!STREAM_NAME.matcher(name).matches()) {
                throw invalid("stream_name", name, "satisfy regular expression pattern: " + STREAM_NAME);
            }
            if (starts.put(name, start(name, stream.getStart())) != null) {
                throw invalid("streams", name, "name each stream once");
            }
        }
        return starts.values();
    }

    private static GroupStreamStart start(String stream, StartingPosition start) {
        GroupStreamStart.Builder stored = GroupStreamStart.newBuilder().setStream(stream);
        return switch (start.getType()) {
            case TRIM_HORIZON -> stored.setTrimHorizon(true).build();
            case LATEST -> stored.setLatest(true).build();
            case AT_TIMESTAMP ->
                stored.setTimestampMillis(start.getTimestampMillis()).build();
            case AT_SEQUENCE_NUMBER, AFTER_SEQUENCE_NUMBER, START_TYPE_UNSPECIFIED, UNRECOGNIZED ->
                throw invalid("start", start.getType(), "be TRIM_HORIZON, LATEST or AT_TIMESTAMP");
        };
    }

    static List<LeaseRelease> releases(List<ReleasedLease> leases) {
        if (leases.size() > MAX_ENTRIES) {
            throw invalid("leases", leases.size() + " leases", "have at most " + MAX_ENTRIES + " entries");
        }
        return leases.stream()
                .map(lease -> {
                    LeaseRelease.Builder release = LeaseRelease.newBuilder()
                            .setShardUid(lease.getLease().getShardUid())
                            .setEpoch(lease.getLease().getEpoch());
                    if (lease.hasCheckpoint()) {
                        release.setPosition(position(lease.getCheckpoint()));
                    }
                    return release.build();
                })
                .toList();
    }

    static Progress progress(LeaseProgress said) {
        return new Progress(
                new LeaseEpoch(said.getLease().getShardUid(), said.getLease().getEpoch()),
                said.getSequenceNumber(),
                said.getMillisBehindLatest(),
                said.getRecords(),
                said.getProcessingMillis(),
                said.hasFailure() ? Optional.of(new ReportedFailure(failure(said.getFailure()))) : Optional.empty());
    }

    /** A failure is kept in memory and shown in terminals. An odd one is cleaned, because a rejection would end the worker. */
    private static LeaseFailure failure(LeaseFailure said) {
        return LeaseFailure.newBuilder()
                .setStepValue(said.getStepValue())
                .setSequenceNumber(word(said.getSequenceNumber()))
                .setRecordCount(said.getRecordCount())
                .setExceptionClass(word(said.getExceptionClass()))
                .setSinceMillis(said.getSinceMillis())
                .setRetrying(said.getRetrying())
                .build();
    }

    private static String word(String text) {
        return NOT_IN_WORD
                .matcher(text.substring(0, Math.min(text.length(), MAX_WORD_LENGTH)))
                .replaceAll("?");
    }

    static List<StoredCheckpoint> checkpoints(CheckpointRequest request) {
        return checkpoints(request, false);
    }

    /** @param ofFunction whether the group belongs to a function, whose prepared state is kept */
    static List<StoredCheckpoint> checkpoints(CheckpointRequest request, boolean ofFunction) {
        groupName(request.getGroupName());
        int count = request.getEntriesCount();
        if (count == 0 || count > MAX_ENTRIES) {
            throw invalid("entries", count + " entries", "have 1 to " + MAX_ENTRIES + " entries");
        }
        Set<Long> shards = new HashSet<>();
        return request.getEntriesList().stream()
                .map(entry -> {
                    long shard = entry.getLease().getShardUid();
                    if (!shards.add(shard)) {
                        throw invalid("entries", shard, "name each lease once");
                    }
                    StoredCheckpoint.Builder stored = StoredCheckpoint.newBuilder()
                            .setShardUid(shard)
                            .setEpoch(entry.getLease().getEpoch());
                    return entry.hasPrepared()
                            ? stored.setPrepared(prepared(entry, ofFunction)).build()
                            : stored.setPosition(position(entry.getPosition())).build();
                })
                .toList();
    }

    private static PreparedState prepared(CheckpointEntry entry, boolean kept) {
        int maxState = kept ? Functions.MAX_PROGRESS : MAX_STATE;
        Prepared prepared = entry.getPrepared();
        if (entry.hasPosition()) {
            throw invalid("position", entry.getPosition().getPositionCase(), "be absent in an entry that prepares");
        }
        if (!prepared.getEnd().hasRecord()) {
            throw invalid("end", prepared.getEnd().getPositionCase(), "be a record");
        }
        if (prepared.getState().size() > maxState) {
            throw invalid(
                    "state", prepared.getState().size() + " bytes", "have length less than or equal to " + maxState);
        }
        return PreparedState.newBuilder()
                .setEnd(position(prepared.getEnd()))
                .setState(prepared.getState())
                .setKept(kept)
                .build();
    }

    static LeasePositionState position(io.millrace.proto.api.v1.LeasePosition position) {
        return CoordinationCodec.encode(
                switch (position.getPositionCase()) {
                    case RECORD -> {
                        var processed = position.getRecord();
                        int sub = processed.hasSubSequenceNumber() ? processed.getSubSequenceNumber() : Processed.WHOLE;
                        if (sub < 0) {
                            throw invalid(
                                    "sub_sequence_number", Integer.toUnsignedLong(sub), "be below " + Processed.WHOLE);
                        }
                        yield new Processed(number(processed.getSequenceNumber()), sub);
                    }
                    case SHARD_END -> LeasePosition.SHARD_END;
                    case START, POSITION_NOT_SET ->
                        throw invalid("position", position.getPositionCase(), "be a record or shard_end");
                });
    }

    private static SequenceNumber number(String decimal) {
        try {
            return SequenceNumber.parse(decimal);
        } catch (MillraceException e) {
            throw invalid("sequence_number", decimal, "be a sequence number of this service");
        }
    }

    private static MillraceException invalid(String member, Object value, String constraint) {
        return new MillraceException(ErrorCode.VALIDATION, ConstraintMessages.violation(member, value, constraint));
    }
}
