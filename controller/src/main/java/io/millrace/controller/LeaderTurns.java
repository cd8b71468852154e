package io.millrace.controller;

import io.millrace.common.id.NodeId;
import io.millrace.common.log.Leadership;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.log.LeadingTerm;
import io.millrace.controller.process.ProcessRunner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Begins and ends the work of a leader as leadership comes and goes. Serial executor only. */
final class LeaderTurns {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderTurns.class);

    private final NodeId self;
    private final ProcessRunner runner;
    private final NodeLiveness liveness;
    private final LeadingTerm leadingTerm = new LeadingTerm();

    LeaderTurns(NodeId self, ProcessRunner runner, NodeLiveness liveness) {
        this.self = self;
        this.runner = runner;
        this.liveness = liveness;
    }

    void changed(Leadership leadership) {
        leadingTerm.changed(leadership, this::end, this::begin);
    }

    private void end() {
        LOG.info("Controller {} is no longer the leader", self);
        runner.stopLeading();
    }

    private void begin() {
        LOG.info("Controller {} became the leader in term {}", self, leadingTerm.number());
        liveness.restart();
        runner.lead();
    }
}
