package io.millrace.common.metadata;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.proto.storage.v1.ConsumerGone;
import io.millrace.proto.storage.v1.ConsumerState;
import io.millrace.proto.storage.v1.GroupState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.Resharded;
import io.millrace.proto.storage.v1.ShardGone;
import io.millrace.proto.storage.v1.ShardState;
import io.millrace.proto.storage.v1.StreamOptionsState;
import io.millrace.proto.storage.v1.StreamState;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The step from one image to the next: {@link #replay} records, then {@link #apply}. The base image never changes. Cost
 * is proportional to the records, not to the image. One thread; used by controllers and followers alike.
 *
 * <p>Records about streams that are not there are ignored: a follower may see the end of a process whose stream has gone.
 */
public final class MetadataDelta {

    private final Map<Long, StreamDelta> changed = new LinkedHashMap<>();
    private final Map<GroupId, Integer> shardCountChanges = new HashMap<>();

    private ClusterInfo cluster;
    private TreePMap<String, StreamInfo> streams;
    private PMap<Long, String> streamNames;
    private TreePMap<NodeId, NodeInfo> nodes;
    private TreePMap<GroupId, GroupInfo> groups;
    private TreePMap<Long, ProcessInfo> processes;
    private TreePMap<String, AccessKeyInfo> accessKeys;
    private AccessRules access;
    private AccountInfo account;
    private Definitions definitions;
    private BalanceInfo balance;
    private ErasureLedger erasures;
    private StreamIndex index;

    public MetadataDelta(MetadataImage base) {
        cluster = base.cluster();
        streams = base.streams();
        streamNames = base.streamNames();
        nodes = base.nodes();
        groups = base.groups();
        processes = base.processes();
        accessKeys = base.accessKeys();
        access = base.access();
        account = base.account();
        definitions = base.definitions();
        balance = base.balance();
        erasures = base.erasures();
        index = base.index();
    }

    /** The image that follows {@code base} by these records. */
    public static MetadataImage next(MetadataImage base, long version, List<MetadataRecord> records) {
        MetadataDelta delta = new MetadataDelta(base);
        records.forEach(delta::replay);
        return delta.apply(version);
    }

    /**
     * Takes one record in; in the order in which they were made.
     *
     * @throws IllegalArgumentException when it is of a kind that this version does not know
     */
    public MetadataDelta replay(MetadataRecord change) {
        switch (change.getRecordCase()) {
            case CLUSTER -> cluster = MetadataRecords.cluster(change.getCluster());
            case NODE -> {
                NodeInfo node = MetadataRecords.node(change.getNode());
                nodes = nodes.plus(node.id(), node);
            }
            case NODE_GONE ->
                nodes = nodes.minus(new NodeId(change.getNodeGone().getNodeId()));
            case GROUP -> put(change.getGroup());
            case GROUP_GONE -> groups = groups.minus(new GroupId(change.getGroupGone()));
            case BALANCE -> balance = balance.with(change.getBalance());
            case ERASURE -> erasures = erasures.with(change.getErasure());
            case STREAM -> put(change.getStream());
            case STREAM_GONE -> remove(change.getStreamGone().getUid());
            case STREAM_OPTIONS -> {
                StreamOptionsState options = change.getStreamOptions();
                stream(options.getStreamUid()).ifPresent(stream -> stream.options(OptionCodec.options(options)));
            }
            case TOPIC ->
                stream(change.getTopic().getStreamUid())
                        .ifPresent(stream -> stream.topic(TopicRecords.topic(change.getTopic())));
            case PARTITION ->
                stream(change.getPartition().getStreamUid())
                        .ifPresent(stream -> stream.putPartition(TopicRecords.partition(change.getPartition())));
            case MIRROR_STREAM ->
                stream(change.getMirrorStream().getStreamUid())
                        .ifPresent(stream -> stream.mirror(change.getMirrorStream()));
            case SHARD -> {
                ShardState shard = change.getShard();
                stream(shard.getStreamUid()).ifPresent(stream -> put(stream, ShardCodec.shard(shard.getShard())));
            }
            case SHARD_GONE -> {
                ShardGone gone = change.getShardGone();
                stream(gone.getStreamUid())
                        .flatMap(stream -> stream.removeShard(new ShardId(gone.getNumber())))
                        .ifPresent(before -> count(before, -1));
            }
            case CONSUMER -> {
                ConsumerState consumer = change.getConsumer();
                stream(consumer.getStreamUid())
                        .ifPresent(stream -> stream.putConsumer(MetadataRecords.consumer(consumer)));
            }
            case CONSUMER_GONE -> {
                ConsumerGone gone = change.getConsumerGone();
                stream(gone.getStreamUid()).ifPresent(stream -> stream.removeConsumer(gone.getName()));
            }
            case ACCESS_KEY -> {
                AccessKeyInfo key = OptionCodec.accessKey(change.getAccessKey());
                accessKeys = accessKeys.plus(key.id(), key);
            }
            case ACCESS_KEY_GONE ->
                accessKeys = accessKeys.minus(change.getAccessKeyGone().getId());
            case IDENTITY -> access = access.plus(change.getIdentity());
            case IDENTITY_GONE -> access = access.minusIdentity(change.getIdentityGone());
            case POLICY ->
                access = access.plusPolicy(
                        change.getPolicy().getName(), change.getPolicy().getDocument());
            case POLICY_GONE -> access = access.minusPolicy(change.getPolicyGone());
            case ENDED_SESSION -> access = access.plus(change.getEndedSession());
            case ENDED_SESSION_GONE -> access = access.minusEndedSession(change.getEndedSessionGone());
            case ACL -> access = access.with(access.acls().plus(change.getAcl()));
            case ACL_GONE -> access = access.with(access.acls().minus(change.getAclGone()));
            case QUOTA -> access = access.with(access.quotas().with(change.getQuota()));
            case CLIENT_QUOTA -> access = access.with(access.quotas().with(change.getClientQuota()));
            case STREAM_CREATOR -> access = access.with(access.quotas().with(change.getStreamCreator()));
            case ACCOUNT -> account = OptionCodec.account(change.getAccount());
            case DEFINITION -> definitions = definitions.plus(change.getDefinition());
            case DEFINITION_GONE ->
                definitions = definitions.minus(
                        change.getDefinitionGone().getKind(),
                        change.getDefinitionGone().getName());
            case PROCESS -> {
                ProcessInfo process = ProcessCodec.process(change.getProcess());
                processes = processes.plus(process.id(), process);
            }
            case PROCESS_GONE ->
                processes = processes.minus(change.getProcessGone().getId());
            case RESHARDED -> show(change.getResharded());
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException("a metadata record is from a newer version; upgrade this server");
        }
        return this;
    }

    /** The image after all records so far. */
    public MetadataImage apply(long version) {
        changed.values().forEach(delta -> {
            StreamInfo stream = delta.apply();
            // Another stream of this delta may have taken the former name already.
            Optional.ofNullable(streamNames.get(stream.uid()))
                    .filter(former -> !former.equals(stream.name()))
                    .map(streams::get)
                    .filter(holder -> holder.uid() == stream.uid())
                    .ifPresent(holder -> drop(holder.name()));
            index = index.minus(streams.get(stream.name())).plus(stream);
            streams = streams.plus(stream.name(), stream);
            streamNames = streamNames.plus(stream.uid(), stream.name());
        });
        changed.clear();
        shardCountChanges.forEach((id, change) -> {
            GroupInfo group = groups.get(id);
            if (group != null) {
                groups = groups.plus(id, new GroupInfo(id, group.replicas(), group.shardCount() + change));
            }
        });
        shardCountChanges.clear();
        return new MetadataImage(
                version,
                cluster,
                streams,
                streamNames,
                nodes,
                groups,
                processes,
                accessKeys,
                access,
                account,
                definitions,
                balance,
                erasures,
                index);
    }

    private void drop(String name) {
        index = index.minus(streams.get(name));
        streams = streams.minus(name);
    }

    private Optional<StreamDelta> stream(long uid) {
        StreamDelta known = changed.get(uid);
        if (known != null) {
            return Optional.of(known);
        }
        String name = streamNames.get(uid);
        StreamInfo base = name == null ? null : streams.get(name);
        if (base == null || base.uid() != uid) {
            return Optional.empty();
        }
        StreamDelta fresh = new StreamDelta(base);
        changed.put(uid, fresh);
        return Optional.of(fresh);
    }

    private void put(GroupState state) {
        GroupId id = new GroupId(state.getGroup());
        GroupInfo before = groups.get(id);
        int shardCount = before == null ? 0 : before.shardCount();
        groups = groups.plus(id, new GroupInfo(id, MetadataRecords.replicas(state), shardCount));
    }

    private void put(StreamState state) {
        StreamInfo head = MetadataRecords.stream(state);
        Optional<StreamDelta> known = stream(head.uid());
        if (known.isPresent()) {
            known.get().head(head);
        } else {
            changed.put(head.uid(), new StreamDelta(head));
        }
    }

    private void remove(long streamUid) {
        balance = balance.withoutStream(streamUid);
        erasures = erasures.withoutStream(streamUid);
        access = access.with(access.quotas().withoutStream(streamUid));
        stream(streamUid).ifPresent(gone -> {
            gone.shards().forEach(shard -> count(shard, -1));
            changed.remove(streamUid);
            String name = streamNames.get(streamUid);
            if (name != null) {
                drop(name);
                streamNames = streamNames.minus(streamUid);
            }
        });
    }

    private void put(StreamDelta stream, ShardInfo shard) {
        stream.putShard(shard).ifPresent(before -> count(before, -1));
        count(shard, 1);
    }

    private void show(Resharded round) {
        if (processes.get(round.getProcessId()) instanceof ProcessInfo.Resharding process) {
            stream(process.streamUid())
                    .ifPresent(stream -> process.steps().forEach(step -> show(stream, step, round.getAtMillis())));
        }
    }

    private void show(StreamDelta stream, ProcessInfo.ReshardStep step, long millis) {
        long atMillis = millis;
        for (ShardId id : step.parents()) {
            ShardInfo parent = stream.shard(id).filter(ShardInfo::isOpen).orElse(null);
            if (parent != null) {
                // The clock of a new leader may be behind: a shard never closes before it was made.
                atMillis = Math.max(atMillis, parent.createdMillis());
                put(stream, parent.closed(atMillis));
            }
        }
        for (ShardInfo child : step.children()) {
            put(
                    stream,
                    child.isOpen()
                            ? child.created(atMillis)
                            : child.created(atMillis).closed(atMillis));
        }
    }

    private void count(ShardInfo shard, int change) {
        shardCountChanges.merge(shard.group(), change, Integer::sum);
    }
}
