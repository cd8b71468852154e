package io.millrace.raft.replica;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogReader;
import io.millrace.common.log.LogStatus;
import io.millrace.raft.log.Commands;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One Ratis division, which may not run yet or any more. Thread-safe. */
public final class DivisionHandle implements LogReader {

    private static final Logger LOG = LoggerFactory.getLogger(DivisionHandle.class);

    private final RaftGroupId id;
    private final RaftPeerId self;
    private final ClientId client;
    private final AtomicLong calls;
    private final GroupProgress progress;

    /** Where the log began before each purge whose files may still be on disk, oldest first. */
    private final Queue<Long> unfinishedPurges = new ConcurrentLinkedQueue<>();

    private volatile @Nullable Division division;
    private volatile long logBytes;

    public DivisionHandle(RaftGroupId id, RaftPeerId self, ClientId client, AtomicLong calls, GroupProgress progress) {
        this.id = id;
        this.self = self;
        this.client = client;
        this.calls = calls;
        this.progress = progress;
    }

    public RaftGroupId id() {
        return id;
    }

    public void opened(RaftServer server) throws IOException {
        division = server.getDivision(id);
    }

    public void closed() {
        division = null;
        unfinishedPurges.clear();
    }

    public @Nullable Division division() {
        return division;
    }

    void discardThrough(long index) {
        progress.discardThrough(index);
    }

    /** Ratis forgets the entries at once, and deletes their files later. An erasure must wait for that, and so does the status. */
    public void purge(RaftLog log, long upTo) {
        Long start = log.getStartIndex();
        unfinishedPurges.add(start);
        var unused = log.purge(upTo).whenComplete((index, failure) -> {
            if (failure == null) {
                unfinishedPurges.remove(start);
            } else {
                LOG.error(
                        "{}: the log files through index {} could not be deleted. Erasures wait until the replica starts again",
                        id,
                        upTo,
                        failure);
            }
        });
    }

    /** Measured now and then by the host. */
    public void logBytes(long bytes) {
        logBytes = bytes;
    }

    public CompletableFuture<RaftClientReply> write(Message message) throws IOException {
        Division running = running();
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(self)
                .setGroupId(id)
                .setCallId(calls.incrementAndGet())
                .setMessage(message)
                .setType(RaftClientRequest.writeRequestType())
                .build();
        // Ratis' own class implements this interface; the proxy in front of it would add a thread hop.
        return ((RaftClientAsynchronousProtocol) running).submitClientRequestAsync(request);
    }

    /** Hands leadership to that member, or gives it up when none is named. */
    public CompletableFuture<RaftClientReply> transfer(@Nullable NodeId target, Duration timeout) {
        try {
            Division running = running();
            return running.getRaftServer()
                    .transferLeadershipAsync(new TransferLeadershipRequest(
                            client,
                            self,
                            id,
                            calls.incrementAndGet(),
                            target == null ? null : RaftPeerId.valueOf(target.value()),
                            timeout.toMillis()));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** The last entry of the log, committed or not; zeros for none. */
    public TermIndex lastEntry() {
        Division running = division;
        TermIndex last = running == null ? null : running.getRaftLog().getLastEntryTermIndex();
        return last == null ? TermIndex.valueOf(0, 0) : last;
    }

    /**
     * Has this replica stand for election without asking first who still hears its leader, which must have ended. Nothing happens when it does not
     * follow that leader any more.
     *
     * @return whether it stands now
     */
    public boolean standForElection(RaftPeerId dead) {
        TermIndex last = lastEntry();
        try {
            // What a leader asks a member that is to take over.
            return running()
                    .getRaftServer()
                    .startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                            .setServerRequest(RaftRpcRequestProto.newBuilder()
                                    .setRequestorId(dead.toByteString())
                                    .setReplyId(self.toByteString())
                                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(id))
                                    .setCallId(calls.incrementAndGet()))
                            .setLeaderLastEntry(TermIndexProto.newBuilder()
                                    .setTerm(last.getTerm())
                                    .setIndex(last.getIndex()))
                            .build())
                    .getServerReply()
                    .getSuccess();
        } catch (IOException closing) {
            LOG.debug("{} could not start an election", id, closing);
            return false;
        }
    }

