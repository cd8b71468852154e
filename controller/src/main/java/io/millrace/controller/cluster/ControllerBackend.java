package io.millrace.controller.cluster;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.controller.autoscale.NodeLoad;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.placement.LeaderBalancer;
import io.millrace.controller.publish.ImageFollower;
import io.millrace.controller.publish.ImagePublisher;
import java.util.List;

/** What the controller API needs beyond {@link AdminBackend}. Thread-safe. */
public interface ControllerBackend extends AdminBackend {

    /** Takes a heartbeat in. */
    void heard(NodeReport report);

    /** The cluster's time after a look at what the nodes' clocks show. */
    ClusterTime lookAtClocks();

    /** Takes a node's measurements in. */
    void loaded(NodeId node, NodeLoad load);

    /** Returns the transfers of leadership that would balance the nodes. */
    List<LeaderBalancer.Transfer> transfers();

    /** The refusal of a controller that does not lead. */
    MillraceException notLeader();

    /** Adds a follower of the image. */
    ImagePublisher.Subscription follow(ImageFollower follower, long fromVersion);
}
