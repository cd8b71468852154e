package io.millrace.raft;

import io.millrace.common.env.Environment;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.checkpoint.CheckpointFetcher;
import io.millrace.raft.member.DoubtResolver;
import io.millrace.raft.member.GroupStarter;
import io.millrace.raft.member.RemovalCheck;
import io.millrace.raft.monitor.HostHealth;
import io.millrace.raft.monitor.LogKeeper;
import io.millrace.raft.monitor.StartNudge;
import io.millrace.raft.monitor.UnheardLeaders;
import io.millrace.raft.monitor.Watchdog;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.transport.PeerProbe;
import io.millrace.raft.transport.RatisServer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The checks and repairs that a running host repeats every second. */
final class HostRounds {

    private final Map<GroupId, HostedGroup<?>> groups;
    private final HostThreads threads;
    private final RatisServer server;
    private final CheckpointFetcher fetcher;
    private final GroupFactory factory;
    private final MemberAddresses addresses;
    private final Watchdog watchdog;
    private final StartNudge nudge;
    private final DoubtResolver doubts;

    HostRounds(
            RaftHostConfig config,
            Environment env,
            Map<GroupId, HostedGroup<?>> groups,
            HostThreads threads,
            RatisServer server,
            CheckpointFetcher fetcher,
            GroupFactory factory,
            MemberAddresses addresses,
            PeerProbe probe,
            FatalHandler fatal) {
        this.groups = groups;
        this.threads = threads;
        this.server = server;
        this.fetcher = fetcher;
        this.factory = factory;
        this.addresses = addresses;
        NodeId self = config.self();
        watchdog = new Watchdog(
                groups::values,
                config.tuning().timeouts(),
                env.time(),
                fatal,
                new RemovalCheck(self, probe, factory::endpoint));
        nudge = new StartNudge(groups::values, self, probe, factory::endpoint);
        doubts = new DoubtResolver(self, groups::values, probe, this::endpointWithoutLeader);
    }

    /** Starts the rounds, including those of the parts that the host also asks. They end with {@link HostThreads#stopRounds}. */
    void start(HostHealth health, UnheardLeaders unheard, LogKeeper keeper, GroupStarter starter) {
        threads.everySecond(health::run);
        threads.everySecond(watchdog::run);
        threads.everySecond(nudge::run);
        threads.everySecond(unheard::run);
        threads.everySecond(() -> server.replaceDeadConnections(threads.disconnecting()));
        threads.everySecondSlowly(doubts::run);
        threads.everySecondSlowly(this::dropUnneededCopies);
        threads.everySecondSlowly(keeper::run);
        threads.everySecondSlowly(starter::run);
    }

    /** The files of an unfinished copy take space, and may hold records that have been deleted since. */
    private void dropUnneededCopies() {
        for (HostedGroup<?> hosted : groups.values()) {
            hosted.machine().dropUnneededCopy();
            if (hosted.lag().problem().isEmpty()) {
                hosted.progress().caughtUp();
                fetcher.discard(hosted.group());
            }
        }
    }

    /** After a move, the metadata has the controllers' old endpoints until they have elected a leader. */
    private Optional<String> endpointWithoutLeader(NodeId node, List<RaftMember> members) {
        return addresses.configuredEndpoint(node).or(() -> factory.endpoint(node, members));
    }
}
