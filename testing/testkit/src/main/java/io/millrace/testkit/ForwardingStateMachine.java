package io.millrace.testkit;

import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import java.nio.ByteBuffer;

/** Passes every call on to another state machine. A test overrides those that it wants to see. */
public class ForwardingStateMachine<R> implements ReplicatedStateMachine<R> {

    private final ReplicatedStateMachine<R> machine;

    public ForwardingStateMachine(ReplicatedStateMachine<R> machine) {
        this.machine = machine;
    }

    @Override
    public LogPosition open() {
        return machine.open();
    }

    @Override
    public LogPosition open(OnDamage onDamage) {
        return machine.open(onDamage);
    }

    @Override
    public R apply(LogPosition position, ByteBuffer command) {
        return machine.apply(position, command);
    }

    @Override
    public void advance(LogPosition position) {
        machine.advance(position);
    }

    @Override
    public LogPosition flush() {
        return machine.flush();
    }

    @Override
    public Checkpoint checkpoint() {
        return machine.checkpoint();
    }

    @Override
    public LogPosition install(Checkpoint checkpoint) {
        return machine.install(checkpoint);
    }

    @Override
    public void logFileClosed(LogFile file) {
        machine.logFileClosed(file);
    }

    @Override
    public void logIsCut(long upTo) {
        machine.logIsCut(upTo);
    }

    @Override
    public void leadershipChanged(Leadership leadership) {
        machine.leadershipChanged(leadership);
    }

    @Override
    public void close() {
        machine.close();
    }
}
