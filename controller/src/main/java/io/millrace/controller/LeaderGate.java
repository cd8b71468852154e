package io.millrace.controller;

import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.FloorRaiser;
import io.millrace.controller.log.MetadataProposer;
import java.util.function.Consumer;

/** Tells the parts of a controller when it leads, which the log's leader does only once it has raised an old cluster. Thread-safe. */
final class LeaderGate {

    private final MetadataProposer proposer;
    private final FloorRaiser raiser;
    private final Consumer<Leadership> parts;
    /** Guarded by this, so that the turn that follows a raise cannot overtake a later loss of leadership. */
    private Leadership ofLog = Leadership.UNKNOWN;

    /** @param parts is called with a lock, and must not block */
    LeaderGate(MetadataProposer proposer, FloorRaiser raiser, Consumer<Leadership> parts) {
        this.proposer = proposer;
        this.raiser = raiser;
        this.parts = parts;
    }

    synchronized void logChanged(Leadership leadership) {
        ofLog = leadership;
        parts.accept(proposer.effective(leadership));
    }

    /** Is called when the image has reached the floor. */
    synchronized void raised() {
        logChanged(ofLog);
    }

    /** Is called by the serial executor alone. */
    void tick(MetadataImage image) {
        if (proposer.mustRaise()) {
            raiser.tick(image);
        }
    }
}
