package io.millrace.controller.group.session;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.group.state.GroupSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** A worker's end of a session: remembers what it was told. */
final class FakeSession implements WorkerSession {

    final TreeMap<Long, LeaseEpoch> held = new TreeMap<>();
    final List<LeaseEpoch> revoked = new ArrayList<>();
    final List<LeaseEpoch> released = new ArrayList<>();
    final List<LostLease> lost = new ArrayList<>();
    final List<Long> acknowledged = new ArrayList<>();
    Optional<List<LeaseEpoch>> kept = Optional.empty();
    Optional<ErrorCode> end = Optional.empty();
    Duration failover = Duration.ZERO;
    boolean completed;

    @Override
    public boolean isOpen() {
        return end.isEmpty() && !completed;
    }

    @Override
    public void joined(GroupSettings settings, List<LeaseEpoch> tokens) {
        failover = settings.failover();
        kept = Optional.of(tokens);
        tokens.forEach(token -> held.put(token.shardUid(), token));
    }

    @Override
    public void assigned(List<AssignedLease> leases) {
        leases.forEach(lease ->
                held.put(lease.shard().uid(), new LeaseEpoch(lease.shard().uid(), lease.epoch())));
    }

    @Override
    public void revoked(List<LeaseEpoch> leases, Duration drain) {
        revoked.addAll(leases);
    }

    @Override
    public void released(List<LeaseEpoch> leases) {
        released.addAll(leases);
    }

    @Override
    public void lost(List<LostLease> leases) {
        lost.addAll(leases);
        leases.forEach(lease -> held.remove(lease.token().shardUid(), lease.token()));
    }

    @Override
    public void acknowledged(long heartbeat) {
        acknowledged.add(heartbeat);
    }

    @Override
    public void completed() {
        completed = true;
    }

    @Override
    public void ended(MillraceException reason) {
        end = Optional.of(reason.code());
    }
}