    /** Members that vote, as this replica knows them; empty while it does not run. */
    public List<RaftPeer> voters() {
        Division running = division;
        return running == null ? List.of() : List.copyOf(running.getRaftConf().getCurrentPeers());
    }

    /** Of each of these a majority must agree; two while the members change. Empty while this replica does not run. */
    public List<List<RaftPeerId>> quorums() {
        Division running = division;
        if (running == null) {
            return List.of();
        }
        RaftConfiguration members = running.getRaftConf();
        return Stream.of(members.getCurrentPeers(), members.getPreviousPeers())
                .filter(peers -> !peers.isEmpty())
                .map(peers -> peers.stream().map(RaftPeer::getId).toList())
                .toList();
    }

    /** Returns the commit indexes that the members have last reported, by their IDs. Followers hear them from the leader. */
    public static Map<String, Long> commitIndexes(Division division) {
        Map<String, Long> commits = new HashMap<>();
        division.getCommitInfos()
                .forEach(info -> commits.put(info.getServer().getId().toStringUtf8(), info.getCommitIndex()));
        return commits;
    }

    public boolean isVoter() {
        return voters().stream().anyMatch(peer -> peer.getId().equals(self));
    }

    /** Replaces the voters, if they still are what the caller thinks. Completes when the new ones have caught up. */
    public CompletableFuture<RaftClientReply> setVoters(List<RaftPeer> before, List<RaftPeer> after) {
        try {
            Division running = running();
            return running.getRaftServer()
                    .setConfigurationAsync(new SetConfigurationRequest(
                            client,
                            self,
                            id,
                            calls.incrementAndGet(),
                            SetConfigurationRequest.Arguments.newBuilder()
                                    .setServersInCurrentConf(before)
                                    .setServersInNewConf(after)
                                    .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                                    .build()));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    LogStatus status(long pendingBytes) {
        long durable = progress.durable().index();
        Division running = division;
        if (running == null) {
            return new LogStatus(durable, durable, durable, 0, logBytes, pendingBytes);
        }
        RaftLog log = running.getRaftLog();
        // This is read first, because a purge is noted before it moves the start.
        long start = log.getStartIndex();
        return new LogStatus(
                log.getLastCommittedIndex(),
                running.getInfo().getLastAppliedIndex(),
                durable,
                Objects.requireNonNullElse(unfinishedPurges.peek(), start),
                logBytes,
                pendingBytes);
    }

    @Override
    public long firstIndex() {
        return log().getStartIndex();
    }

    @Override
    public long flushedIndex() {
        return log().getFlushIndex();
    }

    @Override
    public @Nullable ByteBuffer command(long index) {
        try {
            LogEntryProto entry = log().get(index);
            return entry == null ? null : Commands.of(entry).asReadOnlyBuffer();
        } catch (IOException | IllegalStateException closing) {
            throw unreadable(index, closing);
        }
    }

    @Override
    public int readCommand(long index, int from, ByteBuffer into) {
        try {
            return ((SegmentedRaftLog) log()).readCommand(index, from, into);
        } catch (IOException | IllegalStateException closing) {
            throw unreadable(index, closing);
        }
    }

    private MillraceException unreadable(long index, Exception cause) {
        return new MillraceException(
                ErrorCode.UNAVAILABLE,
                "entry " + index + " of " + id + " cannot be read now: " + cause.getMessage(),
                cause);
    }

    /** Returns an entry, or empty if the log does not have it or cannot read it now. */
    public Optional<LogEntryProto> entry(long index) {
        try {
            return Optional.ofNullable(log().get(index));
        } catch (IOException | IllegalStateException | MillraceException unreadable) {
            return Optional.empty();
        }
    }

    /** Returns the latest configuration, which need not be committed. */
    public RaftConfigurationProto configuration() {
        return LogProtoUtils.toRaftConfigurationProtoBuilder(available().getRaftConf())
                .build();
    }

    private RaftLog log() {
        return available().getRaftLog();
    }

    private Division available() {
        Division running = division;
        if (running == null) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the log of " + id + " is not running");
        }
        return running;
    }

    private Division running() throws IOException {
        Division running = division;
        if (running == null) {
            throw new ServerNotReadyException(id + " is not running on this server");
        }
        return running;
    }
}
