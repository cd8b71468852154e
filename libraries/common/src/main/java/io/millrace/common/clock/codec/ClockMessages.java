package io.millrace.common.clock.codec;

import io.millrace.common.clock.ClockReading;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.clock.ClusterTime.Doubt;
import io.millrace.common.clock.ClusterTime.Followed;

/** The cluster's time and what a server's clock shows, to and from {@code millrace.internal.v1}. */
public final class ClockMessages {

    private ClockMessages() {}

    public static io.millrace.proto.internal.v1.ClusterTime write(ClusterTime time) {
        return io.millrace.proto.internal.v1.ClusterTime.newBuilder()
                .setMillis(time.millis())
                .setDoubtedSinceMillis(time.doubt().sinceMillis())
                .setDoubtedByMillis(time.doubt().byMillis())
                .setFollowedByMillis(time.followed().byMillis())
                .setFollowedUntilMillis(time.followed().untilMillis())
                .setJumpMillis(time.followed().jumpMillis())
                .build();
    }

    public static io.millrace.proto.internal.v1.ClockReading write(ClockReading reading) {
        return io.millrace.proto.internal.v1.ClockReading.newBuilder()
                .setMachineMillis(reading.machineMillis())
                .setCluster(write(reading.cluster()))
                .build();
    }

    public static ClusterTime read(io.millrace.proto.internal.v1.ClusterTime time) {
        return new ClusterTime(
                time.getMillis(),
                new Doubt(time.getDoubtedSinceMillis(), time.getDoubtedByMillis()),
                new Followed(time.getFollowedByMillis(), time.getFollowedUntilMillis(), time.getJumpMillis()));
    }

    public static ClockReading read(io.millrace.proto.internal.v1.ClockReading reading) {
        return new ClockReading(reading.getMachineMillis(), read(reading.getCluster()));
    }
}
