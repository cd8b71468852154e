package io.millrace.controller.tier;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TierInfo;
import io.millrace.common.metadata.TierPolicy;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.controller.liveness.HeardTier;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.TierReport;
import io.millrace.proto.api.v1.DescribeTierResponse;
import io.millrace.proto.api.v1.StreamTier;
import io.millrace.proto.internal.v1.NodeTierReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Describes the tier from one image and one state of the heartbeats. An instance serves one call. */
public final class TierViews {
    private final MetadataImage image;
    private final HeardTier heard;
    private final Map<Long, HeardTier.Sizes> sizes;

    public TierViews(MetadataImage image, Liveness liveness, long nowNanos) {
        this.image = image;
        heard = new HeardTier(image, liveness, nowNanos);
        sizes = heard.sizes();
    }

    public static TierReport read(NodeTierReport report) {
        return new TierReport(
                new TierInfo(
                        !report.getPlace().isEmpty(),
                        report.getPlace(),
                        report.getMarker(),
                        Duration.ofMillis(report.getLocalRetentionMillis()),
                        Duration.ofMillis(report.getDeleteAfterMillis())),
                report.getProblemsList(),
                report.getStreamsList().stream()
                        .map(it -> new TierReport.Usage(
                                new GroupId(it.getGroup()), it.getStreamUid(), it.getTieredBytes(), it.getLocalBytes()))
                        .toList(),
                report.hasOthers()
                        ? Optional.of(List.copyOf(report.getOthers().getClusterIdsList()))
                        : Optional.empty());
    }

    public DescribeTierResponse describe() {
        TierInfo tier = image.cluster().tier();
        DescribeTierResponse.Builder response = DescribeTierResponse.newBuilder()
                .setEnabled(tier.enabled())
                .setPlace(tier.place())
                .setLocalRetentionMillis(tier.localRetention().toMillis())
                .setDeleteAfterMillis(tier.deleteAfter().toMillis())
                .setAwaitsAdoption(image.cluster().awaitsTierAdoption())
                .addAllProblems(heard.problems());
        new TreeMap<>(image.visibleStreams())
                .values()
                .forEach(stream -> stream(stream).ifPresent(response::addStreams));
        return response.build();
    }

    /** Returns empty if the stream neither uploads records nor has objects. */
    public Optional<StreamTier> stream(StreamInfo stream) {
        TierPolicy policy = TierPolicy.of(image, stream);
        if (!policy.uploads() && !hasObjects(stream)) {
            return Optional.empty();
        }
        return Optional.of(StreamTier.newBuilder()
                .setStreamName(stream.name())
                .setUploads(policy.uploads())
                .setLocalRetentionMillis(
                        policy.uploads() ? policy.localRetention().toMillis() : 0)
                .setLocalRetentionBytes(policy.localRetentionBytes())
                .setTieredBytes(sizes(stream).tieredBytes())
                .setLocalBytes(sizes(stream).localBytes())
                .build());
    }

    public boolean hasObjects(StreamInfo stream) {
        return sizes(stream).tieredBytes() > 0;
    }

    /** Like {@link #hasObjects}, but fails with a retryable error while the answer is unknown, as after a change of leaders. */
    public boolean checkForObjects(StreamInfo stream) {
        if (!hasObjects(stream) && !heard.covers(stream)) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "The leaders of stream " + stream.name()
                            + " have not reported yet whether it has records in the tier; try again in a few seconds.");
        }
        return hasObjects(stream);
    }

    /** Returns a topic's defaults, with the value that {@code remote.storage.enable} has unless it is set. */
    public Map<String, String> defaults(StreamInfo stream) {
        Map<String, String> defaults = new TreeMap<>(stream.topic().defaults());
        boolean enabled = image.cluster().tier().enabled() && TierPolicy.isAllowed(image, stream);
        if (enabled) {
            defaults.putIfAbsent(TopicConfigs.REMOTE_STORAGE_ENABLE, "true");
        } else {
            defaults.remove(TopicConfigs.REMOTE_STORAGE_ENABLE, "true");
        }
        return defaults;
    }

    private HeardTier.Sizes sizes(StreamInfo stream) {
        return sizes.getOrDefault(stream.uid(), HeardTier.Sizes.NONE);
    }
}
